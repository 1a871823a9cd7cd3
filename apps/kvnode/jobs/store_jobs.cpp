#include "kvnode/jobs/store_jobs.hpp"

#include "kvnode/store/history_rule.hpp"
#include "kvnode/store/user_table.hpp"

#include <caf/raft/alarm.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

// The longest pauses between two looks at the store.
constexpr auto pause_when_idle = 1s;
constexpr auto pause_with_leases = 200ms;
/// Limits how far history can grow beyond its size before the leader notices.
constexpr auto pause_after_commit = 50ms;
/// Clients that discover members wait for their member records.
constexpr auto pause_without_member_record = 5ms;

/// A leader of 0.3.0 never tells the ages of the leases.
constexpr auto longest_wait_for_ages = 3s;

/// The most leases that end in one round, so that clients' commands come between.
constexpr uint64_t leases_per_round = 128;
constexpr size_t sessions_per_round = 128;

/// Each job asks the store, and then sends the commands that follow from the answer.
/// It has one such round at a time. After a failure, the next look tries again.
class store_jobs {
public:
  using handle
    = raft::receiver_of<raft::group_event, raft::outcome, raft::status_report,
                        raft::stopped, job_alarm>;
  static constexpr const char* name = "kvnode.store_jobs";

  store_jobs(caf::scheduled_actor* self, raft::group_actor group,
             store_job_settings settings)
    : self_(self),
      group_(std::move(group)),
      cfg_(std::move(settings)),
      history_(cfg_.history) {
    // This also keeps the actor alive as long as the group.
    group_->attach_functor(
      [to = me()] { raft::post_from_outside(to, raft::stopped{}); });
    raft::post(self_, group_, raft::subscribe{me()});
  }

  void on(const raft::group_event& x) {
    committed_ = x.commit_index;
    if (x.kind == raft::group_event::kind_t::commit)
      return look_within(has_member_record_ ? pause_after_commit
                                            : pause_without_member_record);
    // Its role comes first. Until it is known as the leader, no lease can be renewed.
    leads_ = x.role == raft::role_name::leader && x.leader;
    news_.term = x.term;
    news_.has_leader = static_cast<bool>(x.leader);
    catch_up();
    look();
  }

  void on(const raft::status_report& x) {
    news_.cluster = x.value.cluster;
    tell();
    remove_former_member_records(x.value);
  }

  void on(const raft::outcome& x) {
    if (x.id == barrier_) {
      barrier_ = {};
      news_.has_caught_up = x.code == raft::errc::none;
      look_within(news_.has_caught_up ? pause_without_member_record
                                      : pause_after_commit);
      return tell();
    }
    auto i = open_.find(x.id);
    auto [owner, then] = std::move(i->second);
    open_.erase(i);
    --owner->open;
    if (x.code != raft::errc::none)
      return;
    auto result = decode_result(x.answer);
    if (result && result->error != store_error::not_switched)
      then(*result, x.entry.index);
  }

  void on(raft::stopped) {
    self_->quit();
  }

  void on(job_alarm msg) {
    if (alarm_.take(msg))
      look();
  }

private:
  struct job {
    /// Requests without an outcome.
    size_t open = 0;
    /// The last entry of the state that it has seen.
    raft::index_t seen{};
  };

  using result_handler
    = std::function<void(const store_result&, raft::index_t)>;

  void look() {
    if (!news_.cluster)
      raft::post(self_, group_, raft::get_status{.reply_to = me()});
    look_within(pause_when_idle);
    if (!news_.has_caught_up)
      catch_up();
    auto present = cfg_.changes->present();
    // Such a store has no leases.
    if (!present.has_history && news_.has_caught_up)
      await_ages(false);
    if (!present.has_history)
      return;
    history_.note(raft::now(self_), present.newest);
    has_member_record_ = has_member_record_
                         && is_up_to_date(told_, own_limits());
    if (!has_member_record_ && news_.has_leader)
      announce_member_record();
    renew_sessions();
    if (leads_) {
      end_leases();
      limit_history();
      look_at_member_records();
    } else if (news_.has_leader) {
      follow_leader();
    }
  }

  void catch_up() {
    tell();
    if (!news_.has_leader || news_.has_caught_up || barrier_)
      return;
    barrier_ = ++last_request_;
    raft::post(self_, group_,
               raft::submit{.id = barrier_,
                            .kind = raft::request_kind::barrier,
                            .payload = {},
                            .reply_to = me()});
  }

  void look_within(raft::timespan pause) {
    alarm_.ring_by(self_, raft::now(self_) + pause);
  }

