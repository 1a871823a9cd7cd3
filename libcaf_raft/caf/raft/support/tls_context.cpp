#include "caf/raft/support/tls_context.hpp"

#include "caf/raft/data/renewal.hpp"
#include "caf/raft/detail/absolute_name.hpp"
#include "caf/raft/support/pem.hpp"
#include "caf/raft/support/revocation.hpp"
#include "caf/raft/support/tls_session.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

namespace caf::raft {

namespace {

/// The steps that load a certificate throw the reason of a failure, as
/// dereferencing one does. This runs them, and returns the reason.
template <class F>
auto or_unusable(F steps) -> result_of<decltype(steps())> {
  try {
    return steps();
  } catch (const std::runtime_error& x) {
    return cannot_use(x.what());
  }
}

/// Throws with the reason that OpenSSL gives, unless `ok`.
void require_of_openssl(bool ok, const char* problem) {
  if (!ok)
    throw std::runtime_error{problem + (": " + openssl_error())};
}

std::runtime_error cannot_work(const std::string& reason) {
  return std::runtime_error{fmt::format(
    "no connection can be made with this certificate ({}). It and its "
    "authorities must allow this use, be signed with SHA-256 or better, and "
    "have keys of RSA with at least 2048 bits, P-256, P-384, P-521 or Ed25519",
    reason)};
}

// -- files --------------------------------------------------------------------

result_of<tls_texts> read_texts(const tls_files& files, tls_purpose purpose) {
  auto has_own = purpose != tls_purpose::to_servers
                 || !files.certificate.empty() || !files.key.empty();
  return or_unusable([&] {
    if (files.certificate.empty() != files.key.empty())
      throw std::runtime_error{fmt::format(
        "{}{} is given alone, but a certificate and its key belong together",
        files.certificate, files.key)};
    return tls_texts{has_own ? *read_file(files.certificate) : "",
                     has_own ? *read_file(files.key) : "",
                     files.authority.empty() ? "" : *read_file(files.authority),
                     files.revoked.empty() ? ""
                                           : *read_revocations(files.revoked)};
  });
}

/// The file that errors name.
const std::string& main_file(const tls_files& files) {
  return files.certificate.empty() ? files.authority : files.certificate;
}

// -- time ---------------------------------------------------------------------

/// The periods of a certificate and of those that it depends on.
using period_list = std::vector<certificate_period>;

certificate_period period_of(const X509* x) {
  return {time_of(X509_get0_notBefore(x)), time_of(X509_get0_notAfter(x))};
}

certificate_period overlap_of(const period_list& xs) {
  certificate_period result{wall_time{}, wall_time::max()};
  for (auto& x : xs)
    result = {std::max(result.from, x.from), std::min(result.until, x.until)};
  return result;
}

/// Returns the lifetime of the authority that ends first; zero if all outlast the certificate.
timespan lifetime_of_limiting_authority(const period_list& xs) {
  if (xs.size() < 2)
    return {};
  auto first = std::ranges::min_element(xs.begin() + 1, xs.end(), {},
                                        &certificate_period::until);
  return first->until > xs.front().until ? timespan{}
                                         : first->until - first->from;
}

/// Says why a certificate should not replace the present one at this time;
/// empty if it may.
std::string time_problem(const certificate_period& present,
                         const certificate_period& next) {
  wall_time now{std::chrono::system_clock::now()};
  if (now < present.from || now >= present.until)
    return {};
  if (now < next.from)
    return "by the clock of this machine it is not valid yet; it will be used "
           "as soon as it is";
  return now < next.until ? "" : "by the clock of this machine it has expired";
}

// -- the context --------------------------------------------------------------

std::shared_ptr<SSL_CTX> new_context() {
  auto* to = SSL_CTX_new(TLS_method());
  require_of_openssl(to != nullptr, "cannot use TLS");
  SSL_CTX_set_min_proto_version(to, TLS1_3_VERSION);
  SSL_CTX_set1_groups_list(to, "X25519:P-256:P-384");
  // Idle connections then need little memory.
  SSL_CTX_set_mode(to, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_session_cache_mode(to, SSL_SESS_CACHE_OFF);
  return {to, &SSL_CTX_free};
}

/// @param own The certificate, then its chain.
void set_certificate(SSL_CTX* to, const certificate_list& own, EVP_PKEY* key) {
  auto ok = SSL_CTX_use_certificate(to, own.front().get()) == 1;
  for (auto i = own.begin() + 1; ok && i != own.end(); ++i)
    ok = SSL_CTX_add1_chain_cert(to, i->get()) == 1;
  if (!ok)
    throw cannot_work(openssl_error());
  require_of_openssl(SSL_CTX_use_PrivateKey(to, key) == 1
                       && SSL_CTX_check_private_key(to) == 1,
                     "the certificate and the key do not match");
}

/// Accepts only certificates of these authorities.
void set_authority(SSL_CTX* to, const std::string& text) {
  auto all = certificates_in(text, "authority").value();
  auto* store = SSL_CTX_get_cert_store(to);
  // An authority need not be a root.
  auto ok = X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1;
  for (auto& x : all)
    ok = ok && X509_STORE_add_cert(store, x.get()) == 1
         && SSL_CTX_add_client_CA(to, x.get()) == 1;
  require_of_openssl(ok, "cannot use the authority");
  SSL_CTX_set_verify(to, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     nullptr);
  // A resumed session would not show the certificate of the other side.
  SSL_CTX_set_num_tickets(to, 0);
}

/// Checks our certificate as other members do, except that it may be of another time.
period_list check_as_member(SSL_CTX* context, X509* own) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  auto* store = SSL_CTX_get_cert_store(context);
  auto code = X509_V_OK;
  // Only with the time does OpenSSL prefer a renewed authority to its expired predecessor.
  for (unsigned long flags : {0, X509_V_FLAG_NO_CHECK_TIME}) {
    openssl_ptr<X509_STORE_CTX> check{X509_STORE_CTX_new()};
    require_of_openssl(X509_STORE_CTX_init(check.get(), store, own, chain) == 1,
                       "cannot check the certificate");
    X509_STORE_CTX_set_flags(check.get(), flags);
    if (X509_verify_cert(check.get()) == 1) {
      auto* path = X509_STORE_CTX_get0_chain(check.get());
      period_list result;
      result.reserve(static_cast<size_t>(sk_X509_num(path)));
      for (int i = 0; i < sk_X509_num(path); ++i)
        result.push_back(period_of(sk_X509_value(path, i)));
      return result;
    }
    ERR_clear_error();
    code = X509_STORE_CTX_get_error(check.get());
  }
  throw std::runtime_error{
    fmt::format("other members would not trust this certificate: {}",
                X509_verify_cert_error_string(code))};
}

/// Makes a connection in memory, whatever the time. Only that shows all that
/// OpenSSL demands of purposes, keys and signatures.
void try_handshake(SSL_CTX* of_client, SSL_CTX* of_server) {
  auto* checks = SSL_CTX_get0_param(of_client);
  X509_VERIFY_PARAM_set_flags(checks, X509_V_FLAG_NO_CHECK_TIME);
  tls_session client{of_client, tls_session::end_t::client};
  tls_session server{of_server, tls_session::end_t::server};
  // The sessions have their own copies.
  X509_VERIFY_PARAM_clear_flags(checks, X509_V_FLAG_NO_CHECK_TIME);
  for (auto *from = &client, *to = &server;; std::swap(from, to)) {
    auto sent = from->take_output();
    if (sent.empty())
      return;
    to->feed(sent);
    to->next();
    if (!to->problem().empty())
      throw cannot_work(to->problem());
  }
}

constexpr timespan warning_interval = std::chrono::hours(24);

/// Returns "2026-01-31 12:00 UTC".
std::string date_text(wall_time x) {
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", fmt::gmtime(seconds_of(x)));
}

} // namespace

time_t seconds_of(wall_time x) {
  return x.time_since_epoch() / std::chrono::seconds(1);
}

tls_context::tls_context(tls_purpose purpose, const tls_files& files)
  : purpose_(purpose),
    names_{detail::absolute_name(files.certificate),
           detail::absolute_name(files.key),
           detail::absolute_name(files.authority),
           detail::absolute_name(files.revoked)} {
  // nop
}

std::pair<tls_context::loaded, period_list>
tls_context::load(const tls_texts& texts) const {
  // Errors that the application has left would be reported as ours.
  ERR_clear_error();
  auto is_client = purpose_ == tls_purpose::to_servers;
  if (is_client && texts.authority.empty())
    throw std::runtime_error{"a client needs the authority of its servers"};
  loaded result{new_context(), {}, {}};
  auto* context = result.context.get();
  certificate_list own;
  if (!is_client || !texts.certificate.empty()) {
    own = certificates_in(texts.certificate, "certificate").value();
    result.names = names_in(own.front().get());
    set_certificate(context, own, key_in(texts.key).value().get());
  }
  if (purpose_ == tls_purpose::clients && result.names.is_for_servers) {
    // This client trusts whoever has issued our certificate. It has none itself,
    // so it connects before the authority is set.
    auto client = new_context();
    set_authority(client.get(), texts.certificate);
    try_handshake(client.get(), context);
  }
  if (!texts.authority.empty())
    set_authority(context, texts.authority);
  period_list periods;
  for (auto& x : own)
    periods.push_back(period_of(x.get()));
  if (purpose_ == tls_purpose::members) {
    periods = check_as_member(context, own.front().get());
    if (result.names.is_for_servers && result.names.is_for_clients)
      try_handshake(context, context);
  }
  if (!texts.revoked.empty()) {
    auto before = current();
    refuse_revoked(context, texts.revoked, before.get()).value();
    if (purpose_ == tls_purpose::members
        && revokes_new_certificate(context, before.get()))
      throw std::runtime_error{
        "other members would refuse this certificate: the revocation list has "
        "its serial number, under the name of its authority"};
  }
  result.period = overlap_of(periods);
  return {std::move(result), std::move(periods)};
}

result_of<std::shared_ptr<tls_context>>
tls_context::make(const tls_texts& texts, tls_purpose purpose) {
  std::shared_ptr<tls_context> result{new tls_context{purpose, {}}};
  if (auto ok = result->replace(texts); !ok)
    return ok.error();
  return result;
}

result_of<std::shared_ptr<tls_context>>
tls_context::open(const tls_files& files, tls_purpose purpose) {
  // The files are watched before they are read, so that no change is missed.
  std::shared_ptr<tls_context> result{new tls_context{purpose, files}};
  auto texts = read_texts(files, purpose);
  if (!texts)
    return texts.error();
  if (auto ok = result->replace(*texts); !ok)
    return cannot_use(
      fmt::format("cannot use {}: {}", main_file(files), ok.error().text));
  return result;
}

std::shared_ptr<SSL_CTX> tls_context::current() const {
  std::lock_guard guard{mutex_};
  return present_.context;
}

tls_context::loaded tls_context::present() const {
  std::lock_guard guard{mutex_};
  return present_;
}

certificate_status tls_context::status(wall_time now) const {
  std::lock_guard guard{mutex_};
  auto [from, until] = present_.period;
  // More time left than its lifetime means that it is not valid yet.
  auto is_limited = now >= from && authority_lasts_ > timespan{};
  return {until, until - now, is_limited ? authority_lasts_ : until - from,
          is_limited, is_outdated_};
}

void tls_context::check_next(certificate_check problem_of) {
  problem_of_ = std::move(problem_of);
}

result_of<done> tls_context::replace(const tls_texts& texts) {
  auto found = or_unusable([&] { return load(texts); });
  if (!found)
    return found.error();
  auto& [next, periods] = *found;
  auto problem = time_problem(present().period, next.period);
  if (problem.empty() && problem_of_)
    problem = problem_of_(texts, next.names);
  if (!problem.empty())
    return cannot_use(std::move(problem));
  std::lock_guard guard{mutex_};
  std::swap(present_, next);
  authority_lasts_ = lifetime_of_limiting_authority(periods);
  return done{};
}

result_of<bool> tls_context::refresh() {
  auto result = files_.refresh([this]() -> result_of<done> {
    auto texts = read_texts(names_, purpose_);
    return texts ? replace(*texts) : texts.error();
  });
  is_outdated_ = files_.are_refused();
  if (!result)
    return cannot_use(
      fmt::format("cannot use {}: {}. The former certificate "
                  "stays in use{}",
                  main_file(names_), result.error().text,
                  names_.revoked.empty()
                    ? ""
                    : ", with the former content of " + names_.revoked));
  return result;
}

void tls_context::watch(const logger& say, wall_time now) {
  auto is_new = refresh();
  if (!is_new) {
    say.error(is_new.error().text);
  } else if (*is_new) {
    next_warning_ = {};
    say.info(fmt::format("new connections use a new certificate, which is "
                         "valid until {}",
                         date_text(present().period.until)));
  }
  // The clock may have been set back.
  if (now >= next_warning_ || now + warning_interval < next_warning_)
    warn(say, now);
}

void tls_context::warn(const logger& say, wall_time now) {
  auto x = status(now);
  auto is_early = now < present().period.from;
  if (!is_early && !should_renew(x.lifetime, x.left))
    return;
  next_warning_ = now + warning_interval;
  // The end is reported when it comes, not up to a day later.
  if (now < x.expires)
    next_warning_ = std::min(next_warning_, x.expires);
  if (is_early)
    say.error(fmt::format("the certificate is not valid before {}, and the "
                          "clock of this machine says {}: new connections are "
                          "refused. Check this clock and that of the issuer",
                          date_text(present().period.from), date_text(now)));
  else if (x.ends_with_authority)
    say.say(x.left > timespan{} ? log_level::warning : log_level::error,
            fmt::format("the authority of the certificate ends at {}, and the "
                        "clock of this machine says {}. From its end on, new "
                        "connections are refused. Replace the authority",
                        date_text(x.expires), date_text(now)));
  else if (x.left <= timespan{})
    say.error(fmt::format("the certificate has expired at {}, and the clock "
                          "of this machine says {}: new connections are "
                          "refused. If the clock is right, replace the file",
                          date_text(x.expires), date_text(now)));
  else
    say.warning(fmt::format("the certificate expires in {}, at {}: replace "
                            "its file before",
                            text_of_time(x.left), date_text(x.expires)));
}

} // namespace caf::raft
