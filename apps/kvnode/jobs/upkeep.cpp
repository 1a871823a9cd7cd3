#include "kvnode/jobs/upkeep.hpp"

#include "kvnode/jobs/rebuild_turn.hpp"
#include "kvnode/jobs/store_jobs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

// The pauses between two pieces. A scrub so reads 32 MiB/s at most.
constexpr auto upkeep_pause_when_idle = 500ms;
constexpr auto upkeep_pause_with_damage = 200ms;
constexpr auto upkeep_pause_when_busy = 31ms;
constexpr auto upkeep_pause_with_garbage = 1ms;

/// Under load, the library's own checkpoints free the space sooner than this.
constexpr auto pause_between_checkpoints = 5s;
constexpr uint64_t least_gain_of_checkpoint = 8 << 20;
constexpr auto checkpoint_limit = 30min;

/// Commands wait for a checkpoint that frees space, until so many have failed in a row. The space
/// of a snapshot that was given up may take a moment to come back.
constexpr int attempts_for_space = 4;
constexpr auto pause_between_attempts = 500ms;

/// The first request may join a checkpoint that began before the cleaner was done.
constexpr int checkpoints_to_drop_files = 2;

/// The pause between two questions for the same values doubles each time.
constexpr raft::timespan first_pause_between_questions = 2s;
constexpr raft::timespan longest_pause_between_questions = 10min;

/// Has either one piece open, or one timer. A checkpoint may be open beside them.
class value_upkeep {
public:
  using handle = raft::receiver_of<raft::outcome, raft::status_report,
                                   raft::stopped, job_alarm>;
  static constexpr const char* name = "kvnode.upkeep";

  value_upkeep(caf::scheduled_actor* self, raft::group_actor group,
               upkeep_settings settings)
    : self_(self),
      group_(std::move(group)),
      cfg_(std::move(settings)) {
    // This also keeps the actor alive as long as the group.
    group_->attach_functor(
      [to = me()] { raft::post_from_outside(to, raft::stopped{}); });
    pause(upkeep_pause_when_idle);
  }

  void on(job_alarm) {
    auto state = cfg_.content->shared_state();
    check_cut_files(state->damage);
    check_removed_files(*state->values);
    free_space(state->damage);
    report_trouble(*state->values);
    report_removed_files();
    mend(state->damage, state->values->cannot_heal());
    has_damage_ = state->damage.size() > 0 || !cannot_mend_.empty();
    piece_follows_checkpoint_ = !awaits_checkpoint_;
    raft::post(self_, group_,
               raft::submit{.id = id_of_piece,
                            .kind = raft::request_kind::local_query,
                            .payload = encode_request(upkeep_piece{}),
                            .reply_to = me()});
  }

  void on(const raft::outcome& x) {
    if (x.id == id_of_checkpoint)
      return checkpoint_ended(x);
    if (x.code == raft::errc::too_large)
      cfg_.log.error(
        "cannot give another member a value that is damaged there, since it is "
        "too large. Raise --max-value at all members");
    if (x.id != id_of_piece)
      return;
    // A member serves no query before it has caught up.
    if (x.code != raft::errc::none)
      cfg_.content->shared_state()->values->look_after_files();
    // The store has heard of a checkpoint before it serves a later query.
    store_knows_checkpoint_ = piece_follows_checkpoint_;
    for (auto& [name_of_value, value] : upkeep_.take_copies())
      send({name_of_value.key, name_of_value.revision, value});
    if (x.code == raft::errc::none && upkeep_.has_garbage())
      pause(upkeep_pause_with_garbage);
    else if (folder_.awaits_checkpoint()
             || (x.code == raft::errc::none
                 && (upkeep_.is_busy() || is_shrinking())))
      pause(upkeep_pause_when_busy);
    else
      pause(has_damage_ ? upkeep_pause_with_damage : upkeep_pause_when_idle);
  }

  void on(const raft::status_report& x) {
    if (!cannot_mend_.empty()
        && turn_.has_come(x.value, std::chrono::system_clock::now()))
      std::exchange(cfg_.rebuild, [](auto&) {})(cannot_mend_);
  }

