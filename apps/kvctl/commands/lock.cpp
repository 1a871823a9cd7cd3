#include "kvctl/client/requests.hpp"
#include "kvctl/client/watcher.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/items.hpp"

#include "kvnode/text.hpp"
#include "kvnode/units.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <optional>
#include <system_error>
#include <utility>

namespace kvctl {

namespace {

using std::chrono::milliseconds;
using lock_time = std::chrono::steady_clock::time_point;

/// A lease is renewed this often within its time.
constexpr int renewals_per_ttl = 3;

/// The last of so many parts of a lease's time is for the command to end.
constexpr int parts_per_ttl = 5;

/// The pause after a renewal that has failed.
constexpr milliseconds renewal_pause{100};

/// The exit status of shells for a command that they cannot find, or not run.
constexpr int not_found_status = 127;
constexpr int not_started_status = 126;

struct lock_settings {
  std::string name;
  /// The command to run, with its arguments; empty: none.
  std::vector<std::string> program;
  /// The seconds of the lease.
  uint64_t ttl = 10;
  /// None: for ever.
  std::optional<milliseconds> max_wait{};
};

/// One contender for a lock. As in etcd, each has a key `NAME/LEASE`, the lease in
/// hexadecimal, and the oldest key has the lock. All its requests can be repeated.
class lock_contender {
public:
  lock_contender(const lock_settings& lock, const options& opts,
                 const environment& env)
    : lock_(lock),
      opts_(opts),
      env_(env),
      processes_(env.take_signals()),
      timeout_(opts.timeout),
      wait_until_(lock.max_wait ? env.now() + *lock.max_wait
                                : lock_time::max()) {
    // nop
  }

  command_result run() {
    if (!grant())
      return end_;
    // No request may take the time that a renewal needs.
    opts_.timeout = std::min(timeout_, ttl_ / renewals_per_ttl);
    auto holds = line_up() && await_turn() && confirm_lease();
    if (holds)
      hold();
    // Only the release tells whether the lease has lasted since its last renewal.
    if (release() == outcome::refused && holds && end_.code == outcome::done)
      end_ = {outcome::unknown,
              "the lock was lost before its release: the lease has ended"};
    return end_;
  }

private:
  milliseconds until(lock_time x) const {
    return std::chrono::ceil<milliseconds>(x - env_.now());
  }

  call_result ask(const request& asked) {
    auto result = call(asked, opts_, env_);
    if (result.end.code == outcome::done)
      move_to_front(opts_.endpoints, result.endpoint);
    else
      move_to_back(opts_.endpoints, result.endpoint);
    return result;
  }

  /// @returns False.
  bool fail(command_result why) {
    end_ = std::move(why);
    return false;
  }

  // -- the lease --------------------------------------------------------------

  /// @param asked When the request began; the store counts from a later time.
  void note_renewal(lock_time asked) {
    renew_at_ = asked + ttl_ / renewals_per_ttl;
    give_up_at_ = asked + ttl_ - ttl_ / parts_per_ttl;
  }

  bool grant() {
    auto granted = ask(grant_request(lock_.ttl));
    if (granted.end.code != outcome::done)
      return fail(granted.end);
    auto body = json::parse(granted.answer.body);
    lease_ = body.at("id").get<std::string>();
    ttl_ = std::chrono::seconds{body.at("ttl").get<int64_t>()};
    key_ = fmt::format("{}/{:x}", lock_.name,
                       kvnode::parse_number(lease_).value_or(0));
    // The request may have taken long, so the lease is of unknown age: it is
    // renewed before the lock is used.
    note_renewal(env_.now());
    return true;
  }

  /// Renews the lease if that is due.
  /// @returns False if it has ended, or may end soon.
  bool keep_lease() {
    auto begin = env_.now();
    if (begin < renew_at_)
      return true;
    if (begin >= give_up_at_)
      return fail({outcome::not_done,
                   "the lease was not renewed in time" + why_not_renewed_});
    auto usual = opts_.timeout;
    opts_.timeout = std::min(usual, until(give_up_at_));
    auto renewed = ask(renew_request(lease_));
    opts_.timeout = usual;
    if (renewed.end.code == outcome::refused)
      return fail({outcome::not_done, "the lease has ended"});
    auto& problem = renewed.end.problem;
    if (renewed.answer.kind == reply::kind_t::answered)
      last_refusal_ = problem;
    why_not_renewed_ = problem.empty() ? "" : ". The last attempt: " + problem;
    // The last attempt often has too little time to get the same refusal again.
    if (!last_refusal_.empty() && last_refusal_ != problem)
      why_not_renewed_ = ". An attempt was refused: " + last_refusal_;
    if (renewed.end.code == outcome::done)
      note_renewal(renewed_at_ = begin);
    else
      renew_at_ = std::min(env_.now() + renewal_pause, give_up_at_);
    return true;
  }

