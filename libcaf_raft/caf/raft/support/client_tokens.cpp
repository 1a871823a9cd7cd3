#include "caf/raft/support/client_tokens.hpp"

#include <kj/encoding.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <span>
#include <stdexcept>
#include <utility>

namespace caf::raft::admin {

namespace {

constexpr std::array<std::string_view, 4> role_names{"none", "read", "write",
                                                     "admin"};

/// Makes tokens recognizable, for people and for programs that look for secrets
/// in public places.
constexpr std::string_view token_prefix = "kvnode_";

constexpr size_t random_bytes = 32;

/// The check is against accidents: whoever can write the file can add tokens.
constexpr size_t check_bytes = 4;

std::string hex(const unsigned char* data, size_t size) {
  std::string result;
  for (size_t i = 0; i < size; ++i)
    result += fmt::format("{:02x}", data[i]);
  return result;
}

/// Returns the check of a line.
/// @param text The words before it, with one space between them.
std::string check_of(std::string_view text) {
  return "check=" + hex(hash_of(text).data(), check_bytes);
}

failure invalid_line(std::string_view text) {
  return {errc::invalid_argument, std::string{text}};
}

using word_list = std::vector<std::string_view>;

word_list words_of(std::string_view line) {
  word_list result;
  constexpr std::string_view space = " \t\r\n";
  line = line.substr(0, line.find_last_not_of(space) + 1);
  while (!line.empty()) {
    line.remove_prefix(line.find_first_not_of(space));
    result.push_back(line.substr(0, line.find_first_of(" \t")));
    line.remove_prefix(result.back().size());
  }
  return result;
}

result_of<token_entry>
make_entry(std::string_view name, std::string_view role_name,
           std::string_view digits, std::string_view keys) {
  auto role = find_role(role_name);
  if (!role)
    return invalid_line("the role is not read, write or admin");
  auto hash = parse_hash(digits);
  if (!hash)
    return invalid_line("the hash does not have 64 hexadecimal digits");
  auto prefix = kj::decodeUriComponent(kj::arrayPtr(keys.data(), keys.size()));
  if (prefix.hadErrors)
    return invalid_line("a % is not followed by two hexadecimal digits");
  if (*role == token_role::admin && prefix.size() > 0)
    return invalid_line("a token for some keys cannot have the role admin");
  return token_entry{
    std::string{name}, *role, *hash, {prefix.cStr(), prefix.size()}};
}

/// Parses what `line_of` writes.
result_of<token_entry> parse_checked(const word_list& words) {
  auto text = fmt::format("{}", fmt::join(words.begin(), words.end() - 1, " "));
  if (words.size() < 4 || words.back() != check_of(text))
    return invalid_line("it is cut off or was changed. Expected NAME role=ROLE "
                        "[keys=PREFIX] sha256=HASH check=CHECK, as `kvnode "
                        "token` prints it");
  auto value_of = [&](std::string_view label) {
    for (auto x : std::span{words}.subspan(1))
      if (x.starts_with(label))
        return x.substr(label.size());
    return std::string_view{};
  };
  auto result = make_entry(words[0], value_of("role="), value_of("sha256="),
                           value_of("keys="));
  // A field that we do not know could restrict the token.
  if (result && words_of(line_of(*result)) != words)
    return invalid_line("it has unknown fields");
  return result;
}

/// Parses `NAME ROLE HASH [PREFIX]`, which older versions write.
result_of<token_entry> parse_unchecked(const word_list& words) {
  if (words.size() < 3 || words.size() > 4)
    return invalid_line("expected NAME ROLE HASH [PREFIX]");
  return make_entry(words[0], words[1], words[2],
                    words.size() == 4 ? words[3] : "");
}

bool is_unchecked(const word_list& words) {
  return words.size() > 1 && find_role(words[1]);
}

/// Says why a valid line may have lost its prefix, or the end of it, and what
/// helps. Without a check, such a line is still valid, and for more keys.
/// @param line Includes its end, if any.
/// @param words Those before the comment.
/// @returns An empty text if there is no doubt.
std::string_view doubt_about(std::string_view line, const word_list& words) {
  if (!is_unchecked(words) || find_role(words[1]) == token_role::admin)
    return {};
  auto sign = line.find('#');
  if (sign == line.npos)
    return line.ends_with('\n') ? ""
                                : "it has no line end, so its prefix may be "
                                  "cut off. Add one if the line is complete";
  auto follows_space = line[sign - 1] == ' ' || line[sign - 1] == '\t';
  auto comment = words_of(line.substr(sign));
  auto has_prefix = words.size() == 4;
  if (follows_space
      && (has_prefix || (comment[0] == "#" && comment.size() > 1)))
    return {};
  return "a # must stand between spaces, before a comment, or it may hide a "
         "prefix. In a prefix, write %23 for it";
}

/// Encodes everything that has a meaning in a line.
std::string encoded_prefix(std::string_view prefix) {
  std::string result;
  for (auto c : prefix) {
    auto is_plain = c > ' ' && c < '\x7f' && c != '%' && c != '#';
    result += is_plain ? std::string{c}
                       : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return result;
}

} // namespace

std::string_view to_string(token_role role) {
  return role_names[static_cast<size_t>(role)];
}

std::optional<token_role> find_role(std::string_view name) {
  // Nobody needs a token without a role.
  auto i = std::find(role_names.begin() + 1, role_names.end(), name);
  if (i == role_names.end())
    return std::nullopt;
  return static_cast<token_role>(i - role_names.begin());
}

token_hash hash_of(std::string_view token) {
  // Looking it up takes longer than a hash.
  static const EVP_MD* const sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  token_hash result{};
  unsigned size = 0;
  if (EVP_Digest(token.data(), token.size(), result.data(), &size, sha256,
                 nullptr)
      != 1)
    throw std::runtime_error("cannot compute a SHA-256");
  return result;
}

std::optional<token_hash> parse_hash(std::string_view text) {
  token_hash result{};
  if (text.size() != 2 * result.size())
    return std::nullopt;
  for (size_t i = 0; i < result.size(); ++i) {
    auto* digits = text.data() + 2 * i;
    auto [end, error] = std::from_chars(digits, digits + 2, result[i], 16);
    if (error != std::errc{} || end != digits + 2)
      return std::nullopt;
  }
  return result;
}

result_of<token_list> parse_tokens(std::string_view text,
                                   std::vector<std::string>* left_out) {
  token_list result;
  std::vector<token_hash> doubtful;
  for (size_t number = 1; !text.empty(); ++number) {
    auto line = text.substr(0, std::min(text.find('\n'), text.size()) + 1);
    text.remove_prefix(line.size());
    auto words = words_of(line.substr(0, line.find('#')));
    if (words.empty())
      continue;
    auto with_number = [number](std::string_view problem) {
      return fmt::format("line {}: {}", number, problem);
    };
    auto entry = is_unchecked(words) ? parse_unchecked(words)
                                     : parse_checked(words);
    if (!entry)
      return invalid_line(with_number(entry.error().text));
    if (auto doubt = doubt_about(line, words); !doubt.empty()) {
      if (left_out == nullptr)
        return invalid_line(with_number(doubt));
      left_out->push_back(fmt::format("{}. Until then, the token of {} is "
                                      "refused",
                                      with_number(doubt), entry->name));
      doubtful.push_back(entry->hash);
    }
    result.push_back(std::move(*entry));
  }
  // Another line with the same hash could give more rights.
  for (auto& hash : doubtful)
    std::erase_if(result, [&](auto& x) { return x.hash == hash; });
  return result;
}

std::string line_of(const token_entry& entry) {
  auto result = fmt::format("{} role={}", entry.name, to_string(entry.role));
  if (!entry.prefix.empty())
    result += " keys=" + encoded_prefix(entry.prefix);
  result += " sha256=" + hex(entry.hash.data(), entry.hash.size());
  return result + " " + check_of(result);
}

const token_entry* find_token(const token_list& all, std::string_view token) {
  auto wanted = hash_of(token);
  const token_entry* result = nullptr;
  for (auto& x : all)
    if (CRYPTO_memcmp(x.hash.data(), wanted.data(), wanted.size()) == 0)
      result = &x;
  return result;
}

std::string draw_token() {
  std::array<unsigned char, random_bytes> random{};
  if (RAND_bytes(random.data(), random.size()) != 1)
    throw std::runtime_error("the system has no random numbers");
  return std::string{token_prefix} + hex(random.data(), random.size());
}

bool begins_with_token(std::string_view text) {
  return text.starts_with(token_prefix);
}

// -- the file -----------------------------------------------------------------

token_file::token_file(token_list tokens)
  : tokens_(std::make_shared<const token_list>(std::move(tokens))) {
  // nop
}

result_of<std::shared_ptr<token_file>>
token_file::open(const std::string& name) {
  auto result = std::make_shared<token_file>(token_list{});
  result->name_ = name;
  // Before it is read, so that no later change is missed.
  result->file_ = watched_files{{name}};
  if (auto ok = result->read(&result->left_out_); !ok)
    return ok.error();
  return result;
}

std::shared_ptr<const token_list> token_file::current() const {
  std::lock_guard guard{mutex_};
  return tokens_;
}

result_of<done> token_file::read(std::vector<std::string>* left_out) {
  auto text = read_file(name_);
  if (!text)
    return text.error();
  auto tokens = parse_tokens(*text, left_out);
  if (!tokens)
    return failure{errc::invalid_argument,
                   fmt::format("{}, {}", name_, tokens.error().text)};
  if (tokens->empty() && (left_out == nullptr || left_out->empty()))
    return failure{errc::invalid_argument,
                   fmt::format("there are no tokens in {}", name_)};
  auto next = std::make_shared<const token_list>(std::move(*tokens));
  std::lock_guard guard{mutex_};
  tokens_.swap(next);
  return done{};
}

bool token_file::has(const token_entry& x) const {
  return std::ranges::count(*current(), x) > 0;
}

result_of<bool> token_file::refresh() {
  auto result = file_.refresh([this] { return read(nullptr); });
  is_outdated_ = file_.are_refused();
  return result;
}

} // namespace caf::raft::admin
