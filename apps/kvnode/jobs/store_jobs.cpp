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

// The longest pauses between two runs of the jobs.
constexpr auto pause_when_idle = 1s;
constexpr auto pause_with_leases = 200ms;
/// Limits how far history can grow beyond its size before the leader notices.
constexpr auto pause_after_commit = 50ms;
/// Clients that discover members wait for their records.
constexpr auto pause_without_record = 5ms;

/// A leader of 0.3.0 never tells the ages of the leases.
constexpr auto longest_wait_for_ages = 3s;

/// The most leases that end in one round, so that clients' commands come between.
constexpr uint64_t leases_per_round = 128;
constexpr size_t sessions_per_round = 128;

using store_jobs_actor
  = raft::receiver_of<raft::group_event, raft::outcome, raft::status_report,
                      raft::stopped, job_alarm>;

/// What the jobs share: their actor, and its view of the group.
struct job_context {
  using outcome_handler = std::function<void(const raft::outcome&)>;

  caf::scheduled_actor* self;
  raft::group_actor group;
  store_job_settings cfg;
  group_news news{};
  bool leads = false;
  raft::index_t committed{};
  raft::alarm<job_alarm> alarm{};
  raft::request_id last_request{};
  std::map<raft::request_id, outcome_handler> open{};

  store_jobs_actor me() const {
    return caf::actor_cast<store_jobs_actor>(self);
  }

  raft::time_point now() const {
    return raft::now(self);
  }

  /// Lets all jobs run again after this pause, or sooner.
  void run_within(raft::timespan pause) {
    alarm.ring_by(self, now() + pause);
  }

  void submit(raft::request_kind kind, raft::bytes payload,
              outcome_handler then) {
    open.emplace(++last_request, std::move(then));
    raft::post(self, group,
               raft::submit{.id = last_request,
                            .kind = kind,
                            .payload = std::move(payload),
                            .reply_to = me()});
  }

  void ask_status() const {
    raft::post(self, group, raft::get_status{.reply_to = me()});
  }

  void tell_news() const {
    if (cfg.tell)
      cfg.tell(news);
  }
};

/// A job asks the store, and then sends the commands that follow from the answer. It has
/// one such round at a time. After a failure, its next run tries again.
class store_job {
public:
  explicit store_job(job_context& context) : ctx_(context) {
    // nop
  }

  bool is_busy() const {
    return open_ > 0;
  }

protected:
  /// Gets a result, and the last entry of the state that gave it.
  using result_handler
    = std::function<void(const store_result&, raft::index_t)>;

  void send(raft::request_kind kind, const store_request& request,
            result_handler then = {}) {
    ++open_;
    ctx_.submit(kind, encode_request(request),
                [this, kind, then = std::move(then)](const raft::outcome& x) {
                  --open_;
                  if (x.code != raft::errc::none || !then)
                    return;
                  auto result = decode_result(x.answer);
                  if (!result || result->error == store_error::not_switched)
                    return;
                  // A refused query says nothing about the store.
                  if (kind == raft::request_kind::command
                      || result->error == store_error::none)
                    then(*result, x.entry.index);
                });
  }

  bool has_seen_all() const {
    return seen_ >= ctx_.committed;
  }

  job_context& ctx_;
  /// The last entry of the state that the job has seen.
  raft::index_t seen_{};

private:
  /// Requests without an outcome.
  size_t open_ = 0;
};

/// Keeps this member's record in the store up to date.
class own_record_job : public store_job {
public:
  using store_job::store_job;

  void run() {
    is_stored_ = is_stored_ && is_up_to_date(told_, own_limits());
    if (!ctx_.news.has_leader || is_busy())
      return;
    if (is_stored_)
      return watch_inherited();
    // A member without space may be unable to read. And only a later entry can take its
    // record back, since that record may not be committed yet.
    has_lacked_space_ = has_lacked_space_ || own_limits().lacks_space;
    if (has_lacked_space_)
      return store(record(), [](auto) {});
    // A local copy could show a record that a later entry has replaced.
    send(raft::request_kind::query, describe_store{},
         [this](const store_result& x, raft::index_t) {
           const auto* found = find_own(x);
           is_stored_ = is_inherited_ = found != nullptr;
           if (is_stored_)
             told_ = found->limits;
           else
             store(record(), [](auto) {});
         });
  }