  outcome release() {
    opts_.timeout = std::min(timeout_, ttl_);
    auto revoked = ask(revoke_request(lease_));
    if (revoked.end.code > outcome::refused && end_.problem.empty())
      end_.problem = "the lock stays until its lease ends: "
                     + revoked.end.problem;
    return revoked.end.code;
  }

  // -- waiting ----------------------------------------------------------------

  bool go_on_waiting() {
    if (auto signal = processes_.wait({}).signal)
      return fail({.status = signal_status + signal});
    return keep_lease();
  }

  /// Renews the lease now, so that the holder begins with all of its time.
  bool confirm_lease() {
    auto begin = env_.now();
    renew_at_ = std::min(renew_at_, begin);
    while (go_on_waiting()) {
      if (renewed_at_ >= begin)
        return true;
      env_.pause(renewal_pause);
    }
    return false;
  }

  /// Runs a transaction, and repeats it as long as the lease lasts and we may wait.
  std::optional<json> transact(const json& body) {
    auto has_warned = false;
    while (go_on_waiting()) {
      auto done
        = ask({.method = "POST", .target = "/txn", .body = body.dump()});
      if (done.end.code == outcome::done)
        return json::parse(done.answer.body);
      if (done.end.code == outcome::invalid) {
        end_ = done.end;
        break;
      }
      if (env_.now() >= wait_until_) {
        end_ = {outcome::not_done, done.end.problem};
        break;
      }
      // The lease is gone, as the next renewal will say.
      if (done.end.code == outcome::refused)
        renew_at_ = env_.now();
      else if (!std::exchange(has_warned, true))
        env_.warn("trying again: " + done.end.problem);
      env_.pause(renewal_pause);
    }
    return std::nullopt;
  }

  json own_key(const json& fields = json::object()) const {
    json result{{"key_base64", kvnode::base64(key_)}};
    result.update(fields);
    return result;
  }

  static const json& items_of(const json& answer) {
    return answer.at("results").back().at("get").at("items");
  }

  /// Creates the key.
  bool line_up() {
    json put{{"put", own_key({{"value", ""}, {"lease", lease_}})}};
    json get{{"get", own_key()}};
    auto answer = transact({{"if", own_key({{"exists", false}})},
                            {"then", json::array({put, get})},
                            {"else", get}});
    if (answer)
      created_ = items_of(*answer).at(0).at("created").get<uint64_t>();
    return answer.has_value();
  }

  /// Waits until there is no older key. Each contender watches only the one
  /// before it, so a release wakes one of them.
  bool await_turn() {
    json before{{"prefix_base64", kvnode::base64(lock_.name + "/")},
                {"max_created", created_ - 1},
                {"sort", "created"},
                {"descending", true},
                {"limit", 1},
                {"values", false}};
    while (auto answer = transact({{"if", own_key({{"created", created_}})},
                                   {"then", {{"get", before}}}})) {
      if (!answer->at("succeeded").get<bool>())
        return fail({outcome::not_done, "the key of this lock was deleted"});
      if (items_of(*answer).empty())
        return true;
      auto& ahead = items_of(*answer).front();
      warn_if_ordinary(ahead);
      if (!await_change(key_of(ahead), answer->at("revision").get<uint64_t>()))
        break;
    }
    return false;
  }

  void warn_if_ordinary(const json& ahead) {
    auto key = key_of(ahead);
    if (!ahead.contains("lease") && std::exchange(named_key_, key) != key)
      env_.warn(fmt::format(
        "waiting until the key {} is deleted. It has no lease, but each key "
        "that begins with {}/ counts as a contender for this lock",
        key, lock_.name));
  }

  bool may_wait_for(const std::string& key) {
    return env_.now() < wait_until_
           || fail({outcome::not_done,
                    fmt::format("the lock was not free within --max-wait: {} "
                                "is ahead",
                                key)});
  }

  /// @returns False to stop waiting. After a failed watch, waiting goes on.
  bool await_change(const std::string& key, uint64_t after) {
    if (!may_wait_for(key))
      return false;
    watch_query wanted{.key = key, .from = after + 1, .keys_only = true};
    auto goes_on = true;
    // The watch may be at a member that hangs, so its silence proves nothing.
    auto on_time = [&, first = opts_.endpoints.front()] {
      goes_on = go_on_waiting();
      return goes_on && env_.now() < wait_until_
             && opts_.endpoints.front() == first;
    };
    auto end = follow(wanted, opts_, env_,
                      {.on_change = [](const json&) { return false; },
                       .on_time = on_time});
    if (end.code != outcome::done)
      env_.pause(renewal_pause);
    return goes_on;
  }

