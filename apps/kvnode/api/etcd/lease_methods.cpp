#include "kvnode/api/etcd/plain_methods.hpp"

#include <algorithm>
#include <deque>

namespace kvnode::etcd {

namespace {

/// Renews leases concurrently, and answers in the order of the requests.
class keep_alive_call final : public rpc {
public:
  using rpc::rpc;

  void on_end_of_input() override {
    has_all_ = true;
    go_on();
  }

  bool wants_message() const override {
    return renewals_.size() < max_under_way;
  }

private:
  /// The limits for one stream. Only JSON lets renewals wait: its body comes at once.
  static constexpr size_t max_under_way = 256;
  static constexpr size_t max_waiting = 100'000;

  struct renewal {
    lease_id id = 0;
    bool is_done = false;
    version_t revision{};
    /// Zero: there is no such lease.
    int64_t seconds = 0;
  };

  void on_request(std::string_view bytes) override {
    pb::LeaseRequest request;
    if (!parse(bytes, request))
      return;
    if (renewals_.size() >= max_waiting)
      return fail(error_of(raft::errc::overloaded));
    start_ticks();
    renewals_.push_back({.id = request.id()});
    go_on();
  }

  /// A lease could expire while its renewal waits for a leader that this member cannot reach.
  /// The renewal stays under way, in case the link has only stalled. The error is not
  /// `no leader`, after which Go's client may give up the lease.
  void on_tick() override {
    if (!renewals_.empty() && ++ticks_waited_ > 1 && start_.needs_leader
        && start_.facts.is_leader_unreachable)
      fail(member_is_behind());
  }

  void go_on() {
    for (; !renewals_.empty() && renewals_.front().is_done; --under_way_) {
      pb::LeaseResponse response;
      fill(*response.mutable_header(), renewals_.front().revision);
      response.set_id(renewals_.front().id);
      response.set_ttl(renewals_.front().seconds);
      reply(response);
      renewals_.pop_front();
      has_answered_ = true;
      ticks_waited_ = 0;
    }
    while (under_way_ < std::min(renewals_.size(), max_under_way))
      renew(renewals_[under_way_++]);
    if (!has_all_ || !renewals_.empty())
      return;
    if (start_.is_json && !has_answered_)
      start_.channel.answer(json_answer({}));
    else
      start_.channel.finish(grpc_code::ok, {});
  }

  void renew(renewal& x) {
    ask(renew_lease{x.id}, [this, &x](const store_result& result) {
      if (result.error == store_error::none)
        x.seconds = result.leases.at(0).granted_seconds;
      else if (result.error != store_error::lease_not_found)
        return fail(error_of(result.error));
      x.revision = result.revision;
      x.is_done = true;
      go_on();
    });
  }

  /// The first `under_way_` of them were sent to the group.
  std::deque<renewal> renewals_;
  size_t under_way_ = 0;
  bool has_all_ = false;
  bool has_answered_ = false;
  /// For how long the first of `renewals_` has waited.
  int ticks_waited_ = 0;
};

/// Waits while this member would tell more time than the leader gives.
class time_to_live_call final : public rpc {
public:
  using rpc::rpc;

private:
  /// It goes on after so many, since the wait may be one for a leader.
  static constexpr int most_ticks = 10;

  void on_request(std::string_view bytes) override {
    if (!parse(bytes, request_))
      return;
    if (start_.facts.awaits_lease_ages)
      start_ticks();
    else
      describe();
  }

  void on_tick() override {
    if (!has_asked_
        && (!start_.facts.awaits_lease_ages || ++ticks_ == most_ticks))
      describe();
  }

  void describe() {
    has_asked_ = true;
    ask(describe_lease{.id = request_.id(), .wants_keys = request_.keys()},
        [this](const store_result& from) { answer(from); });
  }

  void answer(const store_result& from) {
    if (from.error != store_error::none
        && from.error != store_error::lease_not_found)
      return fail(error_of(from.error));
    pb::LeaseResponse response;
    fill(*response.mutable_header(), from.revision);
    response.set_id(request_.id());
    response.set_ttl(-1);
    for (const auto& lease : from.leases) {
      response.set_ttl(lease.seconds_left);
      response.set_grantedttl(lease.granted_seconds);
      for (auto key : lease.keys)
        response.add_keys(key.data(), key.size());
    }
    reply(response);
  }

  pb::LeaseRequest request_;
  int ticks_ = 0;
  bool has_asked_ = false;
};

} // namespace

void serve_grant(rpc& call, pb::LeaseGrantRequest& x) {
  call.reply_after<pb::LeaseResponse>(
    grant_lease{.id = x.id(), .seconds = x.ttl()},
    [](pb::LeaseResponse& to, const store_result& from) {
      to.set_id(from.leases.at(0).id);
      to.set_ttl(from.leases.at(0).granted_seconds);
    });
}

void serve_revoke(rpc& call, pb::LeaseRequest& x) {
  call.reply_after<pb::HeaderResponse>(revoke_lease{.id = x.id()},
                                       [](auto&, auto&) {});
}

std::unique_ptr<call> open_time_to_live(rpc_start start) {
  return std::make_unique<time_to_live_call>(std::move(start));
}

void serve_leases(rpc& call, pb::Empty&) {
  call.reply_after<pb::LeaseLeasesResponse>(
    list_leases{}, [](pb::LeaseLeasesResponse& to, const store_result& from) {
      for (const auto& lease : from.leases)
        to.add_leases()->set_id(lease.id);
    });
}

std::unique_ptr<call> open_keep_alive(rpc_start start) {
  return std::make_unique<keep_alive_call>(std::move(start));
}

} // namespace kvnode::etcd
