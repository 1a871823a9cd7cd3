#include "caf/raft/net/outgoing_connection.hpp"

#include "caf/raft/cluster/clock_offset.hpp"
#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/dated_mark.hpp"

#include <fmt/format.h>

#include <array>
#include <utility>
#include <variant>

namespace caf::raft {

namespace {

constexpr size_t kibibyte = 1 << 10;

/// A mark that the window does not know of. It asks whether the other side reads, and for
/// its date.
constexpr uint64_t probe_position = UINT64_MAX;

std::string refusal_text(const refusal& error) {
  // In the order of `refusal_reason`. The decoder accepts no other numbers.
  constexpr std::array reasons{
    "different protocol version", "different cluster",    "different member id",
    "different incarnation",      "too many connections", "malformed message"};
  return error.text.empty() ? reasons.at(static_cast<size_t>(error.reason))
                            : error.text;
}

/// Returns what is wrong with an answer; `nullopt` if nothing.
std::optional<refusal> complaint(const hello& me, const welcome& msg) {
  if (msg.version != me.version)
    return refusal{refusal_reason::version,
                   fmt::format("the peer uses protocol version {}, we use {}",
                               msg.version, me.version)};
  if (me.to && msg.id != me.to)
    return refusal{refusal_reason::wrong_id,
                   fmt::format("found member {} at this address instead of "
                               "member {}",
                               msg.id.value, me.to.value)};
  if (me.cluster && msg.cluster && msg.cluster != me.cluster)
    return refusal{refusal_reason::wrong_cluster,
                   fmt::format("the peer belongs to cluster {}, not to {}: its "
                               "data directory was used before",
                               to_string(msg.cluster), to_string(me.cluster))};
  if (auto text = release_problem(msg.release); !text.empty())
    return refusal{refusal_reason::version, text};
  return std::nullopt;
}

} // namespace

outgoing_connection::outgoing_connection(scheduled_actor* self,
                                         secure_stream& stream, hello me,
                                         peer_actor owner)
  : self_(self),
    stream_(stream),
    me_(std::move(me)),
    owner_(std::move(owner)),
    reader_(wire::max_handshake_body_size) {
  // nop
}

// -- the handshake ------------------------------------------------------------

void outgoing_connection::say_hello() {
  stream_.out(wire::encode(node_message{me_}));
}

void outgoing_connection::await_answer(timespan limit) {
  round_trip_limit_ = limit;
  answer_due_ = now(self_) + limit;
  wake_at(self_, answer_due_, wake{round_trip_timer});
}

void outgoing_connection::on_bytes(bytes_view arrived) {
  if (!std::exchange(has_answer_, true))
    answer_due_ = now(self_) + round_trip_limit_;
  if (state_ == state_t::down || arrived.empty())
    return;
  if (!std::exchange(has_content_, true)
      && as_text(arrived).starts_with("HTTP/")) {
    is_web_server_ = true;
    return close("it answers in HTTP, as etcd or a port for clients does");
  }
  reader_.feed(arrived);
  while (state_ != state_t::down) {
    auto next = reader_.next();
    if (!next)
      return close("malformed message: " + next.error().text);
    if (!*next)
      return write_waiting();
    on_frame(**next);
  }
}

void outgoing_connection::on_frame(const wire::received_frame& frame) {
  if (frame.type == wire::frame_type::mark
      && ((is_up() && frame.number() == probe_position)
          || lanes_.window().reported(frame.number(), now(self_)))) {
    unanswered_probes_ = 0;
    return compare_clocks(frame);
  }
  auto unexpected = "unexpected message: expected an answer to the hello";
  if (frame.type != wire::frame_type::node)
    return close(unexpected);
  auto msg = wire::decode_node(member_identity{}, frame.body);
  if (!msg)
    return close("malformed message: " + msg.error().text);
  if (auto* error = std::get_if<refusal>(&*msg))
    close("refused: " + refusal_text(*error), *error);
  else if (auto* answer = std::get_if<welcome>(&*msg))
    on_welcome(*answer);
  else
    close(unexpected);
}

void outgoing_connection::compare_clocks(const wire::received_frame& mark) {
  auto dates = wire::dates_in(mark);
  if (!dates)
    return;
  auto offset = clock_offset(dates->of_sender, dates->of_receiver,
                             std::chrono::system_clock::now());
  if (std::exchange(clock_offset_, offset) != offset)
    post(self_, owner_, clock_compared{offset});
}

void outgoing_connection::on_welcome(const welcome& msg) {
  if (state_ != state_t::handshake)
    return close("the peer answered the hello twice");
  if (auto error = complaint(me_, msg))
    return close(error->text, error);
  auto tls_problem = stream_.check(msg.id, {});
  if (!tls_problem)
    return close("cannot be reached with TLS: " + tls_problem.error().text,
                 refusal{refusal_reason::wrong_id, tls_problem.error().text});
  state_ = state_t::up;
  wake_at(self_, now(self_) + patience, wake{patience_timer});
  post(self_, owner_,
       link_up{.remote = {msg.id, msg.incarnation},
               .cluster = msg.cluster,
               .release = msg.release,
               .tls_problem = *tls_problem});
}

// -- sending ------------------------------------------------------------------

void outgoing_connection::on(const send_frame& msg) {
  if (!is_up())
    return;
  if (msg.by == lane::urgent)
    stream_.out(msg.frame);
  else
    lanes_.push(msg.by, msg.frame, msg.expires);
  write_waiting();
}

/// Writes as much as the window allows. Frames are encrypted only now, since
/// nothing can overtake encrypted bytes.
void outgoing_connection::write_waiting() {
  if (lanes_.waiting() > 0) {
    auto time = now(self_);
    while (auto frame = lanes_.next(time))
      stream_.out(frame);
  }
}

/// Closes the connection if the other side has stopped reading. The kernel's probes
/// cannot show that, since a proxy answers them even if it leads nowhere.
void outgoing_connection::watch_progress() {
  if (!is_up())
    return;
  auto is_full = waiting() > 0 || stream_.outstanding() > max_outstanding_bytes;
  if (unanswered_probes_ >= (is_full ? 1 : 2))
    return close(fmt::format("peer is not reading: {} KiB queued",
                             (waiting() + stream_.outstanding()) / kibibyte));
  ++unanswered_probes_;
  stream_.out(
    wire::make_dated_mark(probe_position, std::chrono::system_clock::now()));
  wake_at(self_, now(self_) + patience, wake{patience_timer});
}

void outgoing_connection::on(wake msg) {
  if (msg.generation == patience_timer)
    return watch_progress();
  if (state_ != state_t::handshake)
    return;
  if (msg.generation == round_trip_timer && now(self_) < answer_due_)
    wake_at(self_, answer_due_, msg);
  else if (msg.generation <= round_trip_timer)
    close("no answer in time");
}

// -- the end ------------------------------------------------------------------

void outgoing_connection::on(stop) {
  while (auto frame = is_up() ? lanes_.take(std::nullopt) : nullptr)
    stream_.out(frame);
  close("closed by us");
}

void outgoing_connection::on_closed(const std::string& reason) {
  report_end(reason, std::nullopt);
}

void outgoing_connection::on_refused(const std::string& problem) {
  report_end("cannot be reached with TLS: " + problem,
             refusal{refusal_reason::malformed, problem});
}

void outgoing_connection::close(const std::string& reason,
                                const std::optional<refusal>& refused) {
  if (state_ != state_t::down)
    stream_.close();
  report_end(reason, refused);
}

/// Only the first call counts.
void outgoing_connection::report_end(const std::string& reason,
                                     const std::optional<refusal>& refused) {
  if (state_ == state_t::down)
    return;
  state_ = state_t::down;
  post(self_, owner_,
       link_down{reason, refused, stream_.next_is_plain(), is_web_server_});
  // The peer drops its handle to us; drop ours to break the cycle.
  owner_ = nullptr;
}

} // namespace caf::raft
