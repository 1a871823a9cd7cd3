#pragma once

#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/remote/client_rights.hpp"
#include "caf/raft/wire/client_codec.hpp"

namespace caf::raft {

/// Takes bytes that are no frames, as `send_frame`.
using byte_receiver = receiver_of<send_frame, stop>;

/// The member's end of a connection of a remote client. Its host is like that of a
/// `member_link`. Whatever the client sends can at worst end this connection.
class port_connection {
public:
  template <class... More>
  using handle_with
    = receiver_of<routed_answers, send_frame, wake, stop, More...>;
  static constexpr const char* name = "raft.port_connection";

  /// The time for the handshake.
  static constexpr timespan time_for_hello = std::chrono::seconds(10);

  /// Further requests are refused as `overloaded`.
  static constexpr size_t max_open = 1 << 17;

  /// While more bytes wait for the client, its reads are refused as `overloaded`. The
  /// connection ends if as many are added once more.
  static constexpr size_t max_unsent = 64 << 20;

  struct setup {
    receiver_of<routed_requests> router;
    rights_rule rights = &rights_for_group;
    tls_policy_ptr tls{};
    /// Null if clients need none.
    std::shared_ptr<admin::token_file> tokens{};
    /// Returns who serves a client that speaks CAF's protocol; may be null. It is never
    /// called if there are tokens.
    std::function<byte_receiver(const byte_receiver& client)> open_tunnel{};
    /// Is called after the handshake, and tells whether the port has room.
    std::function<bool()> admit = [] { return true; };
  };

  port_connection(scheduled_actor* host, byte_stream& carrier, setup env);

  port_connection(const port_connection&) = delete;
  port_connection& operator=(const port_connection&) = delete;

  ~port_connection();

  void begin();

  void receive(bytes_view arrived);

  void on(routed_answers& msg);
  /// From the tunnel.
  void on(const send_frame& msg);
  void on(wake);
  void on(stop);

private:
  enum class phase : uint8_t { silent, greeting, open, tunnel, closed };

  void on_plain(bytes_view arrived);
  void on_first_byte(std::byte first);
  void on_frame(const wire::received_frame& frame);
  void on_hello(const wire::client_hello& msg);
  void on_requests(std::vector<remote_request> all);
  bool has_valid_token();
  void answer(std::vector<remote_answer>& all);
  void write(const wire::frame_ptr& frame);
  void refuse(errc code, std::string reason);
  void close();

  scheduled_actor* self_;
  setup env_;
  secure_stream stream_;
  wire::frame_reader reader_;
  phase phase_ = phase::silent;
  byte_receiver tunnel_;
  /// The token of the client, and its entry in the list that was last seen.
  std::string secret_;
  std::shared_ptr<const admin::token_list> tokens_;
  const admin::token_entry* token_ = nullptr;
  size_t open_ = 0;
  /// The bytes that were added since more than `max_unsent` are waiting.
  size_t excess_ = 0;
};

} // namespace caf::raft
