#pragma once

#include <openssl/ssl.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

namespace kvctl {

/// The names of PEM files.
struct tls_files {
  /// Who issues the certificates of members; empty: those that the system
  /// trusts.
  std::string authority{};
  /// The certificate of this client; empty: none.
  std::string certificate{};
  /// Its key; empty: in the same file.
  std::string key{};
};

/// What all connections with TLS need. Can be used by several threads.
using tls_context = std::shared_ptr<SSL_CTX>;

/// Reads the files of certificates.
/// @returns The context, or why there is none.
std::variant<tls_context, std::string> open_tls(const tls_files& files);

/// Why TLS has failed.
struct tls_problem {
  /// Empty if it has not.
  std::string text{};
  /// What helps; empty if that is not known.
  std::string advice{};
};

/// Sends and receives over a connected socket, encrypted or not. Never blocks,
/// and does not own the socket.
class channel {
public:
  /// Without TLS.
  explicit channel(int fd) : fd_(fd) {
    // nop
  }

  /// With TLS: call `shake_hands` first.
  /// @param host The name or IP address that the certificate must have.
  channel(int fd, const tls_context& context, const std::string& host);

  channel(const channel&) = delete;
  channel& operator=(const channel&) = delete;

  /// Continues the handshake.
  /// @returns What to wait for, as `poll` has it; zero if it is done; -1 if it
  ///          has failed.
  int shake_hands();

  /// Like `::send`.
  ssize_t send(std::string_view text);

  /// Like `::recv`.
  ssize_t receive(char* to, size_t size);

  const tls_problem& problem() const {
    return problem_;
  }

  /// Whether the member has refused our certificate. It then has not read the
  /// request.
  bool is_refused() const {
    return is_refused_;
  }

private:
  struct free_session {
    void operator()(SSL* x) const {
      SSL_free(x);
    }
  };

  static int on_verdict(int is_valid, X509_STORE_CTX* check);

  ssize_t fail();

  int fd_;
  std::string host_;
  /// Null without TLS.
  std::unique_ptr<SSL, free_session> session_;
  tls_problem problem_;
  bool is_refused_ = false;
};

} // namespace kvctl
