#include "caf/raft/testing/swarm/swarm_sessions.hpp"

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/session_client.hpp"

#include <fmt/format.h>

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace caf::raft::testing {

using namespace as_client;

namespace {

constexpr group_id group_with_sessions{1};

/// No run lasts as long as the first; the second is often missed.
constexpr timespan lasting_session = std::chrono::hours(1000);
constexpr timespan brief_session = std::chrono::milliseconds(1500);

} // namespace

/// What has happened to each command, and what clients were told of it.
struct swarm_sessions::book {
  struct command {
    bytes content;
    /// None until a client knows it.
    operation_id id{};
    /// Its session cannot end, and must not forget it.
    bool is_kept = false;
    index_t applied{};
    bool is_never = false;
  };

  command& add() {
    auto text = fmt::format("put once o{}", commands.size());
    return commands[text] = {to_bytes(text)};
  }

  void complain(const command& x, const std::string& problem) const {
    sim->rules().complain(
      fmt::format("a command in a session {}: '{}', number {} of session {}, "
                  "applied at {}",
                  problem, as_text(x.content), x.id.number, x.id.session.value,
                  x.applied.value));
  }

  void on_applied(index_t index, bytes_view content) {
    auto i = commands.find(as_text(content));
    if (i == commands.end())
      return;
    auto& x = i->second;
    if (x.applied && x.applied != index)
      complain(x, "is applied twice");
    x.applied = index;
    if (x.is_never)
      complain(x, "is applied although it never would be");
  }

  void told_never(command& x) const {
    x.is_never = true;
    if (x.applied)
      complain(x, "is said never to be applied, but was");
  }

  void told_applied(const command& x, index_t index,
                    const std::optional<bytes>& answer) const {
    if (!x.applied || index != x.applied)
      complain(x, "is said to be applied at another index");
    else if (answer
             && answer != sim->rules().answer_at(group_with_sessions, index))
      complain(x, "has got another answer than the state machine gave");
  }

  /// The outcome of a command whose id may have been used before.
  void on_repeated(command& x, const outcome& result) {
    if (result.code == errc::none)
      told_applied(x, result.entry.index, result.answer);
    else if (result.code == errc::compacted)
      told_applied(x, result.entry.index, std::nullopt);
    else if (result.code == errc::rejected && result.entry.index)
      told_never(x);
    else
      on_unsettled(x, result.code);
  }

  void on_fate(command& x, const outcome& result) {
    fate found;
    if (result.code != errc::none)
      return on_unsettled(x, result.code);
    if (!from_fields(result.answer, found))
      return complain(x, "has a fate that cannot be read");
    ++(found.is_applied() ? counts.found_applied : counts.cancelled);
    if (found.is_applied())
      told_applied(x, found.index, found.answer);
    else
      told_never(x);
  }

  void on_unsettled(command& x, errc code) {
    if (code != errc::session_ended)
      return doubts.push_back(&x);
    ++counts.too_late;
    if (x.is_kept)
      complain(x, "is forgotten too early");
  }

  /// The outcome of a command that the client has numbered.
  void on_numbered(command& x, const outcome& result, bool is_plain) {
    x.id = result.operation;
    if (result.code == errc::none)
      told_applied(x, result.entry.index, result.answer);
    else if (x.id.session)
      doubts.push_back(&x);
    else if (result.code != errc::outcome_unknown)
      told_never(x);
    else if (!is_plain)
      complain(x, "is in doubt, but has no id");
  }

  /// Null when the run is over.
  sim_cluster* sim;
  random_source rng;
  bool is_stopped = false;
  std::map<std::string, command, std::less<>> commands{};
  /// For any client to ask about.
  std::deque<command*> doubts{};
  session_counts counts{};
};

/// Hosts a `session_client`, as the typed handle does.
class swarm_sessions::user {
public:
  using client = raft::detail::session_client;
  using handle = raft::receiver_of<outcome, close_session,
                                   raft::detail::sessions_due, wake>;
  static constexpr const char* name = "sim.session_user";

  user(scheduled_actor* self, const group_actor& member,
       std::shared_ptr<book> shared)
    : self_(self),
      book_(std::move(shared)),
      time_to_live_(one_in(2) ? lasting_session : brief_session),
      client_(client::make({self,
                            member,
                            {.request_timeout = std::chrono::seconds(3),
                             .time_to_live = time_to_live_},
                            &last_,
                            [this](outcome& x) { finish(x); }})) {
    wake_at(self_, now(self_), wake{});
  }

  void on(outcome& x) {
    if (!client_->take(x))
      finish(x);
  }

  void on(close_session x) {
    client_->request(++last_, x);
  }

  void on(raft::detail::sessions_due x) {
    if (book_->sim != nullptr)
      client_->on(x);
  }

  void on(wake) {
    if (book_->sim == nullptr)
      return;
    if (book_->is_stopped) {
      if (session_)
        on(close_session{session_});
      return;
    }
    // Each of these commands may still be open when the next begins.
    if (!book_->doubts.empty() && one_in(2))
      ask_about_doubt();
    else if (one_in(2))
      send_in_any_session();
    else if (session_)
      send_with_own_number();
    else if (!std::exchange(is_opening_, true))
      open();
    // Now and then the client's own session expires.
    auto most = one_in(30) ? 4000 : 300;
    wake_at(self_, now(self_) + std::chrono::milliseconds(book_->rng() % most),
            wake{});
  }

private:
  bool one_in(uint64_t n) {
    return book_->rng() % n == 0;
  }

  request_id expect(std::function<void(const outcome&)> f) {
    open_[++last_] = std::move(f);
    return last_;
  }

  void finish(const outcome& x) {
    if (auto found = open_.extract(x.id); found && book_->sim != nullptr)
      found.mapped()(x);
  }

  /// Short times leave many commands in doubt.
  timespan draw_time() {
    return std::chrono::microseconds(one_in(5) ? 1 + book_->rng() % 4000 : 0);
  }

  void send_in_any_session() {
    auto& x = book_->add();
    x.is_kept = time_to_live_ == lasting_session;
    auto is_plain = one_in(2);
    if (is_plain)
      book_->sim->rules().on_submitted(group_with_sessions, x.content);
    auto id = expect([this, &x, is_plain](const outcome& result) {
      book_->on_numbered(x, result, is_plain);
    });
    auto how = std::optional{once{.within = draw_time()}};
    client_->command(id, is_plain ? std::nullopt : how, x.content);
  }

  void open() {
    auto id = expect([this](const outcome& x) {
      is_opening_ = false;
      if (x.code == errc::none)
        session_ = session_id{x.entry.index.value};
      // This client must not call the other.
      if (session_ && book_->is_stopped)
        post_self(self_, close_session{session_});
    });
    client_->request(id, open_session{time_to_live_});
  }

  /// Others may repeat or cancel the command while it is on its way.
  void send_with_own_number() {
    auto& x = book_->add();
    x.id = {session_, ++numbers_};
    if (one_in(2))
      book_->doubts.push_back(&x);
    repeat(x);
  }

  void repeat(book::command& x) {
    auto id = expect([this, &x, before = x.applied](const outcome& result) {
      if (before && result.code == errc::none)
        ++book_->counts.answered_again;
      if (result.code == errc::session_ended && x.id.session == session_)
        session_ = {};
      book_->on_repeated(x, result);
    });
    client_->command(id, once{x.id, draw_time()}, x.content);
  }

  void ask_about_doubt() {
    auto& x = *book_->doubts.front();
    book_->doubts.pop_front();
    if (one_in(3))
      book_->doubts.push_back(&x);
    if (one_in(2))
      return repeat(x);
    client_->request(
      expect([this, &x](const outcome& y) { book_->on_fate(x, y); }),
      fate_of{x.id});
  }

  scheduled_actor* self_;
  std::shared_ptr<book> book_;
  timespan time_to_live_;
  request_id last_;
  std::unique_ptr<client> client_;
  std::map<request_id, std::function<void(const outcome&)>> open_;
  /// This user numbers the commands of this one.
  session_id session_;
  uint64_t numbers_ = 0;
  bool is_opening_ = false;
};

swarm_sessions::swarm_sessions(sim_cluster& sim,
                               swarm_applications& applications,
                               const swarm_plan& plan) {
  book_ = std::make_shared<book>(book{&sim, random_source{~plan.seed}});
  sim.rules().watch_commands(group_with_sessions,
                             [x = book_](index_t index, bytes_view command) {
                               x->on_applied(index, command);
                             });
  auto start = [x = book_](const group_actor& member) {
    if (!x->is_stopped)
      spawn_at<user>(member.home_system(), placement::scheduled, member, x);
  };
  applications.at_each_start(start);
  if (auto* process = applications.remote())
    start(process->client());
}

swarm_sessions::~swarm_sessions() {
  book_->sim = nullptr;
}

void swarm_sessions::stop() {
  book_->is_stopped = true;
}

void swarm_sessions::report_to(swarm_report& to) const {
  to.sessions = book_->counts;
}

/// Sends an operation until it is appended, or the group takes none.
outcome swarm_sessions::insist(server_id at, const bytes& payload) {
  auto& sim = *book_->sim;
  for (auto end = sim.now() + std::chrono::minutes(2); sim.now() < end;) {
    auto result = std::make_shared<std::optional<outcome>>();
    sim.submit(at, group_with_sessions, request_kind::operation, payload,
               std::chrono::seconds(20),
               [result](const outcome& x) { *result = x; });
    if (!sim.run_until([&] { return result->has_value(); }, end - sim.now()))
      break;
    auto code = (*result)->code;
    if (code != errc::no_leader && code != errc::overloaded
        && code != errc::outcome_unknown)
      return **result;
    sim.run_for(std::chrono::milliseconds(100));
  }
  throw swarm_failure(fmt::format(
    "after the recovery, member {} gets no operation applied", at.value));
}

void swarm_sessions::demand_all(const std::vector<server_id>& members) {
  constexpr size_t most_doubts = 5;
  auto& sim = *book_->sim;
  auto left = members;
  std::erase_if(left, [&](auto id) { return sim.has_ended(id); });
  auto opened = insist(left.at(0), session_payload::open(lasting_session));
  if (opened.code == errc::update_pending || opened.code == errc::removed)
    return;
  auto& x = book_->add();
  x.id = {session_id{opened.entry.index.value}, 1};
  x.is_kept = true;
  for (auto id : left)
    book_->on_repeated(x,
                       insist(id, session_payload::command(x.id, x.content)));
  if (!x.applied)
    throw swarm_failure("after the recovery, no command is applied once");
  for (size_t i = 0; i < most_doubts && !book_->doubts.empty(); ++i) {
    auto& y = *book_->doubts.back();
    book_->doubts.pop_back();
    book_->on_fate(y, insist(left[0], session_payload::settle(y.id)));
  }
  // Throws if one of these checks has failed.
  sim.run_for(std::chrono::milliseconds(1));
}

} // namespace caf::raft::testing
