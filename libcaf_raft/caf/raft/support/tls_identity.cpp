#include "caf/raft/support/tls_identity.hpp"

#include "caf/raft/support/openssl_ptr.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

namespace caf::raft {

namespace {

constexpr std::string_view member_uri = "raft://member/";

std::string lower_case(std::string text) {
  for (auto& c : text)
    if (c >= 'A' && c <= 'Z')
      c = static_cast<char>(c - 'A' + 'a');
  return text;
}

std::string string_in(const ASN1_STRING* from) {
  auto* data = reinterpret_cast<const char*>(ASN1_STRING_get0_data(from));
  return {data, static_cast<size_t>(ASN1_STRING_length(from))};
}

/// Returns the text of an IP address of 4 or 16 bytes; empty if it has another
/// size.
std::string ip_text(std::string_view raw) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (raw.size() == 4 || raw.size() == 16)
    inet_ntop(raw.size() == 4 ? AF_INET : AF_INET6, raw.data(), text.data(),
              text.size());
  return text.data();
}

server_id member_in(std::string_view uri) {
  auto digits = uri.substr(member_uri.size());
  uint64_t value = 0;
  auto* last = digits.data() + digits.size();
  auto [end, error] = std::from_chars(digits.data(), last, value);
  return error == std::errc{} && end == last ? server_id{value} : server_id{};
}

void add_name(certificate_names& to, const GENERAL_NAME& name) {
  if (name.type == GEN_DNS) {
    to.hosts.push_back(lower_case(string_in(name.d.dNSName)));
  } else if (name.type == GEN_IPADD) {
    to.addresses.push_back(ip_text(string_in(name.d.iPAddress)));
  } else if (name.type == GEN_URI) {
    auto uri = string_in(name.d.uniformResourceIdentifier);
    if (uri.starts_with(member_uri))
      to.members.push_back(member_in(uri));
  }
}

/// Returns the host of `HOST:PORT` without brackets, in lower case.
std::string host_of(const std::string& address) {
  auto host = lower_case(address.substr(0, address.rfind(':')));
  if (host.starts_with('[') && host.ends_with(']'))
    return host.substr(1, host.size() - 2);
  if (host.ends_with('.'))
    host.pop_back();
  return host;
}

/// @param pattern The first label may be `*`, which stands for any one label.
bool fits(std::string_view pattern, std::string_view host) {
  if (pattern.ends_with('.'))
    pattern.remove_suffix(1);
  if (!pattern.starts_with("*."))
    return pattern == host;
  auto dot = host.find('.');
  return dot != 0 && dot != host.npos && pattern.substr(1) == host.substr(dot);
}

bool is_at(const certificate_names& names, const std::string& host) {
  if (auto ip = usual_ip(host); !ip.empty())
    return std::ranges::count(names.addresses, ip) > 0;
  return std::ranges::any_of(names.hosts,
                             [&](auto& x) { return fits(x, host); });
}

/// "member 2", "db1, 10.0.0.1" or "nobody"
std::string list_names(const certificate_names& names) {
  std::vector<std::string> result;
  result.reserve(names.members.size());
  for (auto id : names.members)
    result.push_back("member " + to_string(id));
  if (result.empty()) {
    result = names.hosts;
    result.insert(result.end(), names.addresses.begin(), names.addresses.end());
  }
  return result.empty() ? "nobody" : fmt::format("{}", fmt::join(result, ", "));
}

/// Explains why a certificate that seems to name this host does not.
std::string hint_for(const certificate_names& names, const std::string& host) {
  if (!names.members.empty())
    return {};
  if (names.hosts.empty() && names.addresses.empty())
    return ": only its subjectAltName counts, not its common name";
  auto is_host = [&](auto& x) { return usual_ip(x) == usual_ip(host); };
  if (!usual_ip(host).empty() && std::ranges::any_of(names.hosts, is_host))
    return ": it has that address as a DNS name, which does not count. "
           "Expected IP:"
           + host + " in its subjectAltName";
  return {};
}

} // namespace

std::string usual_ip(const std::string& host) {
  std::array<char, 16> raw{};
  if (inet_pton(AF_INET, host.c_str(), raw.data()) == 1)
    return ip_text({raw.data(), 4});
  if (inet_pton(AF_INET6, host.c_str(), raw.data()) == 1)
    return ip_text({raw.data(), 16});
  return {};
}

certificate_names names_in(X509* certificate) {
  certificate_names result;
  openssl_ptr<GENERAL_NAMES> all{static_cast<GENERAL_NAMES*>(
    X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr))};
  auto count = all ? sk_GENERAL_NAME_num(all.get()) : 0;
  for (int i = 0; i < count; ++i)
    add_name(result, *sk_GENERAL_NAME_value(all.get(), i));
  result.is_for_servers
    = X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) == 1;
  result.is_for_clients
    = X509_check_purpose(certificate, X509_PURPOSE_SSL_CLIENT, 0) == 1;
  return result;
}

std::string identity_problem(const certificate_names& names, server_id id,
                             const std::string& address) {
  if (!names.is_for_servers)
    return "the certificate is that of a client, not of a member";
  if (!names.is_for_clients)
    return "the certificate is good for servers only, but members are also "
           "clients of each other. Expected clientAuth in its "
           "extendedKeyUsage, and digitalSignature in its keyUsage";
  auto is_named = names.members.empty()
                    ? is_at(names, host_of(address))
                    : std::ranges::count(names.members, id) > 0;
  if (is_named)
    return {};
  return fmt::format("the certificate is for {}, not for member {} at {}{}",
                     list_names(names), id.value, address,
                     hint_for(names, host_of(address)));
}

std::string host_name_problem(certificate_names names,
                              const std::string& address) {
  auto host = host_of(address);
  if (is_at(names, host))
    return {};
  names.members.clear();
  return fmt::format("the certificate is for {}, not for {}{}",
                     list_names(names), host, hint_for(names, host));
}

} // namespace caf::raft