  bool is_stored() const {
    return is_stored_;
  }

  member_record record() const {
    return {ctx_.cfg.id, ctx_.cfg.name, ctx_.cfg.client_urls, own_limits()};
  }

  /// @param then Gets the entry of the record.
  void store(const member_record& x,
             const std::function<void(raft::index_t)>& then) {
    send(raft::request_kind::command, x,
         [this, then, limits = x.limits](auto&, raft::index_t entry) {
           told_ = limits;
           has_lacked_space_ = limits.lacks_space;
           is_stored_ = true;
           is_inherited_ = false;
           then(entry);
         });
  }

private:
  /// Returns the record of this member if that is up to date.
  const member_record* find_own(const store_result& x) const {
    auto own = record();
    auto found = std::ranges::find_if(x.members, [&](auto& y) {
      return y.id == own.id && y.name == own.name
             && y.client_urls == own.client_urls
             && is_up_to_date(y.limits, own.limits);
    });
    return found == x.members.end() ? nullptr : &*found;
  }

  /// The process before this one may have sent a record that is committed only later.
  void watch_inherited() {
    if (!is_inherited_ || has_seen_all() || ctx_.now() < next_look_)
      return;
    next_look_ = ctx_.now() + pause_when_idle;
    send(raft::request_kind::local_query, describe_store{},
         [this](const store_result& x, raft::index_t seen) {
           seen_ = seen;
           is_stored_ = is_stored_ && find_own(x) != nullptr;
         });
  }

  member_limits own_limits() const {
    auto result = ctx_.cfg.limits ? ctx_.cfg.limits() : member_limits{};
    // A member of 0.3.0 would ignore that limit, and accept writes that others refuse. So until
    // all are updated, the values count for the memory, too.
    if (result.by_memory != 0
        && !ctx_.cfg.changes->present().expects_values_on_disk)
      result.max_data = std::min(result.max_data,
                                 std::exchange(result.by_memory, 0));
    result.lacks_space = result.lacks_space && result.by_memory != 0;
    return result;
  }

  bool is_stored_ = false;
  /// This process has found its record, and has not sent one since.
  bool is_inherited_ = false;
  raft::time_point next_look_{};
  bool has_lacked_space_ = false;
  member_limits told_;
};

/// Removes the records of former members, whose limits must not outlive them.
class former_records_job : public store_job {
public:
  using store_job::store_job;

  void run() {
    if (!ctx_.cfg.limits || is_busy() || has_seen_all()
        || ctx_.now() < next_run_)
      return;
    next_run_ = ctx_.now() + pause_when_idle;
    send(raft::request_kind::local_query, describe_store{},
         [this](const store_result& x, raft::index_t seen) {
           seen_ = seen;
           owners_.clear();
           for (auto& y : x.members)
             owners_.push_back(y.id);
           ctx_.ask_status();
         });
  }

  /// A record comes after the entry that has added its member, and ids are not used
  /// again. So if a later, committed configuration lacks the member, it is gone.
  void on(const raft::status& x) {
    // Without a result, the next run tries again.
    auto seen = std::exchange(seen_, {});
    if (!x.members.value || x.members.index > x.commit_index
        || x.commit_index < seen)
      return owners_.clear();
    auto is_member = [&](raft::server_id id) {
      return std::ranges::any_of(x.members.value->members,
                                 [&](auto& y) { return y.id == id; });
    };
    std::erase_if(owners_, is_member);
    if (owners_.empty())
      seen_ = seen;
    for (auto id : std::exchange(owners_, {}))
      send(raft::request_kind::command, member_record{id});
  }

private:
  raft::time_point next_run_{};
  /// The members that have a record in the state at `seen_`.
  std::vector<raft::server_id> owners_;
};

