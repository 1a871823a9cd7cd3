#include "kvnode/jobs/comparer.hpp"

#include "kvnode/jobs/comparison_schedule.hpp"
#include "kvnode/jobs/store_jobs.hpp"
#include "kvnode/store/comparison_rule.hpp"
#include "kvnode/store/diverged_reason.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

/// The pause between two looks at the table of comparisons.
constexpr auto comparer_pause = 100ms;
/// Lets other actors of the thread have their turn, as during a snapshot.
constexpr auto pause_while_hashing = 200us;

/// The leader waits this long for missing reports, and for a multiple of the time that
/// the last one has taken.
constexpr auto least_wait_for_reports = 5s;
constexpr int wait_for_slower_members = 4;
/// A member that has not answered the leader for longer counts as down.
constexpr auto most_silence_of_living = 2s;

constexpr auto time_to_hand_over = 1s;
/// Writes wait during a handover, also one that fails.
constexpr auto pause_between_handovers = 5s;
constexpr auto named_members_are_shown_for = 1h;

/// Has at most one request open. Each step follows from the table and the status alone,
/// so a step that has failed is taken again at the next look.
class state_comparer {
public:
  using handle = raft::receiver_of<raft::outcome, raft::status_report,
                                   raft::stopped, job_alarm>;
  static constexpr const char* name = "kvnode.comparer";

  state_comparer(caf::scheduled_actor* self, raft::group_actor group,
                 comparer_settings settings)
    : self_(self),
      group_(std::move(group)),
      cfg_(std::move(settings)),
      schedule_(cfg_.interval, raft::now(self)) {
    // This also keeps the actor alive as long as the group.
    group_->attach_functor(
      [to = me()] { raft::post_from_outside(to, raft::stopped{}); });
    ask_status();
  }

  void on(job_alarm) {
    look_at_table();
    if (seen_.is_hashing)
      send(raft::request_kind::local_query, hash_piece{});
    else if (seen_.is_open() || seen_.is_wrong || is_due()
             || seen_.loads != known_loads_ || is_in_doubt()
             || schedule_.do_states_differ())
      ask_status();
    else
      pause(comparer_pause);
  }

  void on(const raft::status_report& x) {
    if (!std::exchange(has_started_, true))
      log_end_at_start_ = x.value.last_index;
    // A leader may have replaced the last entries.
    log_end_at_start_ = std::min(log_end_at_start_, x.value.last_index);
    look_at_table();
    note_copies(x.value);
    if (auto& all = x.value.members.value)
      schedule_.note_members(*all);
    if (must_go(x.value.id))
      leave(x.value);
    else if (!stop_leading(x.value) && !take_part(x.value))
      pause(comparer_pause);
  }

  void on(const raft::outcome& x) {
    if (is_leaving_)
      return rebuild();
    auto goes_on = x.code == raft::errc::none && seen_.is_hashing;
    pause(goes_on ? raft::timespan{pause_while_hashing} : comparer_pause);
  }

  void on(raft::stopped) {
    self_->quit();
  }

private:
  void look_at_table() {
    auto now = raft::now(self_);
    auto before = std::exchange(seen_, cfg_.content->comparisons().progress());
    auto has_begun = seen_.entry && seen_.entry != before.entry;
    if (has_begun)
      schedule_.note_begin(now);
    if (has_begun || seen_.reports.size() > before.reports.size())
      last_report_ = now;
    if (seen_.verdict.entry != before.verdict.entry)
      note_verdict(before.verdict);
    std::erase_if(named_at_, [&](auto& x) {
      return now - x.second > named_members_are_shown_for;
    });
    // A comparison that is replayed may be older than the fault.
    if (has_started_ && seen_.entry > log_end_at_start_ && seen_.is_judged())
      cfg_.content->comparisons().set_in_doubt(false);
    auto is_wrong = seen_.is_wrong || is_in_doubt();
    if (news_.verdict.entry == seen_.verdict.entry && news_.is_wrong == is_wrong
        && news_.named_of_late.size() == named_at_.size())
      return;
    news_.verdict = seen_.verdict;
    news_.is_wrong = is_wrong;
    news_.named_of_late.clear();
    for (auto& [id, when] : named_at_)
      news_.named_of_late.insert(id);
    cfg_.content->comparisons().publish(news_);
    quiet_until_ = now + comparer_pause;
  }

  void note_copies(const raft::status& x) {
    if (std::exchange(received_, x.snapshot.received) != x.snapshot.received)
      set_is_copy(true);
  }

  void set_is_copy(bool value) {
    if (std::exchange(cfg_.is_copy, value) != value && cfg_.keep_is_copy)
      cfg_.keep_is_copy(value);
  }

  void note_verdict(const comparison_verdict& before) {
    auto& x = seen_.verdict;
    if (seen_.is_judged() && x.right_hash == seen_.own_hash)
      set_is_copy(false);
    schedule_.note_verdict(x, seen_.loads);
    // The process before this one has reported those that are replayed.
    if (x.entry < log_end_at_start_)
      return;
    auto named_before = diverged_in(before);
    for (auto id : diverged_in(x)) {
      named_at_[id] = raft::now(self_);
      if (!named_before.contains(id))
        ++news_.times_named[id];
    }
    auto level = raft::log_level::error;
    if (conclusion_of(x) == comparison_result::incomplete)
      level = raft::log_level::warning;
    else if (conclusion_of(x) == comparison_result::equal)
      level = before.entry && conclusion_of(before) != comparison_result::equal
                ? raft::log_level::info
                : raft::log_level::debug;
    cfg_.log.say(level, verdict_text(x));
  }