  void announce_member_record() {
    if (member_record_.open > 0)
      return;
    // A local copy could show a member record that a later entry has replaced.
    send(member_record_, raft::request_kind::query, describe_store{},
         [this](const store_result& x, raft::index_t) {
           auto limits = own_limits();
           auto found = std::ranges::find_if(x.members, [&](auto& y) {
             return y.id == cfg_.id && y.name == cfg_.name
                    && y.client_urls == cfg_.client_urls
                    && is_up_to_date(y.limits, limits);
           });
           has_member_record_ = found != x.members.end();
           if (has_member_record_)
             told_ = found->limits;
           else
             send_member_record(own_member_record(), [](auto) {});
         });
  }

  member_limits own_limits() const {
    return cfg_.limits ? cfg_.limits() : member_limits{};
  }

  /// The limits of a member must not outlive it.
  void look_at_member_records() {
    if (!cfg_.limits || member_records_.open > 0
        || member_records_.seen >= committed_
        || raft::now(self_) < next_look_at_member_records_)
      return;
    next_look_at_member_records_ = raft::now(self_) + pause_when_idle;
    send(member_records_, raft::request_kind::local_query, describe_store{},
         [this](const store_result& x, raft::index_t seen) {
           member_records_.seen = seen;
           member_record_owners_.clear();
           for (auto& y : x.members)
             member_record_owners_.push_back(y.id);
           raft::post(self_, group_, raft::get_status{.reply_to = me()});
         });
  }

  /// A member record comes after the entry that has added its member, and ids are not used
  /// again. So if a later, committed configuration lacks the member, it is gone.
  void remove_former_member_records(const raft::status& x) {
    // Without a result, the next look tries again.
    auto seen = std::exchange(member_records_.seen, {});
    if (!x.members.value || x.members.index > x.commit_index
        || x.commit_index < seen)
      return member_record_owners_.clear();
    auto is_member = [&](raft::server_id id) {
      return std::ranges::any_of(x.members.value->members,
                                 [&](auto& y) { return y.id == id; });
    };
    std::erase_if(member_record_owners_, is_member);
    if (member_record_owners_.empty())
      member_records_.seen = seen;
    for (auto id : std::exchange(member_record_owners_, {}))
      send(member_records_, raft::request_kind::command, member_record{id},
           [](auto&, auto) {});
  }

  /// A new leader gives all leases their full time, so this member must report that,
  /// too. The store hears of a term, and tells of a snapshot, only by a request.
  void follow_leader() {
    auto now = raft::now(self_);
    auto is_waiting = news_.awaits_lease_ages && news_.has_caught_up;
    if (leases_.open > 0
        || (followed_term_ == news_.term && !is_waiting
            && (leases_.seen >= committed_ || now < next_look_at_leases_)))
      return;
    next_look_at_leases_ = now + pause_when_idle;
    send(leases_, raft::request_kind::local_query, due_leases{news_.term, 0},
         [this, is_waiting, term = news_.term](const store_result& x,
                                               raft::index_t seen) {
           followed_term_ = term;
           leases_.seen = seen;
           has_leases_ = true; // It finds out if it becomes the leader.
           if (x.has_loaded_leases && !is_waiting)
             await_ages(true);
           else if (is_waiting)
             go_on_waiting(x);
         });
  }

  void go_on_waiting(const store_result& x) {
    auto now = raft::now(self_);
    if (!ages_.give_up_at || x.has_loaded_leases)
      ages_ = {.give_up_at = now + longest_wait_for_ages};
    if (x.lease_count == 0 || now >= *ages_.give_up_at
        || (ages_.asked_at && x.aged_at > ages_.asked_at))
      return await_ages(false);
    if (ages_.asked_at || member_record_.open > 0)
      return look_within(pause_after_commit);
    auto record = own_member_record();
    record.wants_lease_ages = true;
    send_member_record(record,
                       [this](raft::index_t entry) { ages_.asked_at = entry; });
  }

  void await_ages(bool on) {
    ages_ = {};
    if (std::exchange(news_.awaits_lease_ages, on) != on)
      tell();
    if (on)
      look_within(pause_without_member_record);
  }

  member_record own_member_record() const {
    return {cfg_.id, cfg_.name, cfg_.client_urls, own_limits()};
  }

  /// @param then Gets its entry.
  void send_member_record(const member_record& record,
                          const std::function<void(raft::index_t)>& then) {
    send(member_record_, raft::request_kind::command, record,
         [this, then, limits = record.limits](auto&, raft::index_t entry) {
           told_ = limits;
           has_member_record_ = true;
           then(entry);
         });
  }

