#include "kvnode/store/past_keys.hpp"

#include <boost/icl/interval_set.hpp>

#include <string>

namespace kvnode {

namespace {

/// A jump costs about as much as a walk over so many keys.
constexpr uint64_t shortest_run = 16;

} // namespace

/// All keys with these names are gone.
struct past_keys::runs : boost::icl::interval_set<std::string> {};

past_keys::past_keys(const kv_state& state)
  : state_(state),
    compacted_(state.history.bounds().compacted) {
  // nop
}

past_keys::~past_keys() = default;

void past_keys::skip_gone(kv_state::cursor& at, const key_range& keys) {
  auto goes_on = [&] {
    const auto* key = at.get();
    return key != nullptr && is_gone(*key) && keys.contains(key->name());
  };
  if (!goes_on())
    return;
  auto first = at.get()->name();
  auto last = first;
  uint64_t count = 0;
  do {
    last = at.get()->name();
    at.next();
    if (++count % shortest_run != 0 || !runs_)
      continue;
    if (auto known = runs_->find(std::string{last}); known != runs_->end())
      at = state_.all_from(known->upper());
  } while (goes_on());
  walked_ += count;
  if (count < shortest_run)
    return;
  if (!runs_)
    runs_ = std::make_unique<runs>();
  runs_->add(
    runs::interval_type::closed(std::string{first}, std::string{last}));
}

void past_keys::note_put(std::string_view name) {
  if (runs_)
    runs_->subtract(std::string{name});
}

} // namespace kvnode
