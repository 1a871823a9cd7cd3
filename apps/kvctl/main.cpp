#include "kvctl/cli/parser.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/http/http_client.hpp"
#include "kvctl/system/descriptors.hpp"
#include "kvctl/system/input.hpp"
#include "kvctl/text/encoding.hpp"

#include "kvnode/first_process.hpp"
#include "kvnode/standard_streams.hpp"
#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <istream>
#include <string>
#include <string_view>
#include <thread>
#include <variant>
#include <vector>

namespace {

using namespace kvctl;

/// Prints one line to stderr, whatever the text contains.
void complain(std::string_view text) {
  write_all(STDERR_FILENO, fmt::format("kvctl: {}\n", escaped(text, "\\")));
}

bool print(std::string_view text) {
  if (write_all(STDOUT_FILENO, text))
    return true;
  // A reader such as `head` may leave when it has enough.
  if (errno != EPIPE)
    complain("cannot write to stdout: " + last_error());
  return false;
}

const char* variable(const char* name) {
  auto* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

/// From the options, or else from the variables.
auto tls_files_of(const options& opts) {
  auto files = opts.tls;
  if (files.authority.empty())
    files.authority = variable("KVCTL_TLS_CA");
  // A certificate and its key come from the same place.
  if (files.certificate.empty() && files.key.empty()) {
    files.certificate = variable("KVCTL_TLS_CERT");
    files.key = variable("KVCTL_TLS_KEY");
  }
  return files;
}

/// Reads the token and the certificates.
/// @returns What is wrong with them; empty if nothing is.
std::string open_credentials(const options& opts, credentials& to) {
  to.token = variable("KVCTL_TOKEN");
  if (!opts.token_file.empty()) {
    auto text = read_file(opts.token_file);
    if (!text)
      return fmt::format("cannot read {}: {}", opts.token_file, last_error());
    to.token = token_in(*text);
  }
  to.token = kvnode::trimmed(to.token);
  // It would end the header.
  if (to.token.find_first_of("\r\n") != to.token.npos)
    return "the token has more than one line";
  if (std::ranges::none_of(opts.endpoints, &endpoint::has_tls))
    return {};
  auto opened = open_tls(tls_files_of(opts));
  if (auto* problem = std::get_if<std::string>(&opened))
    return *problem;
  to.tls = std::get<tls_context>(opened);
  return {};
}

bool has_address(const std::string& host) {
  addrinfo* found = nullptr;
  auto code = getaddrinfo(host.c_str(), nullptr, nullptr, &found);
  if (code == 0)
    freeaddrinfo(found);
  return code != EAI_NONAME && code != EAI_NODATA;
}

environment make_environment(const credentials& me) {
  http_client client{me};
  environment result;
  result.send = [client](const endpoint& to, const request& asked,
                         const time_limits& limits) {
    return client.send(to, asked, limits);
  };
  result.send_to_all = [client](const std::vector<endpoint>& to,
                                const request& asked,
                                const time_limits& limits) {
    return client.send_to_all(to, asked, limits);
  };
  result.now = [] { return std::chrono::steady_clock::now(); };
  result.pause = [](std::chrono::milliseconds x) {
    std::this_thread::sleep_for(x);
  };
  result.print = &print;
  result.warn = &complain;
  result.on_terminal = isatty(STDOUT_FILENO) == 1;
  result.read_stdin = [] { return read_all(STDIN_FILENO); };
  result.has_address = &has_address;
  return result;
}

command_result run(const invocation& x) {
  credentials me;
  if (auto problem = open_credentials(x.opts, me); !problem.empty())
    return {outcome::invalid, problem};
  auto env = make_environment(me);
  descriptor_reader reader{STDIN_FILENO};
  std::istream input{&reader};
  env.input = &input;
  auto tls = tls_files_of(x.opts);
  env.has_drained_stdin = std::ranges::any_of(
    std::vector{x.opts.token_file, tls.authority, tls.certificate, tls.key},
    is_piped_stdin);
  std::unique_ptr<process_control> processes;
  env.take_signals = [&]() -> process_control& {
    processes = take_signals();
    return *processes;
  };
  return run_command(x.wanted, x.opts, env);
}

command_result run(const std::vector<std::string>& args) {
  auto parsed = parse_command_line(
    all_commands(), args, variable("KVCTL_ENDPOINTS"), variable("KVCTL_GROUP"));
  if (auto* wanted = std::get_if<text_wanted>(&parsed))
    return {print(wanted->text) ? outcome::done : outcome::not_done};
  if (auto* error = std::get_if<usage_error>(&parsed))
    return {outcome::invalid, error->text};
  return run(std::get<invocation>(parsed));
}

} // namespace

int main(int argc, char** argv) {
  kvnode::reserve_standard_streams();
  kvnode::let_signals_end_first_process();
  // The exit status must tell the outcome even if stdout is closed.
  std::signal(SIGPIPE, SIG_IGN);
  command_result end;
  try {
    end = run(std::vector<std::string>{argv + 1, argv + argc});
  } catch (const std::exception& ex) {
    end = {outcome::unknown, ex.what()};
  }
  if (!end.problem.empty())
    complain(end.problem);
  // Threads may still wait for silent endpoints, so OpenSSL must not clean up.
  std::_Exit(end.status.value_or(static_cast<int>(end.code)));
}
