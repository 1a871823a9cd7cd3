#include "kvctl/client/calls.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/output.hpp"

#include <caf/raft/backup/new_file.hpp>
#include <caf/raft/backup/restore_steps.hpp>
#include <caf/raft/fields.hpp>

#include <fmt/format.h>

#include <sstream>
#include <stdexcept>

namespace kvctl {

namespace {

namespace in_backup = caf::raft::in_backup;

/// Prints the counts, and the groups that are left out. These make the command fail, so
/// that no script takes a part for all.
command_result
report_groups(json counts, const std::vector<in_backup::saved_group>& left_out,
              const options& opts, const environment& env) {
  std::string text;
  for (auto& [name, count] : counts.items())
    text += fmt::format("{}: {}\n", name, cell(count));
  std::vector<std::vector<std::string>> rows{{"LEFT OUT", "WHY"}};
  auto& list = counts["left_out"] = json::array();
  for (auto& x : left_out) {
    auto name = x.name.empty() ? std::to_string(x.id.value) : x.name;
    rows.push_back({name, x.problem});
    list.push_back({{"name", name}, {"problem", x.problem}});
  }
  env.print(opts.json ? json_line(counts)
                      : text + (left_out.empty() ? "" : table(rows)));
  if (left_out.empty())
    return {};
  return {outcome::refused,
          fmt::format("done, except for {} of the groups", left_out.size())};
}

command_result report_contents(const in_backup::contents& all,
                               const options& opts, const environment& env) {
  std::vector<in_backup::saved_group> left_out;
  uint64_t size = 0;
  for (auto& x : all) {
    size += x.state.size;
    if (!x.problem.empty())
      left_out.push_back(x);
  }
  return report_groups({{"groups", all.size() - left_out.size()},
                        {"bytes", size}},
                       left_out, opts, env);
}

command_result save_groups(const std::string& path, const options& opts,
                           const environment& env) try {
  in_backup::new_file file{path};
  in_backup::checker whole;
  std::string problem;
  request asked{.target = "/_api/catalog/backup"};
  // The node waits up to ten minutes for the snapshot of a group.
  asked.max_silence = std::chrono::minutes(11);
  asked.listen = [&](std::string_view piece) {
    try {
      whole.add(piece).value();
      file.write(piece);
    } catch (const std::runtime_error& ex) {
      problem = ex.what();
    }
    return problem.empty();
  };
  if (auto sent = call(asked, opts, env); sent.end.code != outcome::done)
    return sent.end;
  if (!problem.empty())
    return {outcome::not_done, problem};
  auto groups = whole.finish().value();
  auto kept = in_backup::commit_backup(file, groups);
  auto result = report_contents(groups, opts, env);
  if (!kept)
    return {outcome::refused, kept.error().text};
  return result;
} catch (const std::runtime_error& ex) {
  return {outcome::not_done, ex.what()};
}

command_result verify_groups(const std::string& path, const options& opts,
                             const environment& env) {
  auto file = in_backup::backup_reader::open(path);
  if (!file)
    return {outcome::refused, file.error().text};
  return report_contents(file->groups(), opts, env);
}

/// Sends the steps of a restore.
class restoring_node {
public:
  restoring_node(options opts, const environment& env)
    : opts_(std::move(opts)),
      env_(env) {
    // nop
  }

  in_backup::restore_target target(bool replace) {
    using namespace caf::raft;
    in_backup::restore_target result;
    result.begin = [this](const auto& x) -> result_of<done> {
      auto answer = post("begin-restore", as_text(to_fields(x)));
      return answer ? result_of<done>{done{}} : answer.error();
    };
    result.send = [this, replace](const std::string& x) -> result_of<bool> {
      auto answer = post(replace ? "restore?replace" : "restore", x);
      if (!answer)
        return answer.error();
      return answer->at("taken").get<bool>();
    };
    result.has_loaded = std::bind_front(&restoring_node::has_loaded, this);
    result.now = env_.now;
    result.wait_for_restored = result.wait_for_kept
      = opts_.is_timeout_given ? opts_.timeout : usual_limit_for_load;
    result.end = [this](const auto& x) -> result_of<std::string> {
      auto answer = post("resume", as_text(to_fields(x)));
      if (!answer)
        return answer.error();
      return answer->value("in_doubt", "");
    };
    return result;
  }

