#include "core/open_requests_fixture.hpp"

#include <deque>
#include <map>
#include <random>
#include <set>

// A random model of one member's requests in a cluster that changes leaders,
// loses connections and repeats messages. Each request is answered exactly
// once, and the answer is true.

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

/// An entry of the log. `client` is 0 for an entry of others.
struct world_entry {
  term_t term;
  size_t client;
};

class world {
public:
  explicit world(unsigned seed)
    : rng_(seed),
      open_(this_member, limits_, rng_()) {
    new_term();
  }

  void step() {
    now_ += timespan{1 + draw(3)};
    open_.time_is(now_);
    switch (draw(16)) {
      case 0:
      case 1:
      case 2:
        arrive();
        break;
      case 3:
      case 4:
        send();
        break;
      case 5:
      case 6:
      case 7:
        leader_works();
        break;
      case 8:
      case 9:
        results_arrive();
        break;
      case 10:
        commit_ = std::min(log_.size(), commit_ + draw(4));
        break;
      case 11:
      case 12:
        apply();
        break;
      case 13:
        if (draw(4) == 0)
          new_term();
        break;
      case 14:
        if (draw(4) == 0)
          lose_connection();
        else if (draw(4) == 0)
          leader_leaves();
        break;
      default:
        open_.expire(true);
    }
    answer_reads();
    tell_ended();
  }

  /// Ends all open requests and compares the answers with the log.
  void finish() {
    open_.close();
    tell_ended();
    REQUIRE(open_.size() == 0);
    REQUIRE(open_.size_in_bytes() == 0);
    REQUIRE(told_.size() == arrived_.size());
    std::map<size_t, int> times;
    for (size_t i = 0; i < log_.size(); ++i)
      ++times[log_[i].client];
    for (auto client : never_) {
      CAPTURE(client);
      // A command that was reported as not done must not be in the log.
      REQUIRE(times.count(client) == 0);
    }
    times.erase(0);
    for (auto& x : times)
      REQUIRE(x.second == 1);
  }

  size_t done = 0;
  size_t unknown = 0;
  size_t reads = 0;

private:
  struct proposal_message {
    term_t term;
    request_id id;
    size_t client;
  };

  struct read_message {
    term_t term;
    request_id id;
  };

  /// The pauses are as short as the time between two steps requires.
  static settings limits() {
    settings result;
    result.max_open_requests = 60;
    result.heartbeat_interval = timespan{4};
    result.election_timeout = timespan{60};
    return result;
  }

  uint64_t draw(uint64_t n) {
    return rng_() % n;
  }

  // -- the cluster ------------------------------------------------------------

  /// The next leader's log has all committed entries, and maybe more.
  void new_term() {
    ++term_;
    if (ours_)
      role_ended();
    log_.resize(commit_ + draw(log_.size() - commit_ + 1));
    log_.push_back({term_, 0});
    ours_ = draw(2) == 0;
    first_own_ = log_.size();
    open_.leader_is({ours_ ? this_member : other, term_});
  }

  /// Our own role ends after all its answers have arrived.
  void role_ended() {
    while (!results_.empty())
      result_arrives();
    to_leader_.clear();
    open_.role_ended();
  }

  void lose_connection() {
    if (ours_)
      return;
    to_leader_.clear();
    if (draw(2) == 0)
      results_.clear();
    open_.connection_lost(other);
  }

  /// The leader shuts down. Its notice follows its last answer, and commands in
  /// transit to it are not appended.
  void leader_leaves() {
    if (ours_)
      return;
    while (!results_.empty())
      result_arrives();
    open_.refused_up_to({other, term_});
    new_term();
  }

  void leader_works() {
    for (auto n = draw(4); n > 0 && !to_leader_.empty(); --n) {
      auto msg = to_leader_.front();
      to_leader_.pop_front();
      proposal_result result{msg.id, errc::no_leader, {}};
      if (msg.term == term_ && draw(5) != 0) {
        log_.push_back({term_, msg.client});
        result = {msg.id, errc::none, {term_, index_t{log_.size()}}};
      } else if (draw(5) == 0) {
        result.code = errc::no_space;
      }
      results_.push_back(result);
    }
    while (!reads_.empty() && commit_ >= first_own_ && draw(2) == 0) {
      auto msg = reads_.front();
      reads_.pop_front();
      auto code = msg.term == term_ ? errc::none : errc::no_leader;
      read_results_.push_back({msg.id, code, index_t{commit_}});
    }
  }

  // -- the member -------------------------------------------------------------

