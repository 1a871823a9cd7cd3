#pragma once

// Simulated users of kvnode. Each speaks through the real fronts, has short deadlines,
// tries again at another member, and checks its answers against the true history.

#include "store/support/client_call.hpp"

#include <functional>
#include <memory>
#include <string>

namespace kvnode::testing {

/// Has at most one call open.
class front_client {
public:
  front_client(store_cluster& cluster, sim_fronts& fronts,
               std::string_view token = admin_token)
    : cluster_(cluster),
      fronts_(fronts),
      token_(token) {
    // nop
  }

  virtual ~front_client() = default;

  /// Reads its answers, or begins the next call.
  virtual void turn();

  /// It ends what it does, and disturbs nothing any more.
  void calm_down() {
    is_calm_ = true;
  }

  /// Whether it has nothing left to do after `calm_down`.
  virtual bool is_done() const {
    return !call_;
  }

  /// How often it has succeeded.
  size_t successes = 0;

protected:
  /// Is called while no call is open.
  virtual void begin() = 0;

  /// Is called when the member has ended a call that is not over.
  virtual void on_failure() {
    // nop
  }

  /// Calls a method at any member, by gRPC or JSON. Without an answer within `limit`,
  /// `begin` follows.
  /// @param then Gets each answer. The call ends with the first, unless it is a stream.
  template <class Response>
  void call(const etcd_method& method, const google::protobuf::Message& request,
            raft::timespan limit, std::function<void(const Response&)> then) {
    auto is_grpc = method.json.empty() || cluster_.draw(2) == 0;
    auto is_http2 = draw_http2();
    open(std::make_unique<client_call>(fronts_, choose_member(), token_,
                                       is_grpc, method, request, is_http2),
         limit, [this, is_stream = method.is_stream, then = std::move(then)] {
           for (Response x; !is_over_ && call_->next(x);) {
             is_over_ = !is_stream;
             then(x);
           }
         });
  }

  /// The same by one of our routes.
  void call(std::string_view target, std::string_view body,
            std::function<void(const client_call&)> then);

  /// The same for a stream.
  /// @param then Is called in each turn.
  void follow(std::string_view target, raft::timespan limit,
              std::function<void(client_call&)> then,
              std::string_view last_event = {});

  /// Returns a time of up to `longest`.
  raft::timespan up_to(raft::timespan longest);

  /// Neither reads nor calls for a while.
  void rest(raft::timespan longest) {
    rests_until_ = cluster_.sim.now() + up_to(longest);
  }

  store_cluster& cluster_;
  sim_fronts& fronts_;
  /// For the next call.
  std::string token_;
  /// The member of the last call.
  raft::server_id at_;
  bool is_calm_ = false;
  /// Set it to end a stream.
  bool is_over_ = false;

private:
  bool draw_http2() {
    return cluster_.draw(3) == 0;
  }

  raft::server_id choose_member();
  void open(std::unique_ptr<client_call> x, raft::timespan limit,
            std::function<void()> take);

  /// The member of the last call that was answered.
  raft::server_id answered_;
  std::unique_ptr<client_call> call_;
  std::function<void()> take_;
  raft::time_point deadline_{};
  raft::time_point rests_until_{};
};

/// Writes the keys below `keys/`, reads what it wrote, deletes them all at once, and
/// compacts the history.
std::unique_ptr<front_client> make_writer(store_cluster& cluster,
                                          sim_fronts& fronts);

/// Lists these keys in pages at different members, or by RangeStream.
std::unique_ptr<front_client> make_lister(store_cluster& cluster,
                                          sim_fronts& fronts);

/// Watches the keys with a prefix, pauses at times, and resumes after the revision in the
/// last header.
/// @param patience It leaves a member after at most this time.
std::unique_ptr<front_client>
make_watcher(store_cluster& cluster, sim_fronts& fronts, std::string prefix,
             raft::timespan patience = std::chrono::seconds(10));

/// Watches the keys below `keys/` by server-sent events, and resumes after the last id.
std::unique_ptr<front_client> make_event_reader(store_cluster& cluster,
                                                sim_fronts& fronts);

/// Asks for `/health`, as a load balancer does.
std::unique_ptr<front_client> make_prober(store_cluster& cluster,
                                          sim_fronts& fronts);

/// Takes one lock again and again, by Lock or Campaign, each time with a new lease.
/// @param first_lease It uses a million ids from this one on.
std::unique_ptr<front_client> make_contender(store_cluster& cluster,
                                             sim_fronts& fronts,
                                             lease_id first_lease);

/// A tenant that puts keys on leases, and revokes or abandons these, while another tenant
/// tries to use them.
std::unique_ptr<front_client>
make_tenants(store_cluster& cluster, sim_fronts& fronts, lease_id first_lease);

} // namespace kvnode::testing
