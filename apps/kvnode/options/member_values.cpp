#include "kvnode/options/member_values.hpp"

#include "kvnode/text.hpp"
#include "kvnode/urls.hpp"

#include <caf/raft/admin/member_changes.hpp>
#include <caf/raft/http/access.hpp>
#include <caf/raft/http/tls_stream.hpp>
#include <caf/raft/node_address.hpp>
#include <caf/raft/support/tcp_socket.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

namespace kvnode {

namespace {

constexpr auto an_address = "HOST:PORT or http://HOST:PORT, IPv6 in brackets";

/// The limit of a name or URL, which the store keeps for each member.
constexpr size_t longest_record_text = 300;

std::string read_address(const std::string& text) {
  auto address = raft::parse_address(text);
  if (!address)
    throw invalid_option{address.error().text};
  return *address;
}

std::string read_member_address(const std::string& text) {
  auto address = read_address(text);
  if (has_port_0(address))
    throw invalid_option{fmt::format(
      "the port of {} is 0. Expected the port at which peers connect",
      address)};
  return address;
}

std::optional<std::string> parse_client_url(std::string_view text) {
  if (text.ends_with('/'))
    text.remove_suffix(1);
  // etcd's clients know no default port.
  auto port = parse_number(text.substr(text.rfind(':') + 1));
  auto result = normalized_origin(text);
  if (!result || port.value_or(0) == 0)
    return std::nullopt;
  if (auto end = fmt::format(":{}", *port); !result->ends_with(end))
    *result += end;
  return result;
}

std::string read_client_url(const std::string& text) {
  auto url = parse_client_url(text);
  if (!url || url->size() > longest_record_text
      || raft::is_wildcard(url->substr(url->find("//") + 2)))
    refuse_value(
      text,
      "a URL with a port that clients can reach, such as http://10.0.0.1:9121");
  return *url;
}

std::string read_origin(const std::string& text) {
  auto origin = text == "*" ? text : normalized_origin(text);
  if (!origin)
    refuse_value(text, "an origin such as https://app.example.com, or *");
  return *origin;
}

} // namespace

option_value addresses_to_listen_at(std::string& to) {
  auto take = [&to](const std::string& x) {
    auto all = raft::parse_listen_addresses(read_text(x, an_address));
    if (!all)
      throw invalid_option{all.error().text};
    to = fmt::format("{}", fmt::join(*all, ","));
  };
  return {"ADDR[,ADDR...]", take};
}

option_value member_addresses(std::vector<std::string>& to) {
  return list_of(to, "URL", an_address, read_member_address);
}

option_value id_of_cluster(raft::cluster_id& to) {
  auto take = [&to](const std::string& x) {
    constexpr auto expected = "16 hexadecimal digits, as shown by /status";
    auto text = read_text(x, expected);
    auto last = text.data() + text.size();
    auto [end, error] = std::from_chars(text.data(), last, to.value, 16);
    if (text.size() != 16 || error != std::errc{} || end != last || !to)
      refuse_value(text, expected);
  };
  return {"TEXT", take};
}

option_value member_name(std::string& to) {
  auto take = [&to](const std::string& x) {
    to = read_text(x, "a name");
    if (to.size() > longest_record_text || on_one_line(to) != to)
      throw invalid_option{fmt::format(
        "expected printable text of at most {} bytes", longest_record_text)};
  };
  return {"TEXT", take};
}

option_value urls_for_clients(std::vector<std::string>& to) {
  return list_of(to, "URL", "URLs such as http://10.0.0.1:9121",
                 read_client_url);
}

option_value web_origins(std::vector<std::string>& to) {
  return list_of(to, "ORIGIN", "origins such as https://app.example.com",
                 read_origin);
}

option_value urls_to_listen_at(std::vector<std::string>& to) {
  return list_of(to, "URL", "URLs such as http://0.0.0.0:9121",
                 [](const std::string& x) {
                   if (!parse_url(x))
                     refuse_value(x, "http://HOST:PORT or https://HOST:PORT");
                   return x;
                 });
}

option_value cipher_names(std::vector<std::string>& to) {
  return list_of(
    to, "NAME", "names of cipher suites", [](const std::string& x) {
      auto name = x.ends_with("POLY1305") ? x + "_SHA256" : x;
      if (!raft::admin::is_known_cipher(name))
        refuse_value(x, "a name such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");
      return name;
    });
}

} // namespace kvnode
