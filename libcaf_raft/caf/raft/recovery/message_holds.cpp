#include "caf/raft/recovery/message_holds.hpp"

#include "caf/raft/server/snapshot_export.hpp"

namespace caf::raft::in_backup {

namespace {

constexpr timespan hold_time = std::chrono::seconds(30);

void post_operation(const group_actor& to, const operation::type& x) {
  post_from_outside(to, submit{.kind = request_kind::operation,
                               .payload = encode_operation({x})});
}

} // namespace

// Two backups must not share a hold. If they ever do, `confirm` fails for the slower one.
message_holds::message_holds(scheduled_actor* owner)
  : self(owner),
    cut_(static_cast<uint64_t>(now(self).time_since_epoch().count())
         ^ (self->id() << 40)) {
  // nop
}

message_holds::~message_holds() {
  release_all();
}

void message_holds::release_all() {
  for (auto& [id, x] : std::exchange(all_, {}))
    post_operation(x.member, op::close_session{x.session});
}

in_actor::task<result_of<bool>> message_holds::hold(group_id id,
                                                    group_actor member) {
  auto request = commit_operation(self, member, op::hold{cut_, hold_time});
  auto result = co_await request;
  if (!result && result.error().code == errc::rejected
      && result.error().text.empty())
    co_return failure{errc::rejected,
                      "it has too many sessions, and a backup needs one"};
  if (!result)
    co_return result.error();
  all_[id] = {member, as_client::session_id{result->entry.index.value}};
  if (!std::exchange(is_renewing_, true))
    keep_renewing();
  co_return !result->answer.empty();
}

in_actor::task<> message_holds::keep_renewing() {
  while (!all_.empty()) {
    co_await in_actor::sleep_for(self, hold_time / 6);
    for (auto& [id, x] : all_)
      post_operation(x.member, op::renew_session{x.session});
  }
  is_renewing_ = false;
}

in_actor::task<result_of<done>> message_holds::confirm(group_id id) {
  if (!all_.contains(id))
    co_return failure{errc::overloaded,
                      "the backup was read too slowly to hold its messages"};
  auto& x = all_.at(id);
  auto request = commit_operation(self, x.member, op::renew_session{x.session});
  auto result = co_await request;
  if (!result)
    co_return failure{result.error().code,
                      "it may have taken messages during the backup"};
  co_return done{};
}

void message_holds::release(group_id id) {
  if (auto found = all_.extract(id))
    commit_operation(self, found.mapped().member,
                     op::close_session{found.mapped().session});
}

} // namespace caf::raft::in_backup
