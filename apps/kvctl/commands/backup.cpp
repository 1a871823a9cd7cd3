#include "kvctl/client/calls.hpp"
#include "kvctl/client/requests.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/output.hpp"

#include "backup_file/backup_file.hpp"
#include <caf/raft/backup/new_file.hpp>

#include <fmt/format.h>

#include <optional>
#include <stdexcept>

namespace kvctl {

namespace {

std::string backup_text(const backup_file::summary& x, bool as_json) {
  auto time = backup_file::time_text(x.time);
  auto cluster = fmt::format("{:016x}", x.cluster);
  if (as_json)
    return json_line({{"revision", x.revision},
                      {"time", time},
                      {"keys", x.keys},
                      {"cluster_id", cluster},
                      {"member", x.member},
                      {"index", x.index},
                      {"whole", true}});
  return table({{"REVISION", "TIME", "KEYS", "CLUSTER", "MEMBER", "WHOLE"},
                {std::to_string(x.revision), time, std::to_string(x.keys),
                 cluster, std::to_string(x.member), "yes"}});
}

/// One stream, and its way to the file or to stdout.
class backup_download {
public:
  /// @throws std::runtime_error if the file cannot be written.
  backup_download(const std::string& path, const options& opts,
                  const environment& env)
    : opts_(opts),
      env_(env) {
    if (path != "-")
      file_.emplace(path);
  }

  /// @returns Nothing if another endpoint may do better.
  std::optional<command_result> run(request asked) {
    asked.listen = [this](std::string_view bytes) { return take(bytes); };
    auto last = call(asked, opts_, env_);
    endpoint = last.endpoint;
    if (last.answer.status == 404) {
      problem = "this member runs a release without backups";
      return std::nullopt;
    }
    if (last.end.code != outcome::done)
      return last.end;
    if (!end_ && problem.empty())
      guarded([this] { finish(); });
    if (!end_ && has_printed_)
      end_ = {outcome::not_done, problem + ". Discard the output"};
    return end_;
  }

  /// Which endpoint has failed, and why.
  size_t endpoint = 0;
  std::string problem;

private:
  bool take(std::string_view bytes) {
    guarded([&] {
      reader_.write(bytes);
      has_printed_ = has_printed_ || (!file_ && !bytes.empty());
      if (file_)
        file_->write(bytes);
      else if (!env_.print(bytes))
        end_ = {outcome::not_done};
    });
    return !end_ && problem.empty();
  }

  void finish() {
    auto about = reader_.finish();
    if (file_) {
      file_->commit();
      env_.print(backup_text(about, opts_.json));
    }
    end_ = command_result{};
  }

  template <class F>
  void guarded(F step) {
    try {
      step();
    } catch (const backup_file::unreadable& ex) {
      problem = fmt::format("{}; the member's log may say why", ex.what());
    } catch (const std::runtime_error& ex) {
      end_ = {outcome::not_done, ex.what()};
    }
  }

  const options& opts_;
  const environment& env_;
  /// Empty for stdout.
  std::optional<caf::raft::in_backup::new_file> file_;
  backup_file::reader reader_{nullptr};
  bool has_printed_ = false;
  std::optional<command_result> end_;
};

/// The file is replaced only by a whole backup. If a stream breaks, the next endpoint
/// is asked, unless some of it was printed.
command_result save_backup(const request& asked, const std::string& path,
                           options opts, const environment& env) {
  if (path == "-" && env.on_terminal)
    return {outcome::invalid, "a backup is not text. Name a file, or redirect "
                              "stdout"};
  std::string reasons;
  for (auto left = opts.endpoints.size(); left > 0; --left) {
    std::optional<backup_download> attempt;
    try {
      attempt.emplace(path, opts, env);
    } catch (const std::runtime_error& ex) {
      return {outcome::invalid, ex.what()};
    }
    if (auto end = attempt->run(asked)) {
      if (!end->problem.empty())
        end->problem.insert(0, reasons);
      return *end;
    }
    reasons += fmt::format("{}: {}. ",
                           to_string(opts.endpoints[attempt->endpoint]),
                           attempt->problem);
    move_to_back(opts.endpoints, attempt->endpoint);
  }
  return {outcome::not_done, "not done: " + reasons + "Repeating it is safe"};
}

command_result verify_backup(const std::string& path, const options& opts,
                             const environment& env) {
  auto is_file = path != "-";
  try {
    auto about = backup_file::read(path, nullptr);
    return print_read(env, backup_text(about, opts.json));
  } catch (const backup_file::unreadable& ex) {
    if (opts.json)
      env.print(json_line({{"whole", false}, {"problem", ex.what()}}));
    return {outcome::refused,
            fmt::format("{}: {}", is_file ? path : "stdin", ex.what())};
  }
}

void check_backup_file(const arguments& args, const char* name) {
  if (args.text(name).empty())
    throw bad_argument{
      "FILE is missing. Expected backup FILE or backup verify FILE"};
}

action prepare_backup(const arguments& args) {
  request asked{.target = "/backup?file"};
  set_consistency(asked, consistency_in(args));
  return {std::bind_front(&save_backup, asked, args.text("FILE"))};
}

action prepare_verify(const arguments& args) {
  // This option of backup has no effect here, but must be valid.
  consistency_in(args);
  return {std::bind_front(&verify_backup, args.text("FILE"))};
}

} // namespace

command_list backup_commands() {
  command verify{.name = "verify",
                 .help = "Say if a backup is whole, and what it has",
                 .parameters = {argument("FILE", "The backup; -: stdin",
                                         &check_backup_file)},
                 .prepare = &prepare_verify};
  return {
    {.name = "backup",
     .help = "Save the whole store as one checked file",
     .parameters = {optional_argument("FILE", "The file to write; -: stdout",
                                      &check_backup_file),
                    option("--consistency", "NAME",
                           "As for get; local works at a member without "
                           "a majority [linearizable]")},
     .prepare = &prepare_backup,
     .subcommands = {verify}}};
}

} // namespace kvctl
