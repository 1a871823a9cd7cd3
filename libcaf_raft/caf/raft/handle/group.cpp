#include "caf/raft/group.hpp"

#include "caf/raft/data/operation.hpp"

#include <thread>

namespace caf::raft {

constinit thread_local bool detail::is_node_thread = false;

namespace {

/// Null unless this thread is that of a state machine.
thread_local std::shared_ptr<const detail::handle_id> own_handle;

/// Returns the failure that an error stands for; one without a code if the error is
/// not ours.
failure failure_in(const caf::error& err) {
  // The group has ended without reading the request.
  if (err == sec::request_receiver_down)
    return {errc::rejected, "the group has ended; nothing was done"};
  const auto& xs = err.context();
  as_client::operation_id id;
  if (xs.match_elements<std::string, uint8_t, uint64_t, uint64_t>())
    id = {as_client::session_id{xs.get_as<uint64_t>(2)},
          xs.get_as<uint64_t>(3)};
  else if (!xs.match_elements<std::string, uint8_t>())
    return {};
  return {errc{xs.get_as<uint8_t>(1)}, xs.get_as<std::string>(0), id};
}

} // namespace

void detail::note_machine_thread(std::shared_ptr<const handle_id> handle) {
  own_handle = std::move(handle);
}

result_of<done> detail::may_wait(actor_system& sys, std::string_view function,
                                 actor_id awaited) {
  auto refuse = [&](const char* text) {
    return failure{errc::rejected, std::string{function} + text};
  };
  auto is_io_thread = sys.has_middleman()
                      && sys.middleman().backend().thread_id()
                           == std::this_thread::get_id();
  auto awaits_itself = own_handle && awaited != 0
                       && (awaited == all_groups || awaited == *own_handle);
  if (is_io_thread || is_node_thread || awaits_itself)
    return refuse(" would block a thread that the node needs: it was called on "
                  "the I/O thread (as the function of while_leading is), in a "
                  "state machine or in a callback. Nothing was done. "
                  "Call it from main or a thread of your own; for requests, "
                  "spawn an actor that uses `request`");
  if (!sys.has_middleman()
      && content(sys.config()).count("raft-simulation") > 0)
    return refuse(" would block the only thread of the simulation. Nothing was "
                  "done. Use `request` in an actor, or sim_cluster::submit");
  return done{};
}

result_of<done> detail::ask_actor(const actor& to, caf::message request,
                                  caf::message& answer) {
  if (!to)
    return failure{errc::invalid_argument, "ask: the handle is empty"};
  if (auto ok = may_wait(to.home_system(), "ask", to.id()); !ok)
    return ok;
  auto result = await_answer(to, std::move(request));
  if (!result)
    return failure_of(result.error());
  answer = std::move(*result);
  return done{};
}

errc code_of(const caf::error& err) {
  return failure_in(err).code;
}

failure failure_of(const caf::error& err) {
  if (auto ours = failure_in(err); ours.code != errc::none)
    return ours;
  if (err == sec::request_timeout)
    return {errc::outcome_unknown, "the request has timed out"};
  return {errc::outcome_unknown, to_string(err)};
}

caf::error make_group_error(errc code, const std::string& text,
                            as_client::operation_id operation) {
  auto name = std::string{to_string(code)};
  auto words = text.empty() ? name : name + ": " + text;
  auto number = static_cast<uint8_t>(code);
  if (!operation.session)
    return make_error(sec::runtime_error, words, number);
  return make_error(sec::runtime_error, words, number, operation.session.value,
                    operation.number);
}

std::optional<bytes_view> detail::command_in(const submit& x) {
  if (x.kind == request_kind::command)
    return x.payload;
  if (x.kind == request_kind::operation)
    if (auto found = decode_operation(x.payload); found && has_command(*found))
      return found->command;
  return std::nullopt;
}

} // namespace caf::raft
