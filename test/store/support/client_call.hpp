#pragma once

#include "etcd.pb.h"
#include "kvnode/support/grpc_client.hpp"
#include "store/support/sim_fronts.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kvnode::testing {

namespace pb = etcd::pb;

/// A method of etcd's API, by gRPC and below `/v3/`.
struct etcd_method {
  std::string_view grpc;
  /// Empty: there is only gRPC.
  std::string_view json;
  /// The client's side stays open.
  bool is_stream = false;
  /// It is sent with `hasleader`.
  bool needs_leader = false;
};

inline constexpr etcd_method range_method{"etcdserverpb.KV/Range", "kv/range"};
inline constexpr etcd_method range_stream_method{"etcdserverpb.KV/RangeStream",
                                                 "", true};
inline constexpr etcd_method put_method{"etcdserverpb.KV/Put", "kv/put"};
inline constexpr etcd_method delete_method{"etcdserverpb.KV/DeleteRange",
                                           "kv/deleterange"};
inline constexpr etcd_method compact_method{"etcdserverpb.KV/Compact",
                                            "kv/compaction"};
inline constexpr etcd_method watch_method{"etcdserverpb.Watch/Watch", "watch",
                                          true};
inline constexpr etcd_method led_watch_method{watch_method.grpc,
                                              watch_method.json, true, true};
inline constexpr etcd_method grant_method{"etcdserverpb.Lease/LeaseGrant",
                                          "lease/grant"};
inline constexpr etcd_method renew_method{"etcdserverpb.Lease/LeaseKeepAlive",
                                          "lease/keepalive"};
inline constexpr etcd_method revoke_method{"etcdserverpb.Lease/LeaseRevoke",
                                           "lease/revoke"};
inline constexpr etcd_method time_left_method{
  "etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive"};
inline constexpr etcd_method lock_method{"v3lockpb.Lock/Lock", "lock/lock"};
inline constexpr etcd_method campaign_method{"v3electionpb.Election/Campaign",
                                             "election/campaign"};

/// One call of a simulated client, on a connection of its own. Destroying it closes
/// that, as a client does whose time is over.
class client_call {
public:
  /// By gRPC or by JSON.
  client_call(sim_fronts& fronts, raft::server_id at, std::string_view token,
              bool is_grpc, const etcd_method& method,
              const google::protobuf::Message& request, bool is_http2 = false);

  /// By one of our own routes.
  /// @param target Such as `PUT /kv/a`.
  client_call(sim_fronts& fronts, raft::server_id at, std::string_view token,
              std::string_view target, std::string_view body,
              bool is_http2 = false, std::string_view last_event = {});

  ~client_call();

  /// Takes what has arrived. Without that, the member's answers pile up.
  void read();

  /// Takes the next answer of etcd's API, if there is one that is no error.
  bool next(google::protobuf::Message& to);

  /// Takes the next server-sent event; empty if none is complete.
  std::string next_event();

  /// Nothing more will arrive.
  bool has_ended() const {
    return has_ended_;
  }

  /// The status of a route; zero until it has arrived.
  unsigned status() const {
    return status_;
  }

  /// The version in the answer's ETag; zero if there is none.
  version_t etag() const {
    return etag_;
  }

  /// That of one of our routes, once it has ended.
  const std::string& body() const {
    return body_;
  }

private:
  void send_http(std::string_view token, std::string_view target,
                 std::string_view body, bool is_http2,
                 bool needs_leader = false, std::string_view last_event = {});
  void read_http2();
  void read_http();

  std::shared_ptr<sim_socket> socket_;
  std::optional<grpc_client> http2_;
  grpc_client::stream* stream_ = nullptr;
  /// Bytes of HTTP/1.1 that are not parsed yet.
  std::string input_;
  /// Framed messages, or JSON.
  std::string body_;
  unsigned status_ = 0;
  version_t etag_;
  /// Not set if the answer has chunks.
  std::optional<size_t> length_;
  bool is_grpc_ = false;
  bool has_ended_ = false;
};

} // namespace kvnode::testing