  void on(raft::stopped) {
    self_->quit();
  }

private:
  static constexpr raft::request_id id_of_piece{1};
  static constexpr raft::request_id id_of_checkpoint{2};

  // -- space ------------------------------------------------------------------

  bool is_shrinking() const {
    return !upkeep_.shrinks.is_done(upkeep_.cleaned_order());
  }

  void free_space(const damage_table& damage) {
    if (awaits_checkpoint_ || !store_knows_checkpoint_)
      return;
    if (is_shrinking())
      return go_on_shrinking();
    // A checkpoint has about the size of what the store has in memory.
    auto cost = cfg_.content->usage().memory_bytes
                + cfg_.content->present().history_memory;
    auto is_worth_it
      = folder_.obsolete_bytes()
        >= (folder_.is_tight() ? 1 : std::max(least_gain_of_checkpoint, cost));
    auto is_urgent = folder_.awaits_checkpoint()
                     || (folder_.has_replaced_files() && failures_ == 0);
    raft::timespan least_pause = !is_urgent      ? pause_between_checkpoints
                                 : failures_ > 0 ? pause_between_attempts
                                                 : upkeep_pause_when_busy;
    // A cleaner that has failed to replace a file tries again after each checkpoint. But the log
    // may have the last copies of values that were cut off.
    auto retries = folder_.lacks_files() && scrub_for_cuts_ == 0;
    note_checks(damage);
    auto follows_scrub = owed_checkpoints_ > 0
                         && damage.extent() == damage_extent::none
                         && scrub_for_cuts_ == 0;
    if (has_version_4() && raft::now(self_) >= last_checkpoint_ + least_pause
        && (is_worth_it || is_urgent || retries || follows_scrub))
      ask_for_checkpoint();
  }

  /// Scrubs and repairs see the cleaner's copies, but a start opens the files of the checkpoint.
  /// These may also have the last good copy of a value, so they go only after a scrub that has
  /// begun after the last repair.
  void note_checks(const damage_table& damage) {
    auto has_obsolete = folder_.is_sweeping() || folder_.obsolete_bytes() > 0;
    if (auto count = damage.repaired();
        std::exchange(repaired_, count) != count) {
      owed_checkpoints_ = 0;
      outdated_scrub_ = upkeep_.scrubs.given;
      wants_scrub_ = wants_scrub_ || folder_.obsolete_bytes() > 0;
    }
    uint64_t scrub = upkeep_.scrubs.done;
    auto has_scrubbed = scrub > outdated_scrub_;
    outdated_scrub_ = std::max(outdated_scrub_, scrub);
    if (has_scrubbed)
      owed_checkpoints_ = checkpoints_to_drop_files;
    if (!has_obsolete)
      owed_checkpoints_ = 0;
  }

  void go_on_shrinking() {
    if (shrink_checkpoints_ == 0) {
      shrink_order_ = upkeep_.cleaned_order();
      shrink_problem_ = upkeep_.cleaning_problem();
    }
    // Before version 4 there are no checkpoints, and so none that keeps a file.
    if (shrink_checkpoints_ < checkpoints_to_drop_files && has_version_4()) {
      ++shrink_checkpoints_;
      ask_for_checkpoint();
    } else if (!folder_.is_sweeping()) {
      shrink_checkpoints_ = 0;
      upkeep_.end_shrink(shrink_order_, shrink_problem_);
    }
  }

  void ask_for_checkpoint() {
    awaits_checkpoint_ = true;
    raft::post(self_, group_,
               raft::request_snapshot{.id = id_of_checkpoint,
                                      .time_left = checkpoint_limit,
                                      .reply_to = me()});
  }

