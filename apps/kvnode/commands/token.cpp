#include "kvnode/commands/commands.hpp"
#include "kvnode/commands/private_output.hpp"
#include <caf/raft/backup/new_file.hpp>

#include <caf/raft/http/tokens.hpp>
#include <caf/raft/support/plain_text.hpp>
#include <caf/raft/support/watched_files.hpp>

#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <tuple>

namespace kvnode {

namespace {

struct token_options {
  std::string name;
  token_role role = token_role::read;
  std::string prefix;
  std::string hash;
  std::string file;
};

/// @returns The error, or zero.
int write_and_flush(int fd, std::string_view text) {
  while (!text.empty()) {
    auto count = ::write(fd, text.data(), text.size());
    if (count < 0)
      return errno;
    text.remove_prefix(static_cast<size_t>(count));
  }
  // Pipes and terminals have nothing to flush.
  return ::fsync(fd) == 0 || errno == EINVAL ? 0 : errno;
}

void append_durably(const std::string& name, std::string_view text) {
  auto fail = [&](int code) {
    throw std::system_error{code, std::generic_category(),
                            "cannot write " + name};
  };
  // A service may run as another user.
  constexpr mode_t for_group_to_read = 0640;
  auto fd = ::open(name.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC,
                   for_group_to_read);
  if (fd < 0)
    fail(errno);
  auto size = ::lseek(fd, 0, SEEK_END);
  auto code = write_and_flush(fd, text);
  // A part of a line would make the whole file invalid.
  if (code != 0 && size >= 0)
    std::ignore = ::ftruncate(fd, size);
  // Closing can report an error of the file system, too.
  if (::close(fd) != 0 && code == 0)
    code = errno;
  if (code != 0)
    fail(code);
  caf::raft::in_backup::flush_name(name);
}

/// Appends a line to a file of tokens, which need not exist.
void add_line(const std::string& file, std::string line) {
  // Reading a pipe or a terminal would wait for input.
  if (!std::filesystem::is_regular_file(file))
    return append_durably(file, line);
  auto saved = raft::read_bytes(file);
  if (!saved)
    throw std::runtime_error{saved.error().text};
  // A line of ASCII would make it unreadable.
  if (saved->find('\0') != saved->npos)
    throw std::runtime_error{file + " is UTF-16. Save it as UTF-8 before"};
  if (auto text = raft::plain_text(*saved); !text.empty()) {
    // Members would not take the new token. And with a line end, a line that is
    // cut off could become valid.
    if (auto known = parse_tokens(text); !known)
      throw std::runtime_error{fmt::format("{}, {}", file, known.error().text)};
    // Some editors save the last line without its end.
    if (!text.ends_with('\n'))
      line.insert(0, "\n");
  }
  append_durably(file, line);
}

token_options read_token_options(const argument_list& args) {
  token_options xs;
  // Spaces belong to the prefix: without them it would cover more keys.
  auto take_prefix = [&](const std::string& x) {
    read_text(x, "the beginning of keys");
    xs.prefix = x;
  };
  option_rows rows{
    {"NAME", any_text(xs.name, ""), "Whose token it is, in one word"},
    {"--role",
     one_of(xs.role, {{token_role::read, {"read"}},
                      {token_role::write, {"write"}},
                      {token_role::admin, {"admin"}}}),
     "read, write or admin"},
    {"--prefix",
     {"KEYS", take_prefix},
     "Only for keys that begin with this, and for nothing else"},
    {"--hash", text_of(xs.hash, "HEX", "64 hexadecimal digits"),
     "Make only the line, for an existing token with this SHA-256"},
    {"--add", file_name(xs.file),
     "Append the line to this file, and print only the token"},
  };
  read_arguments(
    {"kvnode token",
     "Make a token for a client, and its line for the file of --tokens", rows},
    args);
  return xs;
}

} // namespace

std::string make_token(const argument_list& args) {
  auto opts = read_token_options(args);
  if (opts.name.empty() || opts.name.find_first_of(" \t\n#") != opts.name.npos
      || raft::plain_text(opts.name) != opts.name)
    throw std::runtime_error{
      fmt::format("'{}' is not a valid name. Expected one word", opts.name)};
  auto token = opts.hash.empty() ? draw_token() : "";
  auto hash = opts.hash.empty() ? hash_of(token) : parse_hash(opts.hash);
  if (!hash)
    throw std::runtime_error{"--hash: expected 64 hexadecimal digits"};
  auto line = line_of({opts.name, opts.role, *hash, opts.prefix}) + "\n";
  if (auto parsed = parse_tokens(line); !parsed)
    throw std::runtime_error{parsed.error().text};
  auto output = token.empty() ? "" : token + "\n";
  if (opts.file.empty())
    return output + line;
  add_line(opts.file, line);
  return output;
}

int run_token(const argument_list& args) {
  auto text = make_token(args);
  if (begins_with_token(text))
    make_output_private();
  fmt::print("{}", text);
  return EXIT_SUCCESS;
}

} // namespace kvnode
