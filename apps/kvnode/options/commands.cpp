#include "kvnode/options/commands.hpp"

#include "kvnode/options/option_values.hpp"
#include "kvnode/requests/tokens.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/net/certificate_authority.hpp>
#include <caf/raft/net/pem.hpp>
#include <caf/raft/net/plain_text.hpp>
#include <caf/raft/net/watched_files.hpp>
#include <caf/raft/node_address.hpp>

#include <CLI/CLI.hpp>

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

namespace kvnode {

namespace {

using text_result = raft::result_of<std::string>;

raft::failure refused(std::string text) {
  std::replace(text.begin(), text.end(), '\n', ' ');
  return {raft::errc::invalid_argument, std::string{trimmed(text)}};
}

// -- files --------------------------------------------------------------------

constexpr mode_t for_all_to_read = 0644;
constexpr mode_t for_owner_only = 0600;
/// For a service that runs as another user.
constexpr mode_t for_group_to_read = 0640;

/// Makes a file or the names in a directory durable. Pipes and terminals have
/// nothing to flush.
bool flush_descriptor(int fd) {
  return ::fsync(fd) == 0 || errno == EINVAL;
}

/// Makes the name of a file or directory durable.
raft::result_of<raft::done> flush_name(const std::string& name) {
  auto parent = std::filesystem::absolute(name).parent_path();
  auto fd = ::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  // One may be allowed to write to a directory, but not to open it.
  auto ok = fd < 0 ? errno == EACCES : flush_descriptor(fd);
  auto reason = std::generic_category().message(errno);
  if (fd >= 0)
    ::close(fd);
  if (!ok)
    return refused(fmt::format("cannot flush {}: {}", parent.string(), reason));
  return raft::done{};
}

/// Appends a text to a file, and makes both durable.
/// @param flags Further flags of `open`.
raft::result_of<raft::done> write_text(const std::string& name,
                                       std::string_view text, mode_t mode,
                                       int flags) {
  auto problem = [&] {
    return refused(fmt::format("cannot write {}: {}", name,
                               std::generic_category().message(errno)));
  };
  auto fd = ::open(name.c_str(),
                   O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | flags, mode);
  if (fd < 0)
    return problem();
  auto written = ::write(fd, text.data(), text.size());
  auto ok = written == static_cast<ssize_t>(text.size())
            && flush_descriptor(fd);
  // Closing can report an error of the file system, too.
  if (::close(fd) != 0 || !ok)
    return problem();
  return flush_name(name);
}

/// Replaces a file in one step: a member that reads it at the same time, or after
/// a power failure, sees all of the old one or all of the new one.
raft::result_of<raft::done> replace_file(const std::string& name,
                                         const std::string& text, mode_t mode) {
  auto next = name + ".new";
  if (auto ok = write_text(next, text, mode, O_TRUNC); !ok)
    return ok;
  if (std::rename(next.c_str(), name.c_str()) != 0)
    return refused(fmt::format("cannot replace {}: {}", name,
                               std::generic_category().message(errno)));
  return flush_name(name);
}

/// Creates a directory and those above it, durably. If that fails, so does the
/// first write in it, with the reason.
raft::result_of<raft::done> make_directory(const std::string& name) {
  std::filesystem::path path;
  std::error_code code;
  for (auto& part : std::filesystem::path{name})
    if (std::filesystem::create_directory(path /= part, code))
      if (auto ok = flush_name(path); !ok)
        return ok;
  return raft::done{};
}

// -- certs --------------------------------------------------------------------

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
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

/// @param lasts From now on. A little earlier is valid, too, for machines whose
///              clocks are behind.
raft::certificate_period period_of(std::chrono::hours lasts) {
  raft::wall_time now{std::chrono::system_clock::now()};
  return {now - std::chrono::hours(1), now + lasts};
}

raft::result_of<raft::tls_texts> authority_in(const raft::tls_texts& texts) {
  auto certificates = raft::certificates_in(texts.certificate, "authority");
  if (!certificates)
    return certificates.error();
  auto key = raft::key_in(texts.key);
  if (!key)
    return key.error();
  auto& own = certificates->front();
  if (X509_check_private_key(own.get(), key->get()) != 1) {
    ERR_clear_error();
    return refused("the key is not that of the authority");
  }
  return texts;
}

/// Opens the authority in a directory, or makes one.
raft::result_of<raft::tls_texts> open_authority(const std::string& directory) {
  auto certificate = directory + "/ca.crt";
  auto key = directory + "/ca.key";
  if (std::filesystem::exists(certificate)) {
    auto known = raft::read_file(certificate);
    if (!known)
      return known.error();
    auto secret = raft::read_file(key);
    if (!secret)
      return refused(secret.error().text + ". Bring it back, or remove "
                     + certificate + " to begin with another authority");
    return authority_in({*known, *secret});
  }
  auto made = raft::make_authority(
    raft::key_algorithm::p256, period_of(std::chrono::hours(24 * max_days)));
  if (auto ok = replace_file(key, made.key, for_owner_only); !ok)
    return ok.error();
  if (auto ok = replace_file(certificate, made.certificate, for_all_to_read);
      !ok)
    return ok.error();
  return made;
}

raft::result_of<raft::done>
write_certificate(const raft::tls_texts& by,
                  const raft::certificate_request& wanted,
                  const std::string& name) {
  auto made = raft::issue_certificate(by, wanted);
  if (!made)
    return made.error();
  if (auto ok = replace_file(name + ".key", made->key, for_owner_only); !ok)
    return ok;
  return replace_file(name + ".crt", made->certificate, for_all_to_read);
}

text_result make_certificates(const certs_options& opts) {
  std::vector<std::string> members;
  for (auto& x : split_list(opts.cluster)) {
    auto address = raft::parse_address(x);
    if (!address)
      return refused("--cluster: " + address.error().text);
    members.push_back(host_in(*address));
  }
  if (auto ok = make_directory(opts.directory); !ok)
    return ok.error();
  auto authority = open_authority(opts.directory);
  if (!authority)
    return authority.error();
  auto period = period_of(std::chrono::hours(24 * opts.days));
  // So that clients on the same machine can connect, too.
  auto more = split_list(opts.names);
  more.insert(more.end(), {"localhost", "127.0.0.1", "::1"});
  auto result = fmt::format("{0}/ca.crt: the authority, for --tls-ca and for "
                            "clients\n"
                            "{0}/ca.key: can issue certificates for anyone; "
                            "keep it elsewhere\n",
                            opts.directory);
  for (size_t i = 0; i < members.size(); ++i) {
    raft::certificate_request wanted;
    wanted.member = raft::server_id{i + 1};
    wanted.name = fmt::format("kvnode member {}", i + 1);
    wanted.hosts = more;
    if (std::find(more.begin(), more.end(), members[i]) == more.end())
      wanted.hosts.push_back(members[i]);
    wanted.period = period;
    auto name = fmt::format("{}/member-{}", opts.directory, i + 1);
    if (auto ok = write_certificate(*authority, wanted, name); !ok)
      return ok.error();
    result += fmt::format("{0}.crt, {0}.key: member {1} at {2}\n", name, i + 1,
                          members[i]);
  }
  auto client = opts.directory + "/client";
  if (auto ok = write_certificate(
        *authority,
        raft::certificate_request{.name = "kvnode client", .period = period},
        client);
      !ok)
    return ok.error();
  return result + fmt::format("{0}.crt, {0}.key: a client\n", client);
}

void describe_certs(CLI::App& app, certs_options& xs) {
  app
    .add_option("--cluster", xs.cluster,
                "Addresses of the members, as for --cluster of the members")
    ->type_name("LIST")
    ->transform(text_of("HOST:PORT, separated by commas"))
    ->capture_default_str();
  app
    .add_option("--dir", xs.directory,
                "Where to put the files. An authority that is there issues the "
                "certificates, and those that are there are replaced")
    ->type_name("DIR")
    ->transform(path_of("a directory"))
    ->capture_default_str();
  app
    .add_option("--name", xs.names,
                "Further names by which clients know the members")
    ->type_name("HOST[,HOST...]")
    ->transform(text_of("host names or IP addresses, separated by commas"));
  app.add_option("--days", xs.days, "How long the certificates are valid")
    ->type_name("N")
    ->transform(number_between(1, max_days))
    ->capture_default_str();
}

// -- token --------------------------------------------------------------------

struct token_options {
  std::string name;
  std::string role = "read";
  std::string prefix;
  std::string hash;
  std::string file;
};

/// Returns true if a file is UTF-16. A line of ASCII would make it unreadable.
bool is_utf16(const std::string& name) {
  std::ifstream from{name};
  std::istreambuf_iterator<char> first{from};
  std::istreambuf_iterator<char> last;
  return std::find(first, last, '\0') != last;
}

/// Appends a line to a file of tokens, which need not exist.
raft::result_of<raft::done> add_line(const std::string& file,
                                     std::string line) {
  if (is_utf16(file))
    return refused(file + " is UTF-16. Save it as UTF-8 before");
  if (auto text = raft::read_file(file)) {
    // Members would not take the new token. And with a line end, a line that is
    // cut off could become valid.
    if (auto known = parse_tokens(*text); !known)
      return refused(fmt::format("{}, {}", file, known.error().text));
    // Some editors save the last line without its end.
    if (!text->ends_with('\n'))
      line.insert(0, "\n");
  }
  return write_text(file, line, for_group_to_read, 0);
}

text_result make_token(const token_options& opts) {
  if (opts.name.empty() || opts.name.find_first_of(" \t\n#") != opts.name.npos
      || raft::plain_text(opts.name) != opts.name)
    return refused(
      fmt::format("'{}' is not a valid name. Expected one word", opts.name));
  auto token = opts.hash.empty() ? draw_token() : "";
  auto hash = opts.hash.empty() ? hash_of(token) : parse_hash(opts.hash);
  if (!hash)
    return refused("--hash: expected 64 hexadecimal digits");
  auto line = line_of({opts.name, *find_role(opts.role), *hash, opts.prefix})
              + "\n";
  if (auto parsed = parse_tokens(line); !parsed)
    return refused(parsed.error().text);
  auto output = token.empty() ? "" : token + "\n";
  if (opts.file.empty())
    return output + line;
  if (auto ok = add_line(opts.file, line); !ok)
    return ok.error();
  return output;
}

void describe_token(CLI::App& app, token_options& xs) {
  app.add_option("NAME", xs.name, "Whose token it is, in one word")
    ->required()
    ->type_name("");
  app.add_option("--role", xs.role, "read, write or admin")
    ->type_name("NAME")
    ->transform(one_of({{"read"}, {"write"}, {"admin"}}))
    ->capture_default_str();
  app
    .add_option("--prefix", xs.prefix,
                "Only for keys that begin with this, and for nothing else")
    ->type_name("KEYS")
    ->transform(text_of("the beginning of keys"));
  app
    .add_option("--hash", xs.hash,
                "Make only the line, for an existing token with this SHA-256")
    ->type_name("HEX")
    ->transform(text_of("64 hexadecimal digits"));
  app
    .add_option("--add", xs.file,
                "Append the line to this file, and print only the token")
    ->type_name("FILE")
    ->transform(path_of("the name of a file"));
}

/// Parses the arguments, then runs the command.
template <class Run>
text_result
parse_and_run(CLI::App& app, const std::vector<std::string>& args, Run run) {
  app.set_help_flag("-h,--help", "Print this help and exit");
  // CLI11 takes them in reverse order, without the name of the command.
  std::vector<std::string> reversed{args.rbegin(), std::prev(args.rend())};
  try {
    app.parse(reversed);
  } catch (const CLI::CallForHelp&) {
    return app.help();
  } catch (const CLI::Error& ex) {
    return refused(std::string{ex.what()} + " (see --help)");
  }
  return run();
}

} // namespace

bool is_command(std::string_view argument) {
  return argument == "certs" || argument == "token";
}

void protect_output(int fd, std::string_view text) {
  struct stat file {};
  if (begins_with_token(text) && ::fstat(fd, &file) == 0
      && S_ISREG(file.st_mode) && file.st_size == 0)
    ::fchmod(fd, file.st_mode & for_owner_only);
}

text_result run_command(const std::vector<std::string>& args) {
  if (args.front() == "certs") {
    CLI::App app{
      "Make an authority, and certificates for the members of a test "
      "cluster and a client",
      "kvnode certs"};
    certs_options opts;
    describe_certs(app, opts);
    return parse_and_run(app, args, [&] { return make_certificates(opts); });
  }
  CLI::App app{
    "Make a token for a client, and its line for the file of --tokens",
    "kvnode token"};
  token_options opts;
  describe_token(app, opts);
  return parse_and_run(app, args, [&] { return make_token(opts); });
}

} // namespace kvnode