  void checkpoint_ended(const raft::outcome& x) {
    awaits_checkpoint_ = piece_follows_checkpoint_ = store_knows_checkpoint_
      = false;
    last_checkpoint_ = raft::now(self_);
    failures_ = x.code == raft::errc::none
                  ? 0
                  : std::min(failures_ + 1, attempts_for_space);
    if (x.code == raft::errc::none)
      owed_checkpoints_ = std::max(owed_checkpoints_ - 1, 0);
    else
      shrink_problem_ = x.text.empty() ? std::string{to_string(x.code)}
                                       : x.text;
    if (failures_ < attempts_for_space)
      return;
    folder_.give_up_checkpoint();
    // The cleaner may wait for a checkpoint.
    if (shrink_checkpoints_ == 0)
      upkeep_.end_shrink(upkeep_.shrinks.given, shrink_problem_);
  }

  void report_trouble(const value_store& values) {
    auto why = values.trouble();
    auto text = !why.writing.empty()
                  ? "new values wait in memory: " + why.writing
                : !why.cleaning.empty()
                  ? "cannot free the space of old values: " + why.cleaning
                  : "";
    // Each attempt clears the trouble for a moment, and may name another file.
    if (!text.empty() && raft::now(self_) >= next_complaint_) {
      cfg_.log.error(text);
      next_complaint_ = raft::now(self_) + 1min;
    }
  }

  /// A scrub finds the values that were cut off, which are then repaired as all damage is.
  void check_cut_files(const damage_table& damage) {
    if (auto count = folder_.disk().cut_files(); count > cut_files_) {
      folder_.check_names();
      // The next checkpoint would drop the entries that have these values. If the member is
      // stopping, the call returns, and checkpoints stay postponed.
      if (scrub_for_cuts_ == 0 && !folder_.lacks_listed_files())
        return cfg_.start_again(
          "a file of values was shortened, and the log still has these values");
      cut_files_ = count;
      folder_.note_handled(count);
      scrub_for_cuts_ = upkeep_.scrubs.give();
    }
    if (upkeep_.scrubs.is_done(scrub_for_cuts_) && damage.size() == 0
        && !damage.has_overflowed()) {
      folder_.note_checked(cut_files_);
      scrub_for_cuts_ = 0;
    }
  }

  /// The cleaner may need the space that the postponed checkpoint would free. A restart would
  /// be worse: this process may have the last good copy of other data.
  void check_removed_files(const value_store& values) {
    if (folder_.awaits_copy()
        && (folder_.lacks_space() || !values.trouble().cleaning.empty()))
      folder_.give_up_copy();
  }

  void report_removed_files() {
    auto lacks_files = folder_.lacks_files();
    if (std::exchange(lacks_files_, lacks_files) == lacks_files)
      return;
    if (lacks_files)
      cfg_.log.error("a file of values was removed or shortened. Do not stop "
                     "this member until it has written the values again");
    else
      cfg_.log.warning("this member has all of its files of values again");
  }

  // -- damage -----------------------------------------------------------------

  void mend(const damage_table& damage, bool cannot_heal) {
    auto all = damage.all();
    auto news = report_damage(damage, all);
    look_for_more_damage(!news.empty()
                         || (all.empty() && damage.has_overflowed()));
    auto before = std::exchange(cannot_mend_, {});
    if (damage.has_overflowed())
      cannot_mend_ = fmt::format("more than {} values are damaged",
                                 damage_table::most_listed);
    else if (all.empty())
      return;
    else if (damage.blocks_log)
      cannot_mend_ = "the next command depends on a damaged value";
    else if (cannot_heal)
      cannot_mend_ = "the disk cannot overwrite a damaged value";
    else if (!has_version_4())
      cannot_mend_ = describe_damage(all.front())
                     + ", and members of 0.3.0 cannot give single values";
    if (before.empty() && !cannot_mend_.empty())
      cfg_.log.error(cannot_mend_
                     + ". This member needs all data anew, from a majority of "
                       "other members or from a backup");
    if (cfg_.repairs && !cannot_mend_.empty())
      raft::post(self_, group_,
                 raft::get_status{.reply_to = me(), .connections = true});
    if (cfg_.repairs && has_version_4())
      ask_for(all, news);
  }