  comparison_schedule::facts store_facts() const {
    auto present = cfg_.content->present();
    return {.now = raft::now(self_),
            .has_history = present.has_history,
            .is_idle = seen_.entry && present.newest == seen_.revision,
            .is_in_doubt = is_in_doubt(),
            .loads = seen_.loads};
  }

  bool is_due() const {
    return schedule_.is_due(store_facts());
  }

  bool is_in_doubt() const {
    return cfg_.content->comparisons().is_in_doubt();
  }

  /// @returns Whether it has sent a command.
  bool ask_for_comparison(const raft::status& x) {
    if (!x.leader || !x.waiting_for.empty()
        || x.applied_index < log_end_at_start_)
      return false;
    auto facts = store_facts();
    facts.is_secretly_wrong = seen_.is_wrong
                              && !diverged_in(seen_.verdict).contains(x.id);
    return schedule_.asks(facts)
           && send(raft::request_kind::command, compare_states{});
  }

  /// @returns Whether it has sent a command.
  bool take_part(const raft::status& x) {
    if (!x.members.value || seen_.is_hashing)
      return false;
    auto own = seen_.reports.find(x.id);
    report_hash report{seen_.entry, x.id, x.incarnation, seen_.own_hash,
                       cfg_.is_copy};
    if (seen_.is_open()
        && (own == seen_.reports.end() || own->second != report))
      return send(raft::request_kind::command, report);
    if (!seen_.is_open() && ask_for_comparison(x))
      return true;
    if (x.role != raft::role_name::leader)
      return false;
    if (!seen_.is_open())
      return is_due() && send(raft::request_kind::command, compare_states{});
    auto facts = facts_from(x);
    auto begun = schedule_.begun();
    auto patience = least_wait_for_reports
                    + wait_for_slower_members * (last_report_ - begun);
    return (has_all_reports(facts) || raft::now(self_) - begun >= patience)
           && send(raft::request_kind::command, judge(facts));
  }

  comparison_facts facts_from(const raft::status& x) const {
    comparison_facts result{.entry = seen_.entry,
                            .reports = seen_.reports,
                            .members = *x.members.value,
                            .are_members_committed = x.members.index
                                                     <= x.commit_index,
                            .leader = x.id,
                            .alive = {x.id},
                            .rebuilt = seen_.verdict.rebuilt};
    for (auto& peer : x.peers)
      if (peer.last_ack <= most_silence_of_living)
        result.alive.insert(peer.id);
    return result;
  }

  bool must_go(raft::server_id id) const {
    return seen_.is_wrong && seen_.verdict.rebuilt == id
           && raft::now(self_) >= quiet_until_;
  }

  /// A member that waits for its rebuild must not lead: others may need a snapshot.
  /// @returns Whether it has asked for a handover.
  bool stop_leading(const raft::status& x) {
    auto is_about_to_go = seen_.is_wrong && seen_.verdict.rebuilt == x.id;
    if (!news_.is_wrong || is_about_to_go || x.role != raft::role_name::leader
        || !x.members.value || raft::now(self_) < next_handover_)
      return false;
    auto to = successor(x);
    if (!to)
      return false;
    next_handover_ = raft::now(self_) + pause_between_handovers;
    hand_over(to);
    return true;
  }

  /// Returns a living voter with the right hash, or with another hash than this member's
  /// if none is known to be right.
  raft::server_id successor(const raft::status& x) const {
    auto alive = facts_from(x).alive;
    auto right = seen_.verdict.right_hash;
    for (auto& [id, hash] : seen_.verdict.hashes)
      if ((right != 0 ? hash == right : hash != seen_.own_hash) && id != x.id
          && alive.contains(id)
          && std::ranges::count(x.members.value->voters, id) > 0)
        return id;
    return {};
  }

  /// A leader hands over first, which spares the clients an election timeout.
  void leave(const raft::status& x) {
    is_leaving_ = true;
    if (x.role != raft::role_name::leader)
      return rebuild();
    hand_over({});
  }

  void hand_over(raft::server_id to) {
    raft::post(self_, group_,
               raft::transfer_leadership{
                 .to = to, .time_left = time_to_hand_over, .reply_to = me()});
  }

  void rebuild() const {
    cfg_.rebuild("at entry " + to_string(seen_.verdict.entry)
                 + std::string{diverged_reason});
  }

  bool send(raft::request_kind kind, const store_request& request) {
    raft::post(self_, group_,
               raft::submit{.kind = kind,
                            .payload = encode_request(request),
                            .reply_to = me()});
    return true;
  }

  void ask_status() {
    known_loads_ = seen_.loads;
    raft::post(self_, group_, raft::get_status{.reply_to = me()});
  }

  void pause(raft::timespan length) {
    raft::wake_at(self_, raft::now(self_) + length, job_alarm{});
  }

  handle me() const {
    return caf::actor_cast<handle>(self_);
  }

  caf::scheduled_actor* self_;
  raft::group_actor group_;
  comparer_settings cfg_;
  comparison_progress seen_;
  comparison_news news_;
  std::map<raft::server_id, raft::time_point> named_at_;
  comparison_schedule schedule_;
  raft::time_point last_report_{};
  /// Until then, requests that wait for the verdict may not have seen it.
  raft::time_point quiet_until_{};
  raft::time_point next_handover_{};
  raft::index_t log_end_at_start_{};
  /// The loads of the table, and the received snapshots, as of the last status.
  uint64_t known_loads_ = 0;
  uint64_t received_ = 0;
  bool has_started_ = false;
  bool is_leaving_ = false;
};

} // namespace

void start_comparer(const raft::group_actor& group,
                    comparer_settings settings) {
  auto& sys = group.home_system();
  raft::spawn_at<state_comparer>(sys, raft::io_thread_if_any(sys), group,
                                 std::move(settings));
}

} // namespace kvnode