/// Ends the leases that are due, and lets followers learn their ages. The question for
/// the ages, and its answer, travel in member records.
class lease_job : public store_job {
public:
  lease_job(job_context& context, own_record_job& own)
    : store_job(context),
      own_(own) {
    // nop
  }

  void run_at_leader() {
    if (is_busy() || !ctx_.leads || (!has_leases_ && has_seen_all()))
      return;
    auto term = ctx_.news.term;
    send(raft::request_kind::local_query, due_leases{term, leases_per_round},
         [this, term](const store_result& x, raft::index_t seen) {
           seen_ = seen;
           has_leases_ = x.lease_count > 0;
           await_ages(false);
           tell_ages(x.lease_ages, term);
           if (has_leases_)
             ctx_.run_within(pause_with_leases);
           auto has_more = x.due.size() == leases_per_round;
           for (auto& due : x.due)
             send(raft::request_kind::command, due,
                  [this, has_more](auto&, auto) {
                    if (has_more)
                      run_at_leader();
                  });
         });
  }

  /// A new leader gives all leases their full time, so this member must report that,
  /// too. The store hears of a term, and tells of a snapshot, only by a request.
  void run_at_follower() {
    auto term = ctx_.news.term;
    auto is_waiting = ctx_.news.awaits_lease_ages && ctx_.news.has_caught_up;
    if (is_busy()
        || (followed_term_ == term && !is_waiting
            && (has_seen_all() || ctx_.now() < next_run_)))
      return;
    next_run_ = ctx_.now() + pause_when_idle;
    send(raft::request_kind::local_query, due_leases{term, 0},
         [this, is_waiting, term](const store_result& x, raft::index_t seen) {
           followed_term_ = term;
           seen_ = seen;
           has_leases_ = true; // It finds out if it becomes the leader.
           if (x.has_loaded_leases && !is_waiting)
             await_ages(true);
           else if (is_waiting)
             go_on_waiting(x);
         });
  }

  void await_ages(bool on) {
    ages_ = {};
    if (std::exchange(ctx_.news.awaits_lease_ages, on) != on)
      ctx_.tell_news();
    if (on)
      ctx_.run_within(pause_without_record);
  }

private:
  void go_on_waiting(const store_result& x) {
    auto now = ctx_.now();
    if (!ages_.give_up_at || x.has_loaded_leases)
      ages_ = {.give_up_at = now + longest_wait_for_ages};
    if (x.lease_count == 0 || now >= *ages_.give_up_at
        || (ages_.asked_at && x.aged_at > ages_.asked_at))
      return await_ages(false);
    if (ages_.asked_at || own_.is_busy())
      return ctx_.run_within(pause_after_commit);
    auto question = own_.record();
    question.wants_lease_ages = true;
    own_.store(question,
               [this](raft::index_t entry) { ages_.asked_at = entry; });
  }

  void tell_ages(const std::vector<lease_age>& ages, raft::term_t term) {
    if (ages.empty() || own_.is_busy())
      return;
    auto answer = own_.record();
    answer.lease_ages = ages;
    answer.timed_in = term;
    own_.store(answer, [](auto) {});
  }

  own_record_job& own_;
  bool has_leases_ = false;
  raft::term_t followed_term_{};
  raft::time_point next_run_{};
  /// The wait for the ages of the leases.
  struct {
    std::optional<raft::time_point> give_up_at{};
    /// The entry of the question.
    raft::index_t asked_at{};
  } ages_;
};

/// Lets sessions age, and renews those that were used at this member. After a failure, the
/// next use of a session asks again.
class session_job : public store_job {
public:
  using store_job::store_job;

  void run() {
    const auto& changes = *ctx_.cfg.changes;
    if (!changes.needs_users())
      return;
    auto users = changes.users();
    users->note_time(ctx_.now());
    if (is_busy() || !ctx_.news.has_leader)
      return;
    for (const auto& [hash, end] : users->take_renewals(sessions_per_round))
      send(raft::request_kind::command,
           user_change{.op = user_change::op_t::renew_session,
                       .text = hash,
                       .number = end});
  }
};

