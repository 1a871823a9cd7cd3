#include "kvnode/jobs/comparison_schedule.hpp"

#include "kvnode/store/comparison_rule.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace kvnode {

namespace {

/// The first pause after a verdict that states differ. It doubles each time.
constexpr raft::timespan pause_after_divergence = std::chrono::seconds{2};
constexpr int most_doublings = 16;
/// A member in doubt asks for a comparison at least this often.
constexpr raft::timespan longest_request_pause = std::chrono::minutes{2};
/// A store without changes is compared after this many intervals.
constexpr int intervals_when_idle = 12;

bool is_split(const comparison_verdict& x) {
  return x.entry && conclusion_of(x) == comparison_result::split;
}

} // namespace

comparison_schedule::comparison_schedule(raft::timespan interval,
                                         raft::time_point start)
  : interval_(interval),
    begun_(start),
    request_pause_(pause_after_divergence) {
}

void comparison_schedule::note_verdict(const comparison_verdict& x,
                                       uint64_t loads) {
  auto is_same = diverged_in(x) == diverged_in(verdict_)
                 && x.rebuilt == verdict_.rebuilt
                 && is_split(x) == is_split(verdict_);
  repetitions_ = is_same ? std::min(repetitions_ + 1, most_doublings) : 0;
  verdict_ = x;
  loads_at_verdict_ = loads;
  auto has_reported = [&](raft::server_id id) {
    return std::ranges::count(x.hashes, id,
                              &comparison_verdict::member_hash::member)
           > 0;
  };
  // The others may agree while a member of a split is away. That settles nothing.
  if (is_split(x))
    for (auto& report : x.hashes)
      disputants_.insert(report.member);
  else if (std::ranges::all_of(disputants_, has_reported))
    disputants_.clear();
}

void comparison_schedule::note_members(const raft::configuration& x) {
  std::set<raft::server_id> ids;
  for (auto& member : x.members)
    ids.insert(member.id);
  std::erase_if(disputants_, [&](auto id) { return !ids.contains(id); });
  if (std::exchange(members_, ids) != ids)
    repetitions_ = 0;
}

bool comparison_schedule::is_due(const facts& x) const {
  auto passed = x.now - begun_;
  if (!x.has_history)
    return false;
  if (do_states_differ()
      && passed >= pause_after_divergence * (1 << repetitions_))
    return true;
  // Divides, since the product may be too large.
  return interval_ > raft::timespan{}
         && passed / (x.is_idle ? intervals_when_idle : 1) >= interval_;
}

bool comparison_schedule::asks(const facts& x) {
  // A snapshot may have replaced the verdict that has ended the difference.
  auto may_have_missed_verdict = do_states_differ()
                                 && x.loads != loads_at_verdict_;
  // A leader that has restarted since does not know of the split.
  auto knows_of_split = !disputants_.empty() && is_due(x);
  if (x.now < next_request_
      || !(x.is_in_doubt || x.is_secretly_wrong || may_have_missed_verdict
           || knows_of_split))
    return false;
  next_request_ = x.now + request_pause_;
  request_pause_ = std::min(2 * request_pause_, longest_request_pause);
  return true;
}

bool comparison_schedule::do_states_differ() const {
  return is_split(verdict_) || !disputants_.empty()
         || !diverged_in(verdict_).empty();
}

} // namespace kvnode
