#include "kvctl/http/attempts.hpp"

#include <algorithm>
#include <utility>

namespace kvctl {

namespace {

using std::chrono::milliseconds;

/// The pause after all endpoints were asked; doubled each time.
constexpr milliseconds first_pause{100};
constexpr milliseconds max_pause{1000};

/// kvnode answers every request within 5 s by default, and its answer says more
/// than silence.
constexpr milliseconds usual_answer_time{5500};

} // namespace

missing_replies::missing_replies(size_t num_endpoints) {
  for (size_t i = 0; i < num_endpoints; ++i)
    last_progress_[i] = time_point::min();
}

void missing_replies::note_progress(size_t position, time_point now) {
  last_progress_[position] = now;
}

void missing_replies::note_reply(size_t position, const reply& x,
                                 time_point now) {
  last_progress_.erase(position);
  if (!first_served_ && is_served(x))
    first_served_ = now;
}

std::optional<missing_replies::time_point>
missing_replies::end_of(milliseconds grace) const {
  if (!first_served_)
    return std::nullopt;
  auto begin = *first_served_;
  for (auto& [position, time] : last_progress_)
    begin = std::max(begin, time);
  return begin + grace;
}

attempts::attempts(size_t num_endpoints, effect_t effect, milliseconds timeout)
  : num_endpoints_(num_endpoints),
    effect_(effect),
    timeout_(timeout),
    pause_(first_pause) {
  // nop
}

std::optional<attempt> attempts::next(milliseconds passed) {
  attempt result;
  result.endpoint = begun_ % num_endpoints_;
  if (begun_ > 0 && result.endpoint == 0) {
    // Without any answer, the endpoints are wrong or the cluster is down.
    is_over_ = is_over_ || !std::exchange(has_answer_, false);
    result.pause = pause_;
    pause_ = std::min(2 * pause_, max_pause);
  }
  auto left = timeout_ - passed - result.pause;
  if (is_over_ || left <= milliseconds{0})
    return std::nullopt;
  ++begun_;
  // Leave time for the other endpoints.
  auto others = static_cast<int64_t>(num_endpoints_ - result.endpoint);
  auto share = std::max(left / others, milliseconds{1});
  result.limits.total = left;
  result.limits.connect = share;
  // After silence, only these can be repeated.
  result.limits.silence = effect_ == effect_t::each
                            ? left
                            : std::min(left,
                                       std::max(share, usual_answer_time));
  return result;
}

void attempts::add(const reply& x) {
  last_ = judge(effect_, x);
  may_be_done_ = may_be_done_ || last_ == outcome::unknown;
  has_answer_ = has_answer_ || x.kind == reply::kind_t::answered;
  // 409 names a reason that does not go away by waiting a little.
  auto is_repeated = last_ == outcome::not_done
                       ? x.status != 409
                       : last_ == outcome::unknown && effect_ == effect_t::once;
  is_over_ = !is_repeated;
}

outcome attempts::result() const {
  // If an earlier attempt may have been done, a refusal of this one may be its
  // effect.
  return may_be_done_ && last_ != outcome::done ? outcome::unknown : last_;
}

} // namespace kvctl
