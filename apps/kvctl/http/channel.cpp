#include "kvctl/http/channel.hpp"

#include "kvnode/text.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <ctime>
#include <system_error>

namespace kvctl {

namespace {

/// @param system_error The `errno` of the last call, in case that OpenSSL has
///                     reported nothing.
std::string last_tls_error(int system_error = 0) {
  auto code = ERR_peek_error();
  ERR_clear_error();
  if (auto* reason = ERR_reason_error_string(code))
    return reason;
  // OpenSSL has no text for errors of the system, such as a missing file.
  if (ERR_SYSTEM_ERROR(code))
    system_error = ERR_GET_REASON(code);
  return system_error == 0 ? "unknown error"
                           : std::generic_category().message(system_error);
}

bool is_ip(const std::string& host) {
  std::array<char, 16> raw{};
  return inet_pton(AF_INET, host.c_str(), raw.data()) == 1
         || inet_pton(AF_INET6, host.c_str(), raw.data()) == 1;
}

/// Whether an error says that the other side does not accept our certificate, or
/// that there is none.
bool is_about_certificate(int reason) {
  switch (reason) {
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return true;
    default:
      return false;
  }
}

/// What helps against an error of OpenSSL other than an invalid certificate of
/// the member.
std::string advice_for(int reason) {
  switch (reason) {
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
      return "This port does not use TLS: write http:// instead of https://";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "The member wants a certificate: name one with --tls-cert and "
             "--tls-key";
    // TLS 1.2 has no alert for a missing certificate.
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
      return "If the member wants a certificate, name one with --tls-cert and "
             "--tls-key. Otherwise check its --tls-ciphers";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "Use a --tls-cert from the authority in the member's "
             "--tls-client-ca";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "Check the clock of the member; if it is right, renew the "
             "certificate in --tls-cert";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
      return "The certificate in --tls-cert may not be valid yet: check the "
             "clock of the member";
    default:
      return {};
  }
}

std::string time_text(const ASN1_TIME* x) {
  std::tm parts{};
  ASN1_TIME_to_tm(x, &parts);
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", parts);
}

/// @param remedy What to do if the clock is right.
std::string clock_advice(std::string_view remedy) {
  return fmt::format("The clock of this machine says {:%Y-%m-%d %H:%M:%S} UTC. "
                     "If that is wrong, set it; otherwise {}",
                     fmt::gmtime(std::time(nullptr)), remedy);
}

/// Returns the names and addresses in a certificate, separated by commas.
std::string hosts_in(const X509* certificate) {
  std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names{
    static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
    &GENERAL_NAMES_free};
  std::unique_ptr<BIO, decltype(&BIO_free)> to{BIO_new(BIO_s_mem()), &BIO_free};
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    if (i > 0)
      BIO_puts(to.get(), ", ");
    GENERAL_NAME_print(to.get(), sk_GENERAL_NAME_value(names.get(), i));
  }
  char* text = nullptr;
  auto size = BIO_get_mem_data(to.get(), &text);
  return size > 0 ? std::string{text, static_cast<size_t>(size)}
                  : "no subjectAltName";
}

tls_problem wrong_host(X509* certificate, const std::string& host) {
  if (is_ip(host)
      && X509_check_host(certificate, host.data(), host.size(), 0, nullptr)
           == 1)
    return {
      fmt::format("the certificate has {} as a DNS name, not as an IP address",
                  host),
      fmt::format("Issue one with IP:{} in its subjectAltName", host)};
  return {fmt::format("the certificate is not for {}: it has {}", host,
                      hosts_in(certificate)),
          "Use a host that it has in --endpoints, or issue a new certificate"};
}

/// Says why the certificate of a member, or one above it, is not accepted.
tls_problem invalid_certificate(X509_STORE_CTX* check,
                                const std::string& host) {
  auto* certificate = X509_STORE_CTX_get_current_cert(check);
  auto* subject = X509_STORE_CTX_get_error_depth(check) == 0
                    ? "the certificate"
                    : "the certificate of the authority";
  auto code = X509_STORE_CTX_get_error(check);
  switch (code) {
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return {fmt::format("{} is not valid before {}", subject,
                          time_text(X509_get0_notBefore(certificate))),
              clock_advice("check the clock of the machine that issued it")};
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return {fmt::format("{} expired at {}", subject,
                          time_text(X509_get0_notAfter(certificate))),
              clock_advice("renew the certificate")};
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return wrong_host(certificate, host);
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return {"the certificate is from an unknown authority",
              "Name the authority of this cluster, its ca.crt, with --tls-ca "
              "or KVCTL_TLS_CA"};
    default:
      return {fmt::format("{} is not valid: {}", subject,
                          X509_verify_cert_error_string(code))};
  }
}

} // namespace

