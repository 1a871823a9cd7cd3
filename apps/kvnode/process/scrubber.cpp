#include "kvnode/process/scrubber.hpp"

#include "kvnode/process/rebuild.hpp"
#include "kvnode/process/rebuild_turn.hpp"
#include "kvnode/requests/damage_counts.hpp"

#include <caf/raft/actor.hpp>
#include <caf/raft/stopped_member.hpp>

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <utility>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

/// A search pauses after each MiB, so it reads 32 MiB/s at most.
constexpr size_t scrub_step = 1 << 20;
constexpr auto scrub_step_pause = 31ms;

constexpr auto scrub_poll_interval = 50ms;
constexpr auto scrub_snapshot_limit = 30min;

/// The role shortens the log after the snapshot is reported.
constexpr auto time_for_compaction = 500ms;

/// A member waits for its turn at least so long before it searches again.
constexpr auto least_wait_for_turn = 1min;

/// Fulfills a promise with the first message.
template <class Answer>
class answer_to_scrubber {
public:
  using handle = raft::receiver_of<Answer>;
  static constexpr const char* name = "kvnode.scrubber";

  answer_to_scrubber(caf::scheduled_actor* self,
                     std::shared_ptr<std::promise<Answer>> answer)
    : self_(self),
      answer_(std::move(answer)) {
    // nop
  }

  void on(const Answer& msg) {
    answer_->set_value(msg);
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<std::promise<Answer>> answer_;
};

int64_t time_of_last_repair(const std::string& directory) {
  int64_t result = 0;
  std::error_code ignored;
  struct stat info {};
  for (auto& x : std::filesystem::directory_iterator{directory, ignored})
    if (x.path().filename().string().starts_with("damaged-")
        && stat(x.path().c_str(), &info) == 0)
      result = std::max<int64_t>(result, info.st_mtime);
  return result;
}

} // namespace

scrubber::scrubber(raft::group_actor group, const raft::node_settings& node,
                   raft::timespan pause, log_output& lines)
  : group_(std::move(group)),
    directory_(node.data_dir),
    repairs_(node.repair),
    pause_(pause),
    lines_(lines) {
  damage_so_far().last_repair = time_of_last_repair(directory_);
  damage_so_far().is_used = true;
  thread_ = std::thread{[this] {
    while (pause_ > 0s && !stopped_.wait_for(pause_))
      scrub();
  }};
}

scrubber::~scrubber() {
  stop();
  thread_.join();
}

void scrubber::stop() {
  if (!std::exchange(is_stopped_, true))
    stopped_.report();
}

template <class Answer, class Message>
std::optional<Answer> scrubber::request(Message msg) {
  auto answer = std::make_shared<std::promise<Answer>>();
  auto result = answer->get_future();
  msg.reply_to = raft::spawn_at<answer_to_scrubber<Answer>>(
    group_.home_system(), raft::placement::io_thread, answer);
  raft::post_from_outside(group_, std::move(msg));
  while (result.wait_for(scrub_poll_interval) != std::future_status::ready)
    if (stopped_.wait_for(0s))
      return std::nullopt;
  return result.get();
}

void scrubber::scrub() {
  auto& counts = damage_so_far();
  auto damage = search();
  if (damage && !damage->empty()) {
    report_damage(*damage);
    if (!repairs_)
      return;
    take_snapshot();
    damage = search();
  }
  if (damage && !damage->empty())
    rebuild_in_turn(*damage);
  else if (damage && counts.is_damaged.exchange(false))
    say(raft::log_level::warning,
        "the damage is gone: the disk is intact again");
}

std::optional<std::string> scrubber::search() {
  size_t bytes = 0;
  auto found = raft::offline::find_damage(directory_, [&](size_t count) {
    bytes += count;
    auto steps = static_cast<int>(bytes / scrub_step);
    bytes %= scrub_step;
    return steps == 0 || !stopped_.wait_for(steps * scrub_step_pause);
  });
  // A bad sector ends the search. It raises the alert, but the files are not given
  // up for an error that may pass.
  if (!found)
    report_damage("cannot search the disk for damage: " + found.error().text);
  if (!found || stopped_.wait_for(0s))
    return std::nullopt;
  ++damage_so_far().scrubs;
  return *found;
}

void scrubber::take_snapshot() {
  request<raft::outcome>(raft::request_snapshot{
    .time_left = scrub_snapshot_limit, .replaces_log = true});
  stopped_.wait_for(time_for_compaction);
}

void scrubber::rebuild_in_turn(const std::string& damage) {
  say(raft::log_level::error,
      "a new snapshot has not replaced the damage. This member serves on, and "
      "gets its data anew as soon as the others are a majority without it. If "
      "they cannot be, take a backup now: this member may not start again");
  rebuild_turn turn;
  auto end = std::chrono::steady_clock::now()
             + std::max<raft::timespan>(pause_, least_wait_for_turn);
  while (!stopped_.wait_for(scrub_poll_interval)
         && std::chrono::steady_clock::now() < end) {
    auto now
      = request<raft::status_report>(raft::get_status{.connections = true});
    if (!now || !turn.has_come(now->value, std::chrono::system_clock::now()))
      continue;
    if (now->value.role == raft::role_name::leader)
      request<raft::outcome>(raft::transfer_leadership{
        .to = {}, .time_left = now->value.symptoms.election_timeout});
    if (!stopped_.wait_for(0s))
      rebuild_member(damage);
  }
}

void scrubber::report_damage(const std::string& text) {
  auto& counts = damage_so_far();
  if (!counts.is_damaged.exchange(true))
    ++counts.found;
  say(raft::log_level::error, text);
}

void scrubber::say(raft::log_level level, const std::string& text) {
  lines_.say({level, {}, text});
}

} // namespace kvnode
