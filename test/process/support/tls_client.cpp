#include "process/support/tls_client.hpp"

#include "caf/raft/support/tls_context.hpp"

#include "process/support/socket.hpp"

namespace harness {

using caf::raft::tls_session;

std::unique_ptr<tls_session>
start_tls(int fd, const caf::raft::tls_context& certificate,
          const deadline& limit) {
  auto session = std::make_unique<tls_session>(certificate.current().get(),
                                               tls_session::end_t::client);
  auto send_output = [&] {
    auto sealed = session->take_output();
    return send_all(fd, caf::raft::as_text(sealed), limit);
  };
  while (!session->is_ready()) {
    std::string arrived;
    // Stays empty: a server answers only after the handshake.
    std::string content;
    if (!send_output() || receive_some(fd, arrived, limit) != received::bytes
        || !decrypt(*session, arrived, content))
      return nullptr;
  }
  if (!send_output())
    return nullptr;
  return session;
}

bool decrypt(tls_session& session, std::string_view arrived, std::string& to) {
  session.feed(caf::raft::as_bytes(arrived));
  for (auto some = session.next(); !some.empty(); some = session.next())
    to += caf::raft::as_text(some);
  return session.problem().empty();
}

} // namespace harness
