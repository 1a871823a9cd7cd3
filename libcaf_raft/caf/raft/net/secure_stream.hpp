#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/support/tls_context.hpp"
#include "caf/raft/support/tls_session.hpp"
#include "caf/raft/tls.hpp"
#include "caf/raft/wire/frame.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caf::raft {

/// How the connections of a node are protected. They share it, on one thread.
struct tls_policy {
  tls_mode mode = tls_mode::off;
  /// Null only if the mode is `off`.
  std::shared_ptr<tls_context> certificates{};
  /// With `optional`: the addresses at which TLS has failed, and why. The next
  /// connection to each is made without.
  std::map<std::string, std::string> next_without_tls{};
};

/// May be null: no TLS.
using tls_policy_ptr = std::shared_ptr<tls_policy>;

/// Encrypts what a connection sends and decrypts what it receives, as the policy
/// says. Between a connection and the `byte_stream` that carries its bytes.
class secure_stream {
public:
  /// @param address Where a connection leads that we open: `HOST:PORT`. Empty
  ///                for one that we accept, whose first byte tells whether it
  ///                uses TLS.
  secure_stream(byte_stream& carrier, tls_policy_ptr policy,
                std::string address = {});

  // -- for the connection -----------------------------------------------------

  /// Queues a frame, if necessary until the handshake is done.
  void out(const wire::frame_ptr& frame);

  size_t outstanding() const {
    return carrier_.outstanding();
  }

  void close();

  /// Whether TLS has failed, and the next connection to the same address does
  /// without.
  bool next_is_plain() const {
    return next_is_plain_;
  }

  /// Whether the first bytes could be from a member, with or without TLS.
  bool may_be_member() const {
    return may_be_member_;
  }

  /// Checks whether the other side is the member that it claims to be.
  /// @param address Its address as it has given it; empty: the one to which this
  ///                connection leads.
  /// @returns An error if the connection must end. Otherwise why TLS does not
  ///          protect it although the policy prefers that; empty if it does.
  result_of<std::string> check(server_id id, const std::string& address) const;

  /// Returns why the certificate of the other side is not for the host to which this
  /// connection leads; empty if it is, or if there is no TLS.
  std::string host_problem() const;

  // -- for the host -----------------------------------------------------------

  /// Begins to send. The carrier may still be connecting. If it could not
  /// connect, call this again for its next attempt.
  void begin();

  using receiver = std::function<void(bytes_view)>;

  struct end_t {
    std::string reason;
    /// Whether we refuse the other side: it is not a member, or somebody must
    /// correct its settings.
    bool is_forbidden = false;
  };

  /// Decrypts what has arrived and passes it on, in pieces. An empty piece means
  /// that the handshake of TLS is done.
  /// @returns Why TLS has ended the connection, once. The carrier is closed then.
  std::optional<end_t> on_bytes(bytes_view arrived, const receiver& to);

private:
  bool is_client() const {
    return !address_.empty();
  }

  void begin_session(tls_session::end_t end);
  void seal(const wire::frame_ptr& frame);
  void send_output();
  void on_first_byte(std::byte first);
  void decrypt(bytes_view arrived, const receiver& to);
  void on_plain_answer(bytes_view arrived);
  void fail(const std::string& problem);
  void end(end_t why);

  byte_stream& carrier_;
  tls_policy_ptr policy_;
  /// Empty if we have accepted the connection.
  std::string address_;
  /// For an accepted connection, its first byte may turn this off.
  bool uses_tls_ = policy_ && policy_->mode != tls_mode::off;
  /// Why there is no TLS although the policy prefers it.
  std::string caution_;
  bool has_begun_ = !is_client();
  /// Frames that were sent too early.
  std::vector<wire::frame_ptr> early_;
  std::unique_ptr<tls_session> session_;
  /// Set if the answer to our first message is not TLS.
  std::unique_ptr<wire::frame_reader> plain_answer_;
  bool has_bytes_ = false;
  bool may_be_member_ = false;
  /// Something was decrypted.
  bool has_content_ = false;
  bool next_is_plain_ = false;
  /// Set once TLS has ended the connection.
  std::optional<end_t> end_;
};

/// Delivers received bytes to a connection, decrypted if it uses TLS. Also tells
/// it if TLS has ended it.
template <class Connection>
void deliver_bytes(secure_stream& through, bytes_view arrived, Connection& to) {
  auto end = through.on_bytes(arrived,
                              [&to](bytes_view xs) { to.on_bytes(xs); });
  if (end && end->is_forbidden)
    to.on_refused(end->reason);
  else if (end)
    to.on_closed(end->reason);
}

} // namespace caf::raft