/// Compacts the history when it is too old or too large.
class history_job : public store_job {
public:
  using store_job::store_job;

  /// Followers note the times of revisions, too, since they may become the leader.
  void note_revision() {
    // Clients may be unable to resume their watches without a leader, or while this process is
    // paused. So such time does not age the history.
    auto now = ctx_.now();
    auto passed = now - std::exchange(noted_at_, now);
    if (ctx_.news.has_leader)
      time_ += std::min<raft::timespan>(passed, 2 * pause_when_idle);
    rule_.note(time_, ctx_.cfg.changes->present().newest);
  }

  void run() {
    if (is_busy())
      return;
    if (has_seen_all())
      return compact();
    send(raft::request_kind::local_query, describe_store{},
         [this](const store_result& x, raft::index_t seen) {
           seen_ = seen;
           bytes_ = x.history_bytes;
           std::vector<member_limits> all;
           all.reserve(x.members.size());
           for (auto& y : x.members)
             all.push_back(y.limits);
           limits_ = limits_of_cluster(all);
           // After a client's compaction meanwhile, the size is too large.
           if (x.compacted == ctx_.cfg.changes->present().compacted)
             compact();
         });
  }

private:
  void compact() {
    // The entry causes the next run.
    if (auto revision = rule_.wanted(*ctx_.cfg.changes, bytes_, limits_))
      send(raft::request_kind::command, compact_history{revision});
  }

  history_rule rule_{ctx_.cfg.history};
  raft::time_point noted_at_{};
  /// The clock of `rule_`.
  raft::time_point time_{};
  uint64_t bytes_ = 0;
  cluster_limits limits_;
};

/// Tells a member that cannot follow its leader, as with a full disk, from a quiet store.
class standstill_job {
public:
  explicit standstill_job(job_context& context) : ctx_(context) {
    // nop
  }

  void run() {
    // A pause of the process proves nothing.
    auto now = ctx_.now();
    auto passed = now - std::exchange(last_run_, now);
    // Nor does time without a leader. But a link that comes and goes must not end the doubt.
    if (!ctx_.news.has_leader)
      return tell(false);
    quiet_ += std::min<raft::timespan>(passed, pause_when_idle);
    std::pair signs{ctx_.cfg.changes->present().newest, ctx_.news.term};
    if (std::exchange(signs_, signs) != signs)
      return forget_doubt();
    if (!doubt_since_ && quiet_ >= quiet_before_barrier && ctx_.cfg.has_clients
        && ctx_.cfg.has_clients())
      doubt_since_ = quiet_;
    if (!doubt_since_)
      return;
    // Barriers also fail while a member still believes in a leader that has died.
    tell(quiet_ - *doubt_since_ >= 2 * election_timeout + margin);
    if (std::exchange(awaits_barrier_, true))
      return;
    ctx_.submit(raft::request_kind::barrier, {}, [this](const auto& x) {
      awaits_barrier_ = false;
      if (x.code == raft::errc::none)
        forget_doubt();
    });
  }

  raft::timespan election_timeout{};

private:
  static constexpr auto quiet_before_barrier = 3s;
  static constexpr auto margin = 3s;

  void forget_doubt() {
    quiet_ = {};
    doubt_since_.reset();
    tell(false);
  }

  void tell(bool stands_still) {
    if (std::exchange(ctx_.news.stands_still, stands_still) != stands_still)
      ctx_.tell_news();
  }

  job_context& ctx_;
  raft::time_point last_run_{};
  /// The newest revision and the term at the last run.
  std::pair<version_t, raft::term_t> signs_{};
  /// The time since these have changed, or since a barrier has passed.
  raft::timespan quiet_{};
  /// The value of `quiet_` when the first barrier was due.
  std::optional<raft::timespan> doubt_since_;
  bool awaits_barrier_ = false;
};