  // -- holding ----------------------------------------------------------------

  void hold() {
    auto has_command = !lock_.program.empty();
    if (!(has_command ? start_command() : print_key()))
      return;
    do {
      auto event = processes_.wait(until(renew_at_));
      if (event.status || (event.signal != 0 && !has_command)) {
        end_.status = event.status;
        return;
      }
    } while (keep_lease());
    end_ = {outcome::unknown,
            fmt::format("the lock is lost{}: {}",
                        has_command ? ", so the command was stopped" : "",
                        end_.problem)};
    if (has_command)
      stop_command();
  }

  bool print_key() {
    auto line = kvnode::is_utf8(key_) ? json{{"key", key_}} : own_key();
    line.update({{"revision", created_}, {"lease", lease_}});
    return env_.print(opts_.json ? json_line(line) : escaped(key_) + "\n")
           || fail({outcome::not_done});
  }

  bool start_command() {
    auto error = processes_.start(
      lock_.program, {"KVCTL_LOCK_KEY=" + key_, "KVCTL_LOCK_LEASE=" + lease_,
                      fmt::format("KVCTL_LOCK_REVISION={}", created_)});
    return error == 0
           || fail(
             {.code = outcome::invalid,
              .problem = fmt::format("cannot run {}: {}", lock_.program.front(),
                                     std::generic_category().message(error)),
              .status = error == ENOENT ? not_found_status
                                        : not_started_status});
  }

  /// If the lease could not be renewed, the command is gone before it ends.
  void stop_command() {
    auto kill_at = std::min(env_.now(), give_up_at_) + ttl_ / parts_per_ttl;
    processes_.send(SIGTERM);
    while (env_.now() < kill_at && !processes_.wait(until(kill_at)).status)
      continue;
    // Also for processes that the command has left behind.
    processes_.send(SIGKILL);
  }

  const lock_settings& lock_;
  options opts_;
  const environment& env_;
  process_control& processes_;
  /// As the user has set it.
  milliseconds timeout_;
  lock_time wait_until_;
  /// The last key without a lease that the user was told of.
  std::string named_key_;
  command_result end_;
  std::string lease_;
  milliseconds ttl_{};
  lock_time renewed_at_ = lock_time::min();
  lock_time renew_at_;
  /// The end of a sentence; empty after a renewal.
  std::string why_not_renewed_;
  /// Empty after a renewal.
  std::string last_refusal_;
  /// Without a renewal by then, the lock counts as lost.
  lock_time give_up_at_;
  std::string key_;
  uint64_t created_ = 0;
};

/// A bare number could be milliseconds, as for --timeout, or seconds, as for --ttl.
std::chrono::milliseconds parse_max_wait(std::string_view text) {
  auto time = kvnode::parse_time(text);
  if (!time || *time > 365 * one_day
      || kvnode::parse_number(text).value_or(0) > 0)
    refuse("--max-wait", text, "0, or a time with a unit, such as 30s or 5m");
  return *time;
}

action prepare_lock(const arguments& args) {
  lock_settings wanted{.name = args.text("NAME"), .program = args.program};
  if (args.has("--ttl"))
    wanted.ttl = ttl_in(args, "--ttl", /*up_to_a_day=*/true);
  if (args.has("--max-wait"))
    wanted.max_wait = parse_max_wait(args.text("--max-wait"));
  auto run = [wanted](const options& opts, const environment& env) {
    return lock_contender{wanted, opts, env}.run();
  };
  return {run, effect_t::each};
}

} // namespace

command_list lock_commands() {
  parameter program{.kind = parameter::kind_t::program,
                    .name = "COMMAND",
                    .help = "The command and its arguments, after all options; "
                            "without one, the lock is held until a signal",
                    .may_be_empty = true};
  return {
    {.name = "lock",
     .help = "Wait for a lock, and hold it while a command runs",
     .parameters
     = {argument("NAME", "The name of the lock", &check_key), program,
        option("--ttl", "TIME",
               "How long the lock stays if kvctl dies or is cut off [10s]"),
        option("--max-wait", "TIME",
               "Give up if others have the lock for this long: 30s, 5m; "
               "0: at once [no limit]")},
     .prepare = &prepare_lock}};
}

} // namespace kvctl
