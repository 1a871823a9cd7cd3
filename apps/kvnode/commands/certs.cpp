#include "kvnode/commands/commands.hpp"
#include "kvnode/text.hpp"
#include <caf/raft/backup/new_file.hpp>

#include <caf/raft/node_address.hpp>
#include <caf/raft/support/certificate_authority.hpp>
#include <caf/raft/support/pem.hpp>
#include <caf/raft/support/tcp_socket.hpp>
#include <caf/raft/support/watched_files.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>

namespace kvnode {

namespace {

struct certs_options {
  std::string cluster = "127.0.0.1:9021";
  std::string directory = "certs";
  std::string names;
  uint64_t days = 365;
};

constexpr uint64_t max_days = 3650;

std::vector<std::string> split_list(std::string_view list) {
  std::vector<std::string> result;
  while (!list.empty()) {
    auto end = std::min(list.find(','), list.size());
    result.emplace_back(trimmed(list.substr(0, end)));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return result;
}

/// Returns the host of `HOST:PORT`, without the brackets of IPv6.
std::string host_in(const std::string& address) {
  auto host = address.substr(0, address.rfind(':'));
  if (host.ends_with('.'))
    host.pop_back();
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

/// Returns a value of `--name` as a certificate must have it.
std::string host_named(const std::string& name) {
  auto is_plain = !name.starts_with('[') && name.find(':') != name.npos;
  auto address = is_plain ? "[" + name + "]:1" : name + ":1";
  if (name.find('/') != name.npos
      || (address.starts_with('[') && raft::numeric_address(address).empty()))
    throw invalid_option{
      fmt::format("--name: '{}' is not valid. Expected a host name or an IP "
                  "address, without scheme and port",
                  name)};
  return host_in(address);
}

/// @param lasts From now on. A little earlier is valid, too, for machines whose
///              clocks are behind.
raft::certificate_period period_of(std::chrono::hours lasts) {
  raft::wall_time now{std::chrono::system_clock::now()};
  return {now - std::chrono::hours(1), now + lasts};
}

/// Creates a directory and those above it, durably. If that fails, so does the
/// first write in it, with the reason.
void make_directory(const std::string& name) {
  std::filesystem::path path;
  std::error_code code;
  for (auto& part : std::filesystem::path{name})
    if (std::filesystem::create_directory(path /= part, code))
      caf::raft::in_backup::flush_name(path);
}

/// A member that reads the file at the same time sees all of the old one or all of the
/// new one.
void replace_file(const std::string& name, const std::string& text,
                  mode_t mode) {
  caf::raft::in_backup::new_file file{name,
                                      {.mode = mode, .replaces_link = true}};
  file.write(text);
  file.commit();
}

void write_pair(const std::string& name, const raft::tls_texts& texts) {
  replace_file(name + ".key", texts.key, 0600);
  replace_file(name + ".crt", texts.certificate, 0644);
}

raft::tls_texts read_authority(const std::string& name) {
  auto certificate = raft::read_file(name + ".crt").value();
  auto secret = raft::read_file(name + ".key");
  if (!secret)
    throw std::runtime_error{fmt::format(
      "{}. Bring it back, or remove {}.crt to begin with another authority",
      secret.error().text, name)};
  auto chain = raft::certificates_in(certificate, "authority").value();
  auto key = raft::key_in(*secret).value();
  if (X509_check_private_key(chain.front().get(), key.get()) != 1) {
    ERR_clear_error();
    throw std::runtime_error{"the key is not that of the authority"};
  }
  if (X509_check_ca(chain.front().get()) == 0)
    throw std::runtime_error{name
                             + ".crt is not the certificate of an authority"};
  if (X509_cmp_current_time(X509_get0_notAfter(chain.front().get())) < 0)
    throw std::runtime_error{
      fmt::format("{0}.crt has expired. To begin with another authority, move "
                  "it and {0}.key away",
                  name)};
  if (X509_cmp_current_time(X509_get0_notBefore(chain.front().get())) > 0)
    throw std::runtime_error{
      fmt::format("{0}.crt is not valid yet. If the clock of this machine is "
                  "right, move it and {0}.key away",
                  name)};
  return {certificate, *secret};
}

/// Opens the authority in a directory, or makes one.
raft::tls_texts open_authority(const std::string& directory) {
  auto name = directory + "/ca";
  if (std::filesystem::exists(name + ".crt"))
    return read_authority(name);
  if (std::filesystem::exists(name + ".key"))
    throw std::runtime_error{
      fmt::format("{0}.crt is missing. Bring it back, or move {0}.key away to "
                  "begin with another authority",
                  name)};
  auto made = raft::make_authority(
    raft::key_algorithm::p256, period_of(std::chrono::hours(24 * max_days)));
  write_pair(name, made);
  return made;
}

raft::wall_time end_of(const raft::tls_texts& authority) {
  auto chain
    = raft::certificates_in(authority.certificate, "authority").value();
  return raft::time_of(X509_get0_notAfter(chain.front().get()));
}

void write_certificate(const raft::tls_texts& by,
                       const raft::certificate_request& wanted,
                       const std::string& name) {
  write_pair(name, raft::issue_certificate(by, wanted).value());
}

certs_options read_certs_options(const argument_list& args) {
  certs_options xs;
  option_rows rows{
    {"--cluster", text_of(xs.cluster, "LIST", "HOST:PORT, separated by commas"),
     "Addresses of the members, as for --cluster of the members"},
    {"--dir", directory_name(xs.directory),
     "Where to put the files. An authority that is there issues the "
     "certificates, and those that are there are replaced"},
    {"--name",
     text_of(xs.names, "HOST[,HOST...]",
             "host names or IP addresses, separated by commas"),
     "Further names by which clients know the members"},
    {"--days", number_between(xs.days, 1, max_days),
     "How long the certificates are valid"},
  };
  read_arguments({"kvnode certs",
                  "Make an authority, and certificates for the members of a "
                  "test cluster and a client",
                  rows},
                 args);
  return xs;
}

} // namespace

std::string make_certificates(const argument_list& args) {
  auto opts = read_certs_options(args);
  std::vector<std::string> members;
  for (auto& x : split_list(opts.cluster)) {
    auto address = raft::parse_address(x);
    if (!address)
      throw invalid_option{"--cluster: " + address.error().text};
    members.push_back(host_in(*address));
  }
  auto more = split_list(opts.names);
  std::ranges::transform(more, more.begin(), host_named);
  make_directory(opts.directory);
  auto authority = open_authority(opts.directory);
  auto period = period_of(std::chrono::hours(24 * opts.days));
  // So that clients on the same machine can connect, too.
  more.insert(more.end(), {"localhost", "127.0.0.1", "::1"});
  auto result = fmt::format("{0}/ca.crt: the authority, for --tls-ca and for "
                            "clients\n"
                            "{0}/ca.key: can issue certificates for anyone; "
                            "keep it elsewhere\n",
                            opts.directory);
  // A member that is not given the authority knows only the end of its certificate.
  if (auto end = end_of(authority); end < period.until) {
    // The warning comes in the last third of a lifetime, so a short one would end it.
    period = {
      std::min<raft::wall_time>(period.from, end - std::chrono::days(90)), end};
    result += fmt::format("The certificates end with the authority, in {} "
                          "days. Replace the authority before that\n",
                          (end - std::chrono::system_clock::now())
                            / std::chrono::days(1));
  }
  for (size_t i = 0; i < members.size(); ++i) {
    raft::certificate_request wanted;
    wanted.member = raft::server_id{i + 1};
    wanted.name = fmt::format("kvnode member {}", i + 1);
    wanted.hosts = more;
    if (std::find(more.begin(), more.end(), members[i]) == more.end())
      wanted.hosts.push_back(members[i]);
    wanted.period = period;
    auto name = fmt::format("{}/member-{}", opts.directory, i + 1);
    write_certificate(authority, wanted, name);
    result += fmt::format("{0}.crt, {0}.key: member {1} at {2}\n", name, i + 1,
                          members[i]);
  }
  auto client = opts.directory + "/client";
  write_certificate(authority,
                    raft::certificate_request{.name = "kvnode client",
                                              .period = period},
                    client);
  return result + fmt::format("{0}.crt, {0}.key: a client\n", client);
}

int run_certs(const argument_list& args) {
  fmt::print("{}", make_certificates(args));
  return EXIT_SUCCESS;
}

} // namespace kvnode