  /// Returns the exit code for the failure of a restore with these steps.
  outcome outcome_of(const caf::raft::failure& why) const {
    if (why.code == caf::raft::errc::machine_failed)
      return outcome::refused;
    if (why.code == caf::raft::errc::outcome_unknown)
      return outcome::unknown;
    return code_.value_or(outcome::invalid);
  }

private:
  call_result send(const std::string& route, std::string_view body) const {
    request asked{.method = "POST",
                  .target = "/_api/catalog/" + route,
                  .effect = effect_t::each,
                  .check_with = "kvctl groups",
                  .loads_state = true};
    asked.body = body;
    return call(asked, opts_, env_);
  }

  caf::raft::result_of<bool> has_loaded(const std::string& name) {
    using caf::raft::errc;
    using caf::raft::failure;
    auto sent = send("await-load?name=" + percent_encoded(name), {});
    if (sent.answer.status == 404) {
      if (!std::exchange(has_warned_, true))
        env_.warn("this node runs 0.3.0, which cannot tell whether the "
                  "restored groups work. Check them with kvctl catalog");
      return true;
    }
    if (sent.end.code != outcome::done)
      return failure{is_machine_failure(sent.answer) ? errc::machine_failed
                                                     : errc::outcome_unknown,
                     reason_of(sent.answer)};
    return json::parse(sent.answer.body).at("loaded").get<bool>();
  }

  caf::raft::result_of<json> post(const std::string& route,
                                  std::string_view body) {
    auto sent = send(route, body);
    // A node with 0.3.0 has no messages, and none of the steps for them.
    if (sent.answer.status == 404 && !route.starts_with("restore"))
      return json::object();
    if (sent.end.code != outcome::done) {
      code_ = code_.value_or(sent.end.code);
      return caf::raft::failure{caf::raft::errc::rejected, sent.end.problem};
    }
    // All parts of a group must reach one node.
    opts_.endpoints = {opts_.endpoints[sent.endpoint]};
    return json::parse(sent.answer.body);
  }

  options opts_;
  const environment& env_;
  /// The result of the first `post` that has failed.
  std::optional<outcome> code_;
  bool has_warned_ = false;
};

command_result restore_groups(const std::string& path,
                              const in_backup::restore_options& wanted,
                              const options& opts, const environment& env) {
  restoring_node node{opts, env};
  auto result = in_backup::restore_groups(path, wanted,
                                          node.target(wanted.replace));
  if (!result)
    return {node.outcome_of(result.error()), result.error().text};
  std::istringstream doubts{result->in_doubt};
  for (std::string line; std::getline(doubts, line);)
    env.warn(line);
  if (!wanted.only.empty() && !result->kept.empty())
    return {outcome::refused, "the group exists. Add --replace to replace it"};
  if (!result->kept.empty())
    env.warn(fmt::format(
      "groups that exist were not restored, such as {:?}. "
      "They may be newer than the backup. To replace all, add --replace. "
      "To replace only one, add its name and --replace",
      result->kept.front()));
  if (!result->restored.empty())
    env.warn(
      "each group has only one copy until its move has ended. Wait until kvctl "
      "catalog counts the restored groups and shows no move");
  json report{{"restored", result->restored.size()},
              {"kept", result->kept.size()}};
  if (opts.json)
    report["in_doubt"] = result->in_doubt;
  return report_groups(std::move(report), result->left_out, opts, env);
}

template <auto Run>
action with_file(const arguments& args) {
  return {std::bind_front(Run, args.text("FILE"))};
}

action prepare_restore_groups(const arguments& args) {
  in_backup::restore_options wanted{args.text("NAME"),
                                    args.is_set("--replace")};
  return {std::bind_front(&restore_groups, args.text("FILE"), wanted),
          effect_t::each};
}

} // namespace

command_list catalog_backup_commands() {
  parameter file{.name = "FILE", .help = "The backup", .is_required = true};
  return {
    {.name = "backup",
     .help = "Save all groups of an application, also one without a catalog",
     .parameters = {file},
     .prepare = &with_file<save_groups>},
    {.name = "verify",
     .help = "Say if such a backup is whole",
     .parameters = {file},
     .prepare = &with_file<verify_groups>},
    {.name = "restore",
     .help = "Add the groups of a backup to the catalog",
     .parameters = {file,
                    {.name = "NAME", .help = "Only this group [all]"},
                    flag("--replace", "Replace groups that exist, instead of "
                                      "keeping them")},
     .prepare = &prepare_restore_groups}};
}

} // namespace kvctl