/// Follows the group, and runs the jobs that fit the role of its member.
class store_jobs {
public:
  using handle = store_jobs_actor;
  static constexpr const char* name = "kvnode.store_jobs";

  store_jobs(caf::scheduled_actor* self, raft::group_actor group,
             store_job_settings settings)
    : ctx_{self, std::move(group), std::move(settings)} {
    // This also keeps the actor alive as long as the group.
    ctx_.group->attach_functor(
      [to = ctx_.me()] { raft::post_from_outside(to, raft::stopped{}); });
    raft::post(self, ctx_.group, raft::subscribe{ctx_.me()});
  }

  void on(const raft::group_event& x) {
    ctx_.committed = x.commit_index;
    if (x.kind == raft::group_event::kind_t::commit)
      return ctx_.run_within(own_record_.is_stored() ? pause_after_commit
                                                     : pause_without_record);
    // Its role comes first. Until it is known as the leader, no lease can be renewed.
    ctx_.leads = x.role == raft::role_name::leader && x.leader;
    ctx_.news.term = x.term;
    ctx_.news.is_leader_unreachable = false;
    ctx_.news.has_leader = static_cast<bool>(x.leader);
    catch_up();
    run();
  }

  void on(const raft::status_report& x) {
    ctx_.news.cluster = x.value.cluster;
    ctx_.news.is_leader_unreachable = x.value.symptoms.is_leader_unreachable;
    standstill_.election_timeout = x.value.symptoms.election_timeout;
    ctx_.tell_news();
    former_records_.on(x.value);
  }

  void on(const raft::outcome& x) {
    ctx_.open.extract(x.id).mapped()(x);
  }

  void on(raft::stopped) const {
    ctx_.self->quit();
  }

  void on(job_alarm msg) {
    if (ctx_.alarm.take(msg))
      run();
  }

private:
  void run() {
    ask_status_if_due();
    ctx_.run_within(pause_when_idle);
    standstill_.run();
    if (!ctx_.news.has_caught_up)
      catch_up();
    if (!ctx_.cfg.changes->present().has_history) {
      // Such a store has no leases.
      if (ctx_.news.has_caught_up)
        leases_.await_ages(false);
      return;
    }
    history_.note_revision();
    own_record_.run();
    sessions_.run();
    if (ctx_.leads) {
      leases_.run_at_leader();
      history_.run();
      former_records_.run();
    } else if (ctx_.news.has_leader) {
      leases_.run_at_follower();
    }
  }

  /// No event tells that the leader has become unreachable.
  void ask_status_if_due() {
    auto may_change = (ctx_.news.has_leader && !ctx_.leads)
                      || ctx_.news.is_leader_unreachable;
    if (ctx_.news.cluster && (!may_change || ctx_.now() < next_status_))
      return;
    next_status_ = ctx_.now() + pause_when_idle / 2;
    ctx_.ask_status();
  }

  void catch_up() {
    ctx_.tell_news();
    if (!ctx_.news.has_leader || ctx_.news.has_caught_up || awaits_barrier_)
      return;
    awaits_barrier_ = true;
    ctx_.submit(raft::request_kind::barrier, {}, [this](const auto& x) {
      awaits_barrier_ = false;
      ctx_.news.has_caught_up = x.code == raft::errc::none;
      ctx_.run_within(ctx_.news.has_caught_up ? pause_without_record
                                              : pause_after_commit);
      ctx_.tell_news();
    });
  }

  job_context ctx_;
  raft::time_point next_status_{};
  bool awaits_barrier_ = false;
  own_record_job own_record_{ctx_};
  former_records_job former_records_{ctx_};
  lease_job leases_{ctx_, own_record_};
  session_job sessions_{ctx_};
  history_job history_{ctx_};
  standstill_job standstill_{ctx_};
};

} // namespace

void start_store_jobs(const raft::group_actor& group,
                      store_job_settings settings) {
  auto& sys = group.home_system();
  raft::spawn_at<store_jobs>(sys, raft::io_thread_if_any(sys), group,
                             std::move(settings));
}

} // namespace kvnode
