#pragma once

// The way from both APIs to the store: `admit` a request, and then `ask_store`.

#include "kvnode/service/admission.hpp"
#include "kvnode/service/waiting_reads.hpp"
#include "kvnode/watch/watch_hub.hpp"

#include <caf/raft/http/http_settings.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace kvnode {

/// Copies the value that a key has in the present state of this member, on any
/// thread.
using key_lookup
  = std::function<found_key(std::string_view key, raft::bytes& value)>;

struct service_settings {
  /// Feeds the watches; null: there are none.
  std::shared_ptr<change_source> changes{};
  /// If set, the threads of the server look up keys themselves.
  key_lookup look_up{};
  /// The budget of the store, if it has one. It is told which answers have arrived.
  std::shared_ptr<answer_budget> answers{};
  /// The service sets those that depend on the memory of the server.
  watch_limits watches{};
};

/// Gives each thread of a server a `store_service`.
void add_store_service(http_settings& to, const service_settings& cfg);

/// What the store has said, or why it has not.
struct store_reply {
  /// If this is not `none`, the result is empty.
  raft::errc code = raft::errc::none;
  std::string_view text{};
  raft::read_as::stamp stamp{};
  /// The index of a command in the log.
  raft::index_t entry{};
  /// Points into memory that is valid until the handler returns.
  store_result result{};
};

/// What the calls of one thread share: the watches, and the reads that wait for memory.
/// Has no socket, thread or clock.
class store_service final : public worker_part {
public:
  store_service(service_settings cfg, worker_part::host& owner);

  ~store_service() override;

  /// Returns null if the server has none.
  static store_service* of(call_channel& x) {
    return static_cast<store_service*>(x.server().part);
  }

  /// @pre `service_settings::changes` is set.
  watch_hub& watches();

  /// Returns the answer that is being delivered if it is large, and else null. A call can
  /// keep it instead of copying from it.
  const std::shared_ptr<const raft::outcome>& large_answer() const {
    return large_answer_;
  }

  /// Whether this thread can serve a read itself, so that the group's thread has no work
  /// for it but a shared barrier. When that is reached, this member has applied everything
  /// that was acknowledged before the read arrived (§6.4). From then on its state is never
  /// older, and a newer one is as good: the read takes place when the key is looked up.
  bool can_look_up(const admitted_request& x);

  /// The result is valid until the next call.
  /// @returns Null if the store has to answer: users have been enabled meanwhile, or the read
  ///          has to wait for memory or the disk.
  const store_reply* look_up(std::string_view key,
                             const raft::outcome& barrier);

  void sent(const raft::batched_request& x, raft::time_point now) override;
  void receive(raft::outcome&& x) override;
  raft::time_point turn(raft::time_point now) override;

private:
  service_settings cfg_;
  worker_part::host& owner_;
  std::optional<watch_hub> watches_;
  waiting_reads waiting_reads_;
  /// The results of `answer_budget::begin_command`.
  std::unordered_map<raft::request_id, size_t> commands_;
  /// That of the last turn.
  raft::time_point now_{};
  /// Of the last lookup. They keep their memory.
  raft::bytes value_;
  store_reply found_;
  std::shared_ptr<const raft::outcome> large_answer_;
};

/// Returns the watches of a call's thread.
inline watch_hub& watches_of(call_channel& x) {
  return store_service::of(x)->watches();
}

store_reply reply_of(const raft::outcome& x, admitted_request::form_t form);

/// Returns the payload of a request, which it takes from there.
raft::bytes take_payload(admitted_request& x);

/// As `ask_store`, but never by a lookup.
template <class Then>
void ask_machine_of_store(call_channel& channel, admitted_request x,
                          Then then) {
  channel.ask(x.kind, take_payload(x), x.mode,
              [form = x.form, space = std::move(x.space),
               then = std::move(then)](const raft::outcome& y) mutable {
                then(reply_of(y, form));
              });
}

/// Sends a request that was not refused.
/// @param then Takes the `store_reply`.
template <class Then>
void ask_store(call_channel& channel, admitted_request x, Then then) {
  auto* own = store_service::of(channel);
  if (own == nullptr || !own->can_look_up(x))
    return ask_machine_of_store(channel, std::move(x), std::move(then));
  auto mode = x.mode;
  channel.ask(raft::request_kind::barrier, {}, mode,
              [&channel, own, x = std::move(x),
               then = std::move(then)](const raft::outcome& y) mutable {
                if (auto* found = own->look_up(x.key, y))
                  then(*found);
                else
                  ask_machine_of_store(channel, std::move(x), std::move(then));
              });
}

} // namespace kvnode
