#include "kvctl/client/calls.hpp"
#include "kvctl/client/requests.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/system/input.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/output.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <fstream>
#include <optional>
#include <string>
#include <utility>

namespace kvctl {

namespace {

struct exported_key {
  std::string key;
  std::string value;
  bool has_lease = false;
};

/// Returns the field `name`, or the bytes in `name_base64`.
std::optional<std::string> text_in(const json& fields,
                                   const std::string& name) {
  if (auto x = fields.find(name); x != fields.end() && x->is_string())
    return x->get<std::string>();
  auto x = fields.find(name + "_base64");
  if (x == fields.end() || !x->is_string())
    return std::nullopt;
  return kvnode::base64_decoded(x->get<std::string>());
}

std::optional<exported_key> parse_exported(std::string_view line) {
  auto fields = json::parse(kvnode::for_json_parser(line), nullptr, false);
  auto key = text_in(fields, "key");
  auto value = text_in(fields, "value");
  // So `kvctl list --json` marks its items.
  if (value && text_in(fields, "encoding") == "base64")
    value = kvnode::base64_decoded(*value);
  // The items of `etcdctl get -w json` have base64 in `key` and `value`.
  if (!key || !value || key->empty() || fields.contains("mod_revision"))
    return std::nullopt;
  // Copying a field would recurse as deep as it is nested.
  auto lease = fields.find("lease");
  auto has_lease = lease != fields.end() && !lease->is_null() && *lease != 0
                   && *lease != "0";
  return exported_key{std::move(*key), std::move(*value), has_lease};
}

/// Writes one key at a time. It ends at the first failure, and can then be repeated.
class key_import {
public:
  key_import(bool overwrites, options opts, const environment& env)
    : overwrites_(overwrites),
      opts_(std::move(opts)),
      env_(env) {
    // nop
  }

  command_result run(std::istream& from) {
    std::string line;
    for (size_t number = 1; std::getline(from, line); ++number) {
      if (kvnode::trimmed(line).empty())
        continue;
      if (auto end = take(line); end.code != outcome::done)
        return {end.code, fmt::format("line {}: {}. Before it: {}", number,
                                      end.problem, summary())};
    }
    if (from.bad())
      return {outcome::invalid, "cannot read further. Before it: " + summary()};
    // The export before it in a pipe may have failed.
    if (written_ + existing_ + leased_ == 0)
      return {outcome::invalid, "the input has no keys"};
    json counts{
      {"written", written_}, {"existing", existing_}, {"leased", leased_}};
    env_.print(opts_.json ? json_line(counts) : summary() + "\n");
    return {};
  }

private:
  command_result take(std::string_view line) {
    auto found = parse_exported(line);
    if (!found)
      return {outcome::invalid, "expected a line of kvnode export, in UTF-8"};
    // Without its lease, the key of a lock would stay for ever.
    if (found->has_lease) {
      ++leased_;
      return {};
    }
    request put{.method = "PUT",
                .target = "/kv/" + percent_encoded(found->key),
                .body = std::move(found->value),
                .effect = effect_t::each,
                .check_with = "kvctl get"};
    if (!overwrites_)
      require_absence(put);
    auto done = call(put, opts_, env_, written_ + existing_ > 0);
    move_to_front(opts_.endpoints, done.endpoint);
    if (done.end.code == outcome::done)
      ++written_;
    else if (done.answer.status == 412)
      ++existing_;
    else
      return done.end;
    return {};
  }

  std::string summary() const {
    return fmt::format(
      "{} written, {} left as they are, {} with a lease left out", written_,
      existing_, leased_);
  }

  bool overwrites_;
  options opts_;
  const environment& env_;
  uint64_t written_ = 0;
  uint64_t existing_ = 0;
  uint64_t leased_ = 0;
};

command_result import_keys(const std::string& path, bool overwrites,
                           const options& opts, const environment& env) {
  if (auto end = check_input(path, env); end.code != outcome::done)
    return end;
  key_import job{overwrites, opts, env};
  if (path == "-")
    return job.run(*env.input);
  std::ifstream file{path};
  if (!file)
    return {outcome::invalid,
            fmt::format("cannot read {}: {}", path, last_error())};
  return job.run(file);
}

action prepare_import(const arguments& args) {
  return {std::bind_front(&import_keys, args.text("FILE", "-"),
                          args.is_set("--overwrite"))};
}

} // namespace

command_list import_commands() {
  return {{.name = "import",
           .help = "Put back the keys that kvnode export has printed",
           .parameters = {{.name = "FILE", .help = "Its output [stdin]"},
                          flag("--overwrite", "Also replace keys that exist")},
           .prepare = &prepare_import}};
}

} // namespace kvctl