  void arrive() {
    auto client = ++last_client_;
    auto deadline = now_ + timespan{20 + draw(200)};
    arrived_.insert(client);
    if (draw(3) == 0) {
      auto kind = draw(2) == 0 ? open_kind::barrier : open_kind::query;
      // The read must see everything committed up to this point.
      must_see_[client] = index_t{commit_};
      return open_.add({kind, client, deadline});
    }
    auto text = std::to_string(client);
    // Some are large, and several come from one source.
    if (draw(8) == 0)
      text.resize(40'000, ' ');
    open_.add({open_kind::command, client, deadline, to_bytes(text), draw(5)});
  }

  void send() {
    open_.expire(true);
    for (auto& x : open_.take_commands({ours_ ? this_member : other, term_},
                                       1 + draw(5), unlimited))
      to_leader_.push_back(
        {term_, x.id, std::stoul(std::string{as_text(x.command)})});
    if (auto attempt = open_.request_read_index())
      reads_.push_back({term_, attempt});
  }

  void results_arrive() {
    for (auto n = draw(4); n > 0 && !results_.empty(); --n)
      result_arrives();
    for (auto n = draw(3); n > 0 && !read_results_.empty(); --n) {
      auto x = read_results_.front();
      if (draw(4) != 0)
        read_results_.pop_front();
      open_.read_confirmed(x.id, x.code, x.index);
    }
  }

  /// Results from another member may be repeated.
  void result_arrives() {
    auto x = results_.front();
    results_.pop_front();
    if (!ours_ && draw(4) == 0)
      results_.push_back(x);
    open_.appended(x.id, x.code, x.entry);
  }

  void apply() {
    auto last = std::min<size_t>(commit_, applied_ + draw(6));
    std::vector<applied_answer> answers;
    auto jumps = draw(20) == 0;
    for (auto i = applied_; i < last && !jumps; ++i)
      answers.push_back({{log_[i].term, index_t{i + 1}},
                         to_bytes(std::to_string(log_[i].client))});
    applied_ = last;
    open_.applied(index_t{last}, std::move(answers));
  }

  void answer_reads() {
    for (auto& x : open_.take_ready_queries())
      open_.answered(x.id, errc::none, bytes{});
  }

  void tell_ended() {
    for (auto& x : open_.take_ended())
      told(x);
  }

  void told(const ended_request& x) {
    auto client = x.client;
    CAPTURE(client);
    REQUIRE(arrived_.count(client) == 1);
    REQUIRE(told_.insert(client).second);
    auto is_query = must_see_.count(client) == 1;
    if (is_query && x.code == errc::none) {
      REQUIRE(must_see_.at(client).value <= applied_);
      ++reads;
    } else if (is_query) {
      REQUIRE((x.code == errc::no_leader || x.code == errc::overloaded));
    } else if (x.code == errc::none) {
      ++done;
      REQUIRE(as_text(x.answer) == std::to_string(client));
      REQUIRE(log_[x.entry.index.value - 1].client == client);
      REQUIRE(log_[x.entry.index.value - 1].term == x.entry.term);
    } else if (x.code == errc::outcome_unknown) {
      ++unknown;
    } else {
      never_.insert(client);
    }
  }

  std::mt19937 rng_;
  settings limits_ = limits();
  open_requests open_;
  time_point now_ = t0;

  std::vector<world_entry> log_;
  size_t commit_ = 0;
  size_t applied_ = 0;
  size_t first_own_ = 0;
  term_t term_;
  bool ours_ = false;

  std::deque<proposal_message> to_leader_;
  std::deque<read_message> reads_;
  std::deque<proposal_result> results_;

  struct read_result {
    request_id id;
    errc code;
    index_t index;
  };

  std::deque<read_result> read_results_;

  size_t last_client_ = 0;
  std::set<size_t> arrived_;
  std::set<size_t> told_;
  /// Clients that were told that their command is not done.
  std::set<size_t> never_;
  std::map<size_t, index_t> must_see_;
};

} // namespace

TEST_CASE("each request is answered exactly once and correctly") {
  size_t done = 0;
  size_t unknown = 0;
  size_t reads = 0;
  for (unsigned seed = 0; seed < 300; ++seed) {
    CAPTURE(seed);
    world x{seed};
    for (int i = 0; i < 1500; ++i)
      x.step();
    x.finish();
    done += x.done;
    unknown += x.unknown;
    reads += x.reads;
  }
  // The model has covered each outcome often enough.
  CHECK(done > 5000);
  CHECK(unknown > 1000);
  CHECK(reads > 1000);
}

TEST_CASE("after a step-down, thousands of requests are each answered once") {
  requests_fixture x;
  for (size_t i = 0; i < 9000; ++i)
    REQUIRE((i % 3 == 0 ? x.query(i) : x.command(i)) == errc::none);
  auto taken = x.to_role();
  REQUIRE(taken.size() >= 1200);
  x.open.request_read_index();
  for (size_t i = 0; i < 1200; ++i)
    x.appended(taken[i].id, errc::none, at(i + 1, 1));
  x.open.role_ended();
  std::vector<entry_id> entries;
  for (uint64_t i = 1; i <= 1000; ++i)
    entries.push_back(at(i, 1));
  for (uint64_t i = 1001; i <= 1200; ++i)
    entries.push_back(at(i, 2));
  auto ended = x.apply(index_t{1200}, entries);
  CHECK(ended.size() == 1200);
  CHECK(std::count_if(ended.begin(), ended.end(),
                      [](auto& y) { return y.code == errc::none; })
        == 1000);
  auto rest = x.expire(5s);
  CHECK(rest.size() == 7800);
  CHECK(std::all_of(rest.begin(), rest.end(),
                    [](auto& y) { return y.code == errc::no_leader; }));
}
