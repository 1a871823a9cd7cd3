#include "kvnode/api/etcd/waiting_methods.hpp"
#include "kvnode/api/http/backup_route.hpp"

#include <utility>

namespace kvnode::etcd {

namespace {

/// Only encodes answers, since the backup needs the channel's alarm.
class snapshot_replies final : public rpc {
public:
  using rpc::rpc;

private:
  void on_request(std::string_view) override {
    // nop
  }
};

class snapshot_call final : public backup_call {
public:
  explicit snapshot_call(rpc_start start)
    : backup_call(start.channel, start.facts,
                  start.token ? std::optional{*start.token} : std::nullopt),
      replies_(std::move(start)) {
    // nop
  }

  void on_message(std::string_view) override {
    if (std::exchange(has_request_, true))
      return;
    if (const auto& token = replies_.start().token;
        !token || token->is_for_all_keys())
      begin({});
    else
      replies_.fail(error_of(store_error::denied));
  }

  void on_end_of_input() override {
    if (!has_request_)
      replies_.on_end_of_input();
  }

private:
  /// Clients may stop when no bytes remain, so each part waits for the next.
  void send(std::string_view bytes) override {
    part_.set_remaining_bytes(bytes.size());
    if (!part_.blob().empty())
      replies_.reply(part_);
    part_.set_blob(bytes.data(), bytes.size());
  }

  void on_complete() override {
    send("");
  }

  void fail(const raft::failure& reason) override {
    // etcdctl repeats the call a hundred times after `unavailable`.
    auto code = reason.code == raft::errc::overloaded
                  ? grpc_code::unavailable
                  : grpc_code::failed_precondition;
    replies_.fail({code, "no backup: " + reason.text});
  }

  snapshot_replies replies_;
  pb::SnapshotResponse part_;
  bool has_request_ = false;
};

} // namespace

std::unique_ptr<call> open_snapshot(rpc_start start) {
  return std::make_unique<snapshot_call>(std::move(start));
}

} // namespace kvnode::etcd
