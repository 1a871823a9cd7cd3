#pragma once

#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/remote/link_clients.hpp"

namespace caf::raft {

/// The client's end of a connection to a member. It lives in an actor, its host, that
/// carries the bytes over TCP or in the simulation, and ends with the connection.
class member_link {
public:
  template <class... More>
  using handle_with
    = receiver_of<routed_requests, forward_waiting, wake, stop, More...>;
  static constexpr const char* name = "raft.member_link";

  struct setup {
    /// Gets one answer: after the handshake, or when the connection ends before.
    dial_remote order;
    tls_policy_ptr tls{};
    bool checks_host = true;
    std::string token{};
  };

  member_link(scheduled_actor* host, byte_stream& carrier, setup env);

  member_link(const member_link&) = delete;
  member_link& operator=(const member_link&) = delete;

  ~member_link();

  /// The carrier takes bytes from now on.
  void begin();

  void receive(bytes_view arrived);

  void on(routed_requests& msg);
  void on(forward_waiting);
  void on(wake);
  void on(stop);

private:
  enum class phase : uint8_t { securing, greeting, open, closed };

  void say_hello();
  void on_plain(bytes_view arrived);
  void on_frame(const wire::received_frame& frame);
  void close(std::string reason);
  void report();

  scheduled_actor* self_;
  setup env_;
  secure_stream stream_;
  wire::frame_reader reader_;
  link_clients clients_{self_};
  phase phase_ = phase::securing;
  bool has_bytes_ = false;
  /// When the first probe since the last bytes was sent.
  std::optional<time_point> probed_at_;
  remote_found result_{env_.order.address,
                       {},
                       "the connection was closed during the handshake"};
};

} // namespace caf::raft
