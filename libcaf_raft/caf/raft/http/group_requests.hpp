#pragma once

#include "caf/raft/http/call_table.hpp"
#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/http/worker_part.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <unordered_map>
#include <vector>

namespace caf::raft::admin {

/// The requests that the calls of one thread have sent to groups: collects them in
/// batches, and gives each reply to its call. Knows no actor, clock or thread.
///
/// The barriers of a batch become one, which is sent after all of them have arrived
/// (§6.4). So reads that need only a barrier cost the group's thread no work each.
class group_requests final : private worker_part::host {
public:
  class owner {
  public:
    virtual time_point now() const = 0;

    /// Returns null if the connection has ended.
    virtual call_table* calls_of(uint64_t connection) = 0;

    /// Their replies come by `on_batched`.
    virtual void send(group_id to, std::vector<batched_request> batch) = 0;

    /// The reply comes by `on`.
    /// @param what Not an `ask_machine`. May be moved from.
    virtual void
    send(group_id to, request_id id, group_request& what, timespan time_left)
      = 0;

    /// As in `worker_part::host`.
    virtual void wake() = 0;

  protected:
    ~owner() = default;
  };

  /// Further barriers are sent one by one, so that the group can refuse them. That bounds
  /// the memory of the small answers that follow.
  static constexpr size_t max_sharing = 1024;

  group_requests(const http_settings& cfg, const http_statistics& all,
                 owner& to);

  server_view server() override {
    return {cfg_, all_, part_.get()};
  }

  /// Sends a request at once, or with the next `flush`. Requests keep their order.
  /// @param id That in the connection's `call_table`.
  void ask(uint64_t connection, request_id id, group_id group,
           group_request& what, timespan time_left);

  void flush();

  void on_batched(outcome&& reply);

  template <class Reply>
  void on(const Reply& reply) {
    if (auto asked = asked_.extract(reply.id))
      give(asked.mapped(), reply);
    if (!pages_.empty() && pages_.front().id == reply.id)
      end_page();
  }

private:
  /// The connection that has sent a request, and the request's id there.
  struct origin {
    uint64_t connection = 0;
    request_id id;
  };

  struct page_request {
    request_id id;
    group_id group;
    ask_log what;
  };

  /// A barrier in `batch_`.
  struct open_barrier {
    size_t place = 0;
    /// Null if there is no such barrier.
    std::vector<origin>* sharing = nullptr;
  };

  template <class Reply>
  void give(const origin& to, const Reply& reply) {
    if (auto* calls = owner_.calls_of(to.connection))
      calls->on(to.id, reply);
  }

  void deliver(const outcome& x) override;
  void repeat(batched_request x) override;
  bool may_wait(request_id id) override;
  void wake() override;

  request_id remember(const origin& from);
  batched_request& add(group_id group, batched_request x);
  void turn_to(group_id group);
  bool share_barrier(const origin& from, group_id group,
                     const ask_machine& what, timespan time_left);
  void ask_for_next_page();
  void end_page();

  const http_settings& cfg_;
  const http_statistics& all_;
  owner& owner_;
  request_id last_id_;
  std::unordered_map<request_id, origin> asked_;
  /// For the few of them that have one.
  std::map<request_id, std::pair<group_id, undo_function>> undos_;
  std::vector<batched_request> batch_;
  group_id batch_group_;
  /// The linearizable one, and the one that accepts a lease.
  std::array<open_barrier, 2> open_barriers_{};
  std::unordered_map<request_id, std::vector<origin>> barriers_;
  size_t sharing_ = 0;
  /// One at a time, since a page takes megabytes before it counts as an unread answer.
  /// The group has the first one.
  std::deque<page_request> pages_;
  /// A group that is just ending may never answer.
  time_point page_deadline_{};
  /// The last member: it uses the others.
  std::unique_ptr<worker_part> part_;
};

} // namespace caf::raft::admin
