#pragma once

// What all methods of etcd's API share, by gRPC and by JSON (docs/etcd.md).

#include "etcd.pb.h"
#include "kvnode/requests/call.hpp"
#include "kvnode/requests/tokens.hpp"
#include "kvnode/store/kv_requests.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kvnode::etcd {

/// The member that serves the calls. Shared by all threads.
struct server_facts {
  raft::server_id member{};
  std::atomic<uint64_t> cluster = 0;
  std::atomic<uint64_t> term = 0;
  std::atomic<bool> has_leader = false;
  /// Null: everyone may do everything.
  std::shared_ptr<const token_file> tokens{};
  /// How often a quiet watch with `progress_notify` is told its revision.
  raft::timespan progress_interval = std::chrono::seconds(5);
};

struct rpc_error {
  grpc_code code = grpc_code::unknown;
  std::string text{};
};

/// Returns the error with etcd's text.
rpc_error error_of(store_error x);

/// Everything that a method is opened with.
struct rpc_start {
  call_channel& channel;
  const server_facts& facts;
  bool is_json = false;
  /// The method answers with a stream.
  bool is_stream = false;
  bool needs_leader = false;
  /// What the client's token allows. Its role is enough for the method.
  token_role role = token_role::admin;
  std::string prefix{};
};

/// The base of all methods. It gives `on_request` each message, or each object of
/// a JSON body. It ends a stream with `unavailable` when the member stops, or has
/// no leader although the client has asked for one. It uses the channel's alarm.
class rpc : public call {
public:
  explicit rpc(rpc_start start);

  void on_message(std::string_view bytes) final;
  void on_alarm() final;
  void on_stop() final;

protected:
  virtual void on_request(std::string_view bytes) = 0;

  /// Is called every `tick` after `start_ticks`.
  virtual void on_tick() {
    // nop
  }

  static constexpr auto tick = std::chrono::milliseconds(500);

  void start_ticks();

  /// @returns False, and has failed the call, if the request is not valid.
  bool parse(std::string_view bytes, google::protobuf::Message& to);

  /// Sends an answer, which ends the call unless it is a stream.
  void reply(const google::protobuf::Message& x);

  /// Ends the call.
  void fail(const rpc_error& x);

  void fill(pb::ResponseHeader& to, version_t revision) const;

  /// Says if the client's token allows that.
  bool may(key_range keys, bool writes) const;

  /// Sends a request to the store. Fails the call if the token does not allow it,
  /// or if the group gives no result.
  /// @param then Gets the result, also one with an error.
  void ask(const store_request& request,
           std::function<void(const store_result&)> then,
           const raft::read_mode& mode = {});

  rpc_start start_;
};

void fill_record(pb::KeyValue& to, const key_record& from);

} // namespace kvnode::etcd
