#include "kvctl/cli/common_options.hpp"

#include "kvnode/text.hpp"
#include "kvnode/units.hpp"

#include <algorithm>

namespace kvctl {

namespace {

constexpr uint16_t usual_port = 9121;

std::chrono::milliseconds parse_timeout(std::string_view text) {
  auto time = kvnode::parse_time(text);
  if (!time || time->count() == 0 || *time > one_day)
    refuse("--timeout", text,
           "a time with a unit, such as 500ms, 5s or 2m, up to a day");
  return *time;
}

/// Whether a format of --output is JSON.
bool is_json(std::string_view format) {
  // CLI11 keeps the sign of -o=json.
  if (format.starts_with('='))
    format.remove_prefix(1);
  if (format != "json" && format != "text" && format != "table"
      && format != "simple")
    refuse("--output", format, "json or text");
  return format == "json";
}

std::vector<endpoint> parse_endpoints(const char* name, std::string_view list) {
  std::vector<endpoint> result;
  while (true) {
    auto end = std::min(list.find(','), list.size());
    auto next = parse_endpoint(list.substr(0, end), usual_port);
    if (!next)
      refuse(name, list.substr(0, end),
             "HOST:PORT or https://HOST:PORT, where a member serves HTTP, with "
             "IPv6 addresses in brackets");
    result.push_back(std::move(*next));
    if (end == list.size())
      return result;
    list.remove_prefix(end + 1);
  }
}

} // namespace

std::vector<parameter> common_parameters() {
  return {
    option("--endpoints", "HOST:PORT,...",
           "HTTP addresses of members, tried in turn, with https:// if they "
           "want TLS; by default those in KVCTL_ENDPOINTS, or 127.0.0.1:9121"),
    option("--group", "ID|NAME",
           "The group of an application other than kvnode; by default "
           "KVCTL_GROUP, or the one with the lowest id at each endpoint"),
    option("--timeout", "TIME",
           "How long each request may take, with all its repetitions: 500ms, "
           "5s, 2m, or a number of milliseconds [10s]"),
    option("--token-file", "FILE",
           "The token to send, on the first line; by default KVCTL_TOKEN"),
    option("--tls-ca", "FILE",
           "The authority that issues the certificates of https:// members; "
           "by default KVCTL_TLS_CA, or those that the system trusts"),
    option("--tls-cert", "FILE",
           "The certificate to show, if kvnode wants one; by default "
           "KVCTL_TLS_CERT"),
    option("--tls-key", "FILE",
           "Its key, if that is in another file; by default KVCTL_TLS_KEY"),
    flag("--json", "Print JSON"),
    option("-o,--output", "FORMAT", "json or text [text]"),
    // The name that etcdctl has for it.
    {.name = "-w,--write-out", .type = "FORMAT", .same_as = "--output"},
  };
}

options options_in(const arguments& args, std::string_view usual_endpoints) {
  options result;
  if (args.has("--endpoints"))
    result.endpoints = parse_endpoints("--endpoints", args.text("--endpoints"));
  else if (!usual_endpoints.empty())
    result.endpoints = parse_endpoints("KVCTL_ENDPOINTS", usual_endpoints);
  else
    result.endpoints.push_back({"127.0.0.1", usual_port});
  auto timeout = args.text("--timeout");
  if (!timeout.empty())
    result.timeout = parse_timeout(timeout);
  result.is_timeout_given = !timeout.empty();
  result.timeout_lacks_unit = kvnode::parse_number(timeout).has_value();
  result.json = is_json(args.text("--output", "text")) || args.is_set("--json");
  result.tls = {args.text("--tls-ca"), args.text("--tls-cert"),
                args.text("--tls-key")};
  result.token_file = args.text("--token-file");
  return result;
}

std::string group_in(const arguments& args, const command& wanted,
                     std::string_view usual_group) {
  if (!args.has("--group"))
    return std::string{usual_group};
  if (!takes_group(wanted.subject))
    throw bad_argument{
      "--group is only for status, health, explain, member, leader and "
      "support. kvnode has no groups, and other applications have no keys"};
  return args.text("--group");
}

void check_encryption(const options& opts) {
  auto is_wanted = !opts.tls.authority.empty() || !opts.tls.certificate.empty()
                   || !opts.tls.key.empty();
  if (is_wanted && std::ranges::none_of(opts.endpoints, &endpoint::has_tls))
    throw bad_argument{"--endpoints: the --tls options need https://HOST:PORT"};
}

} // namespace kvctl
