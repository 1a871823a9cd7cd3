#include "kvnode/store/kv_view.hpp"

#include <boost/endian/conversion.hpp>

#include <algorithm>
#include <initializer_list>
#include <utility>

namespace kvnode {

namespace {

void add(raft::bytes& to, std::string_view text) {
  auto from = raft::as_bytes(text);
  to.insert(to.end(), from.begin(), from.end());
}

void add_numbers(raft::bytes& to, std::initializer_list<uint64_t> xs) {
  for (auto x : xs) {
    auto stored = boost::endian::native_to_little(x);
    add(to, {reinterpret_cast<const char*>(&stored), sizeof(stored)});
  }
}

} // namespace

kv_view::kv_view(std::shared_ptr<kv_state> of)
  : state_(std::move(of)),
    bounds_(state_->history.bounds()),
    pinned_(state_->history.pin()),
    next_change_(pinned_),
    end_of_changes_(state_->history.end()),
    last_key_(state_->last_name()) {
  write_head();
  rest_ = head_;
  if (bounds_.has_history ? !bounds_.compacted : state_->live().size() == 0)
    stage_ = stage::changes;
}

kv_view::~kv_view() {
  state_->history.unpin(pinned_);
}

bool kv_view::read(raft::bytes& to, size_t wanted) {
  auto end = to.size() + wanted;
  give_rest(to, end);
  if (stage_ == stage::keys && rest_.empty())
    give_keys(to, end);
  if (stage_ == stage::changes && rest_.empty())
    give_changes(to, end);
  return stage_ != stage::done;
}

void kv_view::write_head() {
  if (!bounds_.has_history)
    return add_numbers(head_, {format_without_history, state_->live().size()});
  auto& leases = state_->leases.all();
  auto has_users = static_cast<bool>(state_->users.revision());
  auto has_owners = has_users || state_->leases.has_owners();
  auto has_limits = has_owners
                    || std::ranges::any_of(state_->member_records, [](auto& x) {
                         return x.second.limits != member_limits{};
                       });
  auto format = has_users    ? format_with_users
                : has_owners ? format_with_owners
                : has_limits ? format_with_limits
                             : format_with_history;
  add_numbers(head_, {format, bounds_.compacted.value, bounds_.newest.value,
                      leases.size(), state_->member_records.size()});
  for (auto& [id, x] : leases) {
    if (has_owners)
      add_numbers(head_, {x.owner.size(), 0});
    add_numbers(head_,
                {static_cast<uint64_t>(id), static_cast<uint64_t>(x.seconds),
                 x.renewed.value, uint64_t{x.ends_with_keys}});
    add(head_, x.owner);
  }
  for (auto& [id, x] : state_->member_records) {
    add_numbers(head_, {x.name.size(), x.client_urls.size(), id.value});
    if (has_limits)
      add_numbers(head_, {x.limits.max_data, x.limits.by_disk});
    add(head_, x.name);
    add(head_, x.client_urls);
  }
  state_->users.describe([this](const user_change& x, raft::index_t entry) {
    add_numbers(head_,
                {x.name.size(), x.text.size() + x.end.size(), x.text.size(),
                 static_cast<uint64_t>(x.op), x.number, entry.value});
    for (auto text : {x.name, x.text, x.end})
      add(head_, text);
  });
}

void kv_view::give_keys(raft::bytes& to, size_t end) {
  auto revision = bounds_.has_history ? version_t{bounds_.compacted.value - 1}
                                      : bounds_.newest;
  size_t passed_over = 0;
  for (auto at = state_->all_from(next_key_);; at.next()) {
    auto* key = at.get();
    if (key == nullptr || key->name() > last_key_) {
      stage_ = stage::changes;
      return;
    }
    // By name, since writes invalidate cursors.
    if (to.size() >= end || passed_over >= max_passed_over) {
      next_key_ = key->name();
      return;
    }
    const auto* found = next_version_ != nullptr
                          ? std::exchange(next_version_, nullptr)
                          : key->newest;
    for (; found != nullptr && found->modified() > revision;
         found = found->older)
      if (passed_over++ == max_passed_over) {
        // The pin keeps this version, and with it its key.
        next_key_ = key->name();
        next_version_ = found;
        return;
      }
    if (is_live(found))
      give(found->record(key->name()), to, end);
    else if (found != nullptr)
      ++passed_over;
  }
}

void kv_view::give_changes(raft::bytes& to, size_t end) {
  while (next_change_ < end_of_changes_ && to.size() < end) {
    auto& x = state_->history.at(next_change_++);
    give(x.version->record(x.key->name()), to, end);
  }
  if (next_change_ < end_of_changes_ || !rest_.empty())
    return;
  if (bounds_.has_history)
    give({}, to, end);
  stage_ = stage::done;
}

/// Writes a record, and as much of its value as fits.
void kv_view::give(const key_record& x, raft::bytes& to, size_t end) {
  add_numbers(to, {x.key.size(), x.value.size(), x.modified.value});
  if (bounds_.has_history)
    add_numbers(to,
                {x.created.value, x.writes, static_cast<uint64_t>(x.lease)});
  add(to, x.key);
  rest_ = raft::as_bytes(x.value);
  give_rest(to, end);
}

void kv_view::give_rest(raft::bytes& to, size_t end) {
  auto piece
    = rest_.first(std::min(rest_.size(), end - std::min(end, to.size())));
  to.insert(to.end(), piece.begin(), piece.end());
  rest_ = rest_.subspan(piece.size());
}

} // namespace kvnode