  void tell_ages(const std::vector<lease_age>& ages, raft::term_t term) {
    if (ages.empty() || member_record_.open > 0)
      return;
    auto record = own_member_record();
    record.lease_ages = ages;
    record.timed_in = term;
    send_member_record(record, [](auto) {});
  }

  void end_leases() {
    if (leases_.open > 0 || !leads_
        || (!has_leases_ && leases_.seen >= committed_))
      return;
    send(leases_, raft::request_kind::local_query,
         due_leases{news_.term, leases_per_round},
         [this, term = news_.term](const store_result& x, raft::index_t seen) {
           leases_.seen = seen;
           has_leases_ = x.lease_count > 0;
           await_ages(false);
           tell_ages(x.lease_ages, term);
           if (has_leases_)
             look_within(pause_with_leases);
           auto has_more = x.due.size() == leases_per_round;
           for (auto& due : x.due)
             send(leases_, raft::request_kind::command, due,
                  [this, has_more](auto&, auto) {
                    if (has_more)
                      end_leases();
                  });
         });
  }

  /// After a failure, the next use of a session asks again.
  void renew_sessions() {
    if (sessions_.open > 0 || !news_.has_leader || !cfg_.changes->needs_users())
      return;
    for (const auto& [hash, end] :
         cfg_.changes->users()->take_renewals(sessions_per_round))
      send(sessions_, raft::request_kind::command,
           user_change{.op = user_change::op_t::renew_session,
                       .text = hash,
                       .number = end},
           [](auto&, auto) {});
  }

  void limit_history() {
    if (compaction_.open > 0)
      return;
    if (compaction_.seen >= committed_)
      return compact();
    send(compaction_, raft::request_kind::local_query, describe_store{},
         [this](const store_result& x, raft::index_t seen) {
           compaction_.seen = seen;
           history_bytes_ = x.history_bytes;
           std::vector<member_limits> all;
           all.reserve(x.members.size());
           for (auto& y : x.members)
             all.push_back(y.limits);
           most_history_ = limits_of_cluster(all).history;
           // After a client's compaction meanwhile, the size is too large.
           if (x.compacted == cfg_.changes->present().compacted)
             compact();
         });
  }

  void compact() {
    // The entry causes the next look.
    if (auto revision = history_.wanted(*cfg_.changes, history_bytes_,
                                        most_history_))
      send(compaction_, raft::request_kind::command, compact_history{revision},
           [](auto&, auto) {});
  }

  /// @param then Gets the result and the last entry of the state that gave it.
  void send(job& owner, raft::request_kind kind, const store_request& request,
            result_handler then) {
    ++owner.open;
    open_.emplace(++last_request_, std::pair{&owner, std::move(then)});
    raft::post(self_, group_,
               raft::submit{.id = last_request_,
                            .kind = kind,
                            .payload = encode_request(request),
                            .reply_to = me()});
  }

  void tell() const {
    if (cfg_.tell)
      cfg_.tell(news_);
  }

  handle me() const {
    return caf::actor_cast<handle>(self_);
  }

  caf::scheduled_actor* self_;
  raft::group_actor group_;
  store_job_settings cfg_;
  group_news news_;
  bool leads_ = false;
  raft::index_t committed_{};
  raft::alarm<job_alarm> alarm_;
  raft::request_id last_request_{};
  std::map<raft::request_id, std::pair<job*, result_handler>> open_;

  /// Zero unless one is under way.
  raft::request_id barrier_{};

  job member_record_;
  bool has_member_record_ = false;
  member_limits told_;

  job member_records_;
  raft::time_point next_look_at_member_records_{};
  /// Of the state at `member_records_.seen`.
  std::vector<raft::server_id> member_record_owners_;

  job leases_;
  bool has_leases_ = false;
  raft::term_t followed_term_{};
  raft::time_point next_look_at_leases_{};
  /// The wait for the ages of the leases.
  struct {
    std::optional<raft::time_point> give_up_at{};
    /// The entry of the question.
    raft::index_t asked_at{};
  } ages_;

  job sessions_;

  job compaction_;
  history_rule history_;
  uint64_t history_bytes_ = 0;
  uint64_t most_history_ = UINT64_MAX;
};

} // namespace

void start_store_jobs(const raft::group_actor& group,
                      store_job_settings settings) {
  auto& sys = group.home_system();
  raft::spawn_at<store_jobs>(sys, raft::io_thread_if_any(sys), group,
                             std::move(settings));
}

} // namespace kvnode
