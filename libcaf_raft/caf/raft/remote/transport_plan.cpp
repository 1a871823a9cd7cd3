#include "caf/raft/remote/transport_plan.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/support/client_credentials.hpp"
#include "caf/raft/support/repeated_task.hpp"
#include "caf/raft/wire/client_codec.hpp"

namespace caf::raft {

namespace {

/// A token that could not be withdrawn, or the use of CAF's protocol, must not go unnoticed.
logger log_or_stderr(const log_sink& log = {}) {
  log_sink to_stderr = [](log_level level, std::string_view text) {
    if (level <= log_level::warning)
      detail::write_last_words("caf_raft: " + std::string{text});
  };
  return {log ? log : to_stderr, {}};
}

bool names_a_file(const tls_files& x) {
  return !(x.certificate + x.key + x.authority + x.revoked).empty();
}

/// @param is_port Its certificate is always there, and must not expire in silence.
transport_plan with_files(transport_plan plan, const admin::client_files& files,
                          bool is_port = false) {
  plan.tokens = files.tokens;
  if (files.certificate)
    plan.tls = std::make_shared<tls_policy>(
      tls_policy{tls_mode::required, files.certificate});
  if (files.certificate || files.tokens)
    plan.file_checks = std::make_shared<repeated_task>(
      file_check_interval, [files, is_port, say = plan.say] {
        // The I/O thread waits for this one when the port closes.
        detail::is_node_thread = true;
        if (is_port && files.certificate)
          files.certificate->watch(say, std::chrono::system_clock::now());
        files.refresh(say);
      });
  return plan;
}

/// Our protocol replaces that of a middleman only if it protects connections alike.
result_of<transport_plan> plan_beside(const io::middleman_actor& middleman) {
  if (!middleman)
    return failure{errc::invalid_argument, "TLS needs a certificate"};
  transport_plan plan{.middleman = middleman, .say = log_or_stderr()};
  if (middleman == over_tcp(middleman.home_system()))
    return plan;
  if (auto files = files_of_middleman(middleman)) {
    // Also for a port, since this purpose insists on an authority, as CAF does.
    auto found = tls_context::open(*files, tls_purpose::to_servers);
    if (found)
      return with_files(plan, {*found, nullptr});
    plan.say.warning("over_tls uses only CAF's protocol: "
                     + found.error().text);
  }
  plan.uses_own_protocol = false;
  return plan;
}

} // namespace

result_of<transport_plan> plan_for_port(const remote_transport& by,
                                        const io::middleman_actor& middleman) {
  if (by.target<remote_client_options>() != nullptr)
    return failure{errc::invalid_argument, "a port takes remote_port_options"};
  auto* cfg = by.target<remote_port_options>();
  if (cfg == nullptr)
    return plan_beside(middleman);
  auto say = log_or_stderr(cfg->log);
  auto files = admin::open_client_files(cfg->tls, cfg->tokens, say);
  if (!files)
    return files.error();
  return with_files({.say = say}, *files, /* is_port */ true);
}

result_of<transport_plan>
plan_for_client(const remote_transport& by,
                const io::middleman_actor& middleman) {
  if (by.target<remote_port_options>() != nullptr)
    return failure{errc::invalid_argument,
                   "a client takes remote_client_options"};
  auto* cfg = by.target<remote_client_options>();
  if (cfg == nullptr)
    return plan_beside(middleman);
  if (cfg->token.size() > wire::max_token_size)
    return failure{errc::invalid_argument, "a token has at most 1,024 bytes"};
  transport_plan plan{.token = cfg->token, .say = log_or_stderr()};
  if (!names_a_file(cfg->tls))
    return plan;
  auto found = tls_context::open(cfg->tls, tls_purpose::to_servers);
  if (!found)
    return found.error();
  return with_files(plan, {*found, nullptr});
}

} // namespace caf::raft
