#include "caf/raft/offline/invitation.hpp"

#include "caf/raft/support/tcp_socket.hpp"
#include "caf/raft/support/tls_context.hpp"
#include "caf/raft/support/tls_session.hpp"
#include "caf/raft/wire/codec.hpp"

#include <poll.h>
#include <sys/socket.h>

namespace caf::raft::offline {

namespace {

constexpr int poll_ms = 100;

/// Reads the first message of a connection. The sender gets no answer, and tries again.
class hello_reader {
public:
  hello_reader(tcp_socket socket, const tls_context* certificate)
    : socket_(std::move(socket)) {
    if (certificate != nullptr)
      session_.emplace(certificate->current().get(),
                       tls_session::end_t::server);
  }

  std::optional<invitation> read() {
    using clock = std::chrono::steady_clock;
    for (auto end = clock::now() + handshake_timeout;
         clock::now() < end && receive();) {
      auto next = frames_.next();
      if (!next)
        break;
      if (const auto& frame = *next)
        return invitation_in(*frame);
    }
    return std::nullopt;
  }

private:
  /// @returns False if the connection has ended.
  bool receive() {
    pollfd input{socket_.fd(), POLLIN, 0};
    if (::poll(&input, 1, poll_ms) <= 0)
      return true;
    std::array<std::byte, 4096> buffer{};
    auto size = ::recv(input.fd, buffer.data(), buffer.size(), 0);
    if (size <= 0)
      return false;
    bytes_view arrived{buffer.data(), static_cast<size_t>(size)};
    if (!session_) {
      frames_.feed(arrived);
      return true;
    }
    session_->feed(arrived);
    for (auto some = session_->next(); !some.empty(); some = session_->next())
      frames_.feed(some);
    auto output = session_->take_output();
    return ::send(input.fd, output.data(), output.size(), MSG_NOSIGNAL)
             == std::ssize(output)
           && session_->problem().empty();
  }

  std::optional<invitation> invitation_in(const wire::received_frame& x) const {
    auto msg = wire::decode_node({}, x.body);
    const auto* found = msg ? std::get_if<hello>(&*msg) : nullptr;
    if (found == nullptr || !found->cluster || !found->to
        || found->to == found->id
        || std::max(found->to, found->id).value > max_member_id)
      return std::nullopt;
    if (session_
        && !identity_problem(
              session_->remote_names().value_or(certificate_names{}), found->id,
              found->address)
              .empty())
      return std::nullopt;
    return invitation{found->to, found->id, found->address};
  }

  tcp_socket socket_;
  std::optional<tls_session> session_;
  wire::frame_reader frames_{wire::max_handshake_body_size};
};

} // namespace

result_of<std::optional<invitation>>
await_invitation(const std::string& address, const tls_settings& tls,
                 const std::function<bool()>& go_on) {
  auto certificate = tls.peers == tls_mode::off
                       ? std::shared_ptr<tls_context>{}
                       : tls_context::open(tls.files, tls_purpose::members);
  if (!certificate)
    return certificate.error();
  auto numeric = look_up_address(address.substr(0, address.find(',')));
  if (!numeric)
    return numeric.error();
  auto listener = tcp_listener::bind(with_both_families(*numeric));
  if (!listener)
    return listener.error();
  if (auto ok = listener->listen(SOMAXCONN); !ok)
    return ok.error();
  std::vector<tcp_socket> owners;
  std::vector<pollfd> inputs;
  for (auto fd : listener->release()) {
    owners.emplace_back(fd);
    inputs.push_back({fd, POLLIN, 0});
  }
  while (go_on()) {
    if (::poll(inputs.data(), inputs.size(), poll_ms) <= 0)
      continue;
    for (const auto& x : inputs)
      if (auto fd = x.revents != 0 ? ::accept4(x.fd, nullptr, nullptr,
                                               SOCK_CLOEXEC | SOCK_NONBLOCK)
                                   : -1;
          fd >= 0)
        if (auto found
            = hello_reader{tcp_socket{fd}, certificate->get()}.read())
          return found;
  }
  return std::optional<invitation>{};
}

} // namespace caf::raft::offline