std::variant<tls_context, std::string> open_tls(const tls_files& files) {
  for (const auto* x : {&files.authority, &files.certificate, &files.key})
    if (kvnode::has_pem(*x))
      return "an option or variable for TLS has the content of a PEM file. "
             "Give the name of the file";
  tls_context result{SSL_CTX_new(TLS_client_method()), &SSL_CTX_free};
  if (!result)
    return "cannot use TLS: " + last_tls_error();
  auto* context = result.get();
  // For members with --tls-max-version 1.2.
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  // As for members, an authority need not be a root.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context),
                       X509_V_FLAG_PARTIAL_CHAIN);
  auto trusts = files.authority.empty()
                  ? SSL_CTX_set_default_verify_paths(context)
                  : SSL_CTX_load_verify_file(context, files.authority.c_str());
  if (trusts != 1)
    return "cannot use " + files.authority + ": " + last_tls_error();
  if (files.certificate.empty()) {
    if (!files.key.empty())
      return files.key + " is of no use without its certificate (--tls-cert)";
    return result;
  }
  auto& key = files.key.empty() ? files.certificate : files.key;
  if (SSL_CTX_use_certificate_chain_file(context, files.certificate.c_str())
      != 1)
    return "cannot use " + files.certificate + ": " + last_tls_error();
  if (SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM) != 1
      || SSL_CTX_check_private_key(context) != 1)
    return "cannot use the key in " + key + ": " + last_tls_error();
  return result;
}

channel::channel(int fd, const tls_context& context, const std::string& host)
  : fd_(fd),
    host_(host),
    session_(SSL_new(context.get())) {
  auto* session = session_.get();
  SSL_set_fd(session, fd);
  SSL_set_connect_state(session);
  SSL_set_app_data(session, this);
  SSL_set_verify(session, SSL_VERIFY_PEER, &on_verdict);
  // Certificates have names without the dot of the root.
  auto name = host.substr(0, host.size() - (host.ends_with('.') ? 1 : 0));
  auto ok
    = is_ip(host)
        ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host.c_str())
        : SSL_set1_host(session, name.c_str())
            & static_cast<int>(SSL_set_tlsext_host_name(session, name.c_str()));
  if (ok != 1)
    problem_.text = "the host cannot be that of a certificate";
}

/// Called by OpenSSL for each certificate of the member. Keeps its verdict.
int channel::on_verdict(int is_valid, X509_STORE_CTX* check) {
  if (is_valid == 0) {
    auto* session = static_cast<SSL*>(
      X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    auto* self = static_cast<channel*>(SSL_get_app_data(session));
    self->problem_ = invalid_certificate(check, self->host_);
  }
  return is_valid;
}

int channel::shake_hands() {
  if (!session_)
    return 0;
  if (!problem_.text.empty())
    return -1;
  ERR_clear_error();
  auto result = SSL_do_handshake(session_.get());
  if (result == 1)
    return 0;
  switch (SSL_get_error(session_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      return POLLIN;
    case SSL_ERROR_WANT_WRITE:
      return POLLOUT;
    default:
      fail();
      return -1;
  }
}

ssize_t channel::send(std::string_view text) {
  if (!session_)
    return ::send(fd_, text.data(), text.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  ERR_clear_error();
  size_t size = 0;
  if (SSL_write_ex(session_.get(), text.data(), text.size(), &size) == 1)
    return static_cast<ssize_t>(size);
  return fail();
}

ssize_t channel::receive(char* to, size_t size) {
  if (!session_)
    return ::recv(fd_, to, size, MSG_DONTWAIT);
  ERR_clear_error();
  size_t received = 0;
  if (SSL_read_ex(session_.get(), to, size, &received) == 1)
    return static_cast<ssize_t>(received);
  return fail();
}

/// Handles an error of the last call, and returns what `::recv` would.
ssize_t channel::fail() {
  auto system_error = errno;
  auto code = SSL_get_error(session_.get(), 0);
  if (code == SSL_ERROR_ZERO_RETURN)
    return 0;
  errno = EAGAIN;
  if (code == SSL_ERROR_WANT_READ || code == SSL_ERROR_WANT_WRITE)
    return -1;
  auto reason = ERR_GET_REASON(ERR_peek_error());
  is_refused_ = is_about_certificate(reason);
  // Otherwise `on_verdict` has named the problem.
  if (SSL_get_verify_result(session_.get()) == X509_V_OK)
    problem_ = {"TLS has failed: " + last_tls_error(system_error),
                advice_for(reason)};
  ERR_clear_error();
  errno = EPROTO;
  return -1;
}

} // namespace kvctl