  /// Damage seldom hits one value alone, and each would make a snapshot or a backup fail again.
  void look_for_more_damage(bool has_found_some) {
    wants_scrub_ = wants_scrub_ || has_found_some;
    if (upkeep_.scrubs.is_done(upkeep_.scrubs.given)
        && std::exchange(wants_scrub_, false))
      upkeep_.scrubs.give();
  }

  /// @returns The values that it has not named before.
  std::vector<value_name> report_damage(const damage_table& damage,
                                        const std::vector<value_name>& all) {
    std::vector<value_name> news;
    for (auto& x : all)
      if (!known_.contains(x)) {
        news.push_back(x);
        cfg_.log.error(fmt::format("the value of key '{}' at revision {} is "
                                   "damaged on this member's disk",
                                   cfg_.show_key ? cfg_.show_key(x.key) : x.key,
                                   x.revision.value));
      }
    if (all.empty() && !known_.empty() && !damage.has_overflowed())
      cfg_.log.warning(
        "the damaged values are repaired, or no longer part of the store");
    known_ = {all.begin(), all.end()};
    return news;
  }

  void ask_for(const std::vector<value_name>& all,
               const std::vector<value_name>& news) {
    auto now = raft::now(self_);
    if (news.empty() && (all.empty() || now < next_question_))
      return;
    between_questions_ = news.empty()
                           ? std::min(2 * between_questions_,
                                      longest_pause_between_questions)
                           : first_pause_between_questions;
    next_question_ = now + between_questions_;
    for (auto& x : news.empty() ? all : news)
      send({x.key, x.revision});
  }

  /// If it is lost, the question is repeated.
  void send(const value_repair& x) {
    raft::post(self_, group_,
               raft::submit{.id = ++last_repair_,
                            .kind = raft::request_kind::command,
                            .payload = encode_request(x),
                            .reply_to = me()});
  }

  bool has_version_4() const {
    return cfg_.content->present().expects_values_on_disk;
  }

  void pause(raft::timespan length) {
    raft::wake_at(self_, raft::now(self_) + length, job_alarm{});
  }

  handle me() const {
    return caf::actor_cast<handle>(self_);
  }

  caf::scheduled_actor* self_;
  raft::group_actor group_;
  upkeep_settings cfg_;
  upkeep_table& upkeep_ = cfg_.content->upkeep();
  value_folder& folder_ = *cfg_.content->folder();

  bool awaits_checkpoint_ = false;
  bool piece_follows_checkpoint_ = true;
  bool store_knows_checkpoint_ = true;
  raft::time_point last_checkpoint_ = raft::time_point::min();
  /// How many checkpoints have failed in a row.
  int failures_ = 0;
  /// The last scrub that `note_checks` has seen end, or that was ordered before a repair.
  uint64_t outdated_scrub_ = 0;
  uint64_t repaired_ = 0;
  /// How many checkpoints may still be needed to drop the files that a scrub has skipped.
  int owed_checkpoints_ = 0;
  bool lacks_files_ = false;
  uint64_t cut_files_ = 0;
  /// Zero when the values of these files are known to be intact.
  uint64_t scrub_for_cuts_ = 0;
  raft::time_point next_complaint_{};
  /// The order that these checkpoints were requested for.
  uint64_t shrink_order_ = 0;
  int shrink_checkpoints_ = 0;
  std::string shrink_problem_;

  bool has_damage_ = false;
  bool wants_scrub_ = false;
  /// The damaged values that the log has named.
  std::set<value_name> known_;
  raft::timespan between_questions_ = first_pause_between_questions;
  raft::time_point next_question_{};
  raft::request_id last_repair_ = id_of_checkpoint;
  /// Why only a rebuild helps; empty if single values can be repaired.
  std::string cannot_mend_;
  rebuild_turn turn_;
};

} // namespace

void start_upkeep(const raft::group_actor& group, upkeep_settings settings) {
  auto& sys = group.home_system();
  raft::spawn_at<value_upkeep>(sys, raft::io_thread_if_any(sys), group,
                               std::move(settings));
}

} // namespace kvnode
