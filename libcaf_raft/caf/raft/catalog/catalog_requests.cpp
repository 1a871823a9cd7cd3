#include "caf/raft/catalog/catalog_requests.hpp"

#include "caf/raft/core/leader_membership.hpp"

CAF_RAFT_INIT_MESSAGES(raft::in_catalog::own_messages)

namespace caf::raft::in_catalog {

void pending_answer::refuse(const failure& why) {
  // A failure that has come as an error of CAF begins with its code.
  auto prefix = std::string{raft::to_string(why.code)} + ": ";
  auto skipped = why.text.starts_with(prefix) ? prefix.size() : 0;
  if (auto promise = std::exchange(promise_, std::nullopt))
    promise->deliver(make_group_error(why.code, why.text.substr(skipped)));
}

void pending_answer::deliver(caf::message x) {
  auto promise = std::exchange(promise_, std::nullopt).value();
  if (x.empty())
    promise.deliver(unit);
  else
    promise.deliver(std::move(x));
}

void catalog_requests::on(const create& x) {
  answer_with(self, create_unless_listed(x));
}

void catalog_requests::on(const move_group& x) {
  answer_with(self, commit(x));
}

void catalog_requests::on(const mend_group& x) {
  answer_with(self, commit(x));
}

void catalog_requests::on(const retire_node& x) {
  confirm(retire(x));
}

/// The table gets a new node only with the next look of the leader.
task<result_of<group_info>> catalog_requests::retire(retire_node x) {
  for (auto attempts = 20;; --attempts) {
    auto result = co_await commit(x);
    if (result || result.error().code != errc::rejected || attempts == 0)
      co_return result;
    auto nodes = co_await in_actor::request(own, get_members{});
    // The client may repeat a request whose answer was lost.
    if (nodes && !x.cancel && core::is_removed(*nodes, x.id))
      co_return group_info{};
    co_await in_actor::sleep_for(self, std::chrono::milliseconds(100));
  }
}

void catalog_requests::on(const change& x) {
  answer_with(self, change_nodes(x));
}

/// The catalog also changes its nodes by itself, so a client cannot avoid a collision.
task<result_of<configuration>> catalog_requests::change_nodes(change x) {
  for (auto attempts = 20;; --attempts) {
    auto result = co_await in_actor::request(own, x);
    if (result || attempts == 0
        || result.error().text.find(core::change_under_way)
             == std::string::npos)
      co_return result;
    co_await in_actor::sleep_for(self, std::chrono::milliseconds(100));
  }
}

void catalog_requests::on(const drop_versions& x) {
  confirm(commit(x));
}

task<> catalog_requests::confirm(task<result_of<group_info>> work) {
  pending_answer answer{self};
  auto result = co_await work;
  answer.give(result ? result_of<done>{done{}} : result.error());
}

task<result_of<group_info>>
catalog_requests::commit_message(caf::message command) {
  detail::response_of<verdict, verdict> response{
    {actor_cast<actor>(own), std::move(command)}};
  auto result = co_await response;
  if (!result)
    co_return result.error();
  if (result->code != errc::none)
    co_return failure{result->code, result->text};
  co_return result->group;
}

task<result_of<group_info>> catalog_requests::create_unless_listed(create x) {
  // Nodes that have just started tell their zones and versions within this time.
  constexpr auto pause = std::chrono::milliseconds(20);
  constexpr auto patient_attempts = 50;
  // Applications create their groups at each start, which should not cost a write.
  find_group question{x.name};
  auto found = co_await in_actor::request(own, question);
  if (!found && found.error().code != errc::update_pending)
    co_return found.error();
  if (found && found->group.id)
    co_return found->group;
  auto nodes = co_await in_actor::request(own, get_members{});
  auto planned = nodes ? plan(x, *nodes, members_) : nodes.error();
  if (!planned)
    co_return planned.error();
  create_group command{x.name, planned->candidates, !x.nodes.empty()};
  for (auto attempt = 0;; ++attempt) {
    command.can_wait = attempt < patient_attempts;
    auto result = co_await commit(command);
    // Version 1 of the table knows only `add_record`.
    if (!result && result.error().code == errc::update_pending)
      result = co_await in_actor::request(own, *planned);
    if (result || result.error().code != errc::overloaded
        || attempt == 2 * patient_attempts)
      co_return result;
    co_await in_actor::sleep_for(self, pause);
  }
}

} // namespace caf::raft::in_catalog
