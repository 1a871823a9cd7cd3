#include "kvnode/store/kv_view.hpp"

#include <boost/endian/conversion.hpp>

#include <algorithm>
#include <initializer_list>
#include <utility>

namespace kvnode {

namespace {

/// After a value that is in no cache, the view fetches so many bytes at once.
constexpr uint64_t most_bytes_ahead = 1 << 20;

/// A record counts this much more, since even a small value costs a read.
constexpr uint64_t cost_of_reading = 1024;

void add(raft::bytes& to, std::string_view text) {
  auto from = raft::as_bytes(text);
  to.insert(to.end(), from.begin(), from.end());
}

} // namespace

void add_numbers(raft::bytes& to, std::initializer_list<uint64_t> xs) {
  auto at = to.size();
  to.resize(at + xs.size() * sizeof(uint64_t));
  for (auto x : xs) {
    boost::endian::store_little_u64(reinterpret_cast<unsigned char*>(&to[at]),
                                    x);
    at += sizeof(x);
  }
}

kv_view::kv_view(std::shared_ptr<kv_state> of, value_form form)
  : state_(std::move(of)),
    form_(form),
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
  // A checkpoint goes on: it ends soon, and the log cannot be compacted without it.
  if (form_ == value_form::whole
      && (state_->history.begin() - pinned_) * kv_state::memory_of_change
           > state_->spare_memory(least_pinned_memory))
    throw raft::in_machine::snapshot_postponed{
      "the versions that were replaced since it began take too much memory. "
      "Write less for a while, or give this member more memory"};
  if (fetch_ && !fetch_->is_finished())
    return true;
  if (rest_.empty())
    reader_.emplace(value_reader::patience::gives_up);
  try {
    give_fetched(to, end);
    if (stage_ == stage::keys && rest_.empty() && !fetch_)
      give_keys(to, end);
    if (stage_ == stage::changes && rest_.empty() && !fetch_)
      give_changes(to, end);
  } catch (const damaged_value& x) {
    throw raft::in_machine::snapshot_postponed{x.what()};
  }
  if (!ahead_.empty() && !fetch_)
    fetch_ahead();
  return stage_ != stage::done || !ahead_.empty() || !rest_.empty();
}

void kv_view::write_head() {
  if (!bounds_.has_history)
    return add_numbers(head_, {format_without_history, state_->live().size()});
  auto& leases = state_->leases.all();
  auto has_memory = state_->limits().memory != UINT64_MAX;
  auto has_users = has_memory || state_->users.revision();
  auto has_owners = has_users || state_->leases.has_owners();
  auto has_limits = has_owners
                    || std::ranges::any_of(state_->member_records, [](auto& x) {
                         return x.second.limits != member_limits{};
                       });
  auto format = has_memory   ? format_with_memory
                : has_users  ? format_with_users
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
    if (has_memory)
      add_numbers(head_, {x.limits.by_memory, uint64_t{x.limits.lacks_space}});
    add(head_, x.name);
    add(head_, x.client_urls);
  }
  // The last change ends the list, also if there has never been one.
  if (has_memory && !state_->users.revision())
    add_numbers(head_,
                {0, 0, 0, static_cast<uint64_t>(user_change::op_t::disable), 0,
                 0});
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
    if (has_enough(to, end) || passed_over >= max_passed_over) {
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
  while (next_change_ < end_of_changes_ && !has_enough(to, end)) {
    auto& x = state_->history.at(next_change_++);
    give(x.version->record(x.key->name()), to, end);
  }
  if (next_change_ < end_of_changes_ || !rest_.empty())
    return;
  if (bounds_.has_history)
    give({}, to, end);
  stage_ = stage::done;
}

bool kv_view::has_enough(const raft::bytes& to, size_t end) const {
  return to.size() >= end || bytes_ahead_ >= most_bytes_ahead;
}

void kv_view::give(const stored_record& x, raft::bytes& to, size_t end) {
  if (ahead_.empty() && try_to_give(x, to, end))
    return;
  ahead_.push_back(x);
  bytes_ahead_ += x.value.size + cost_of_reading;
}

/// Writes a record, and as much of its value as fits.
/// @returns False if the value is in no cache.
bool kv_view::try_to_give(const stored_record& x, raft::bytes& to, size_t end) {
  if (form_ == value_form::whole) {
    auto& reader = reader_.value();
    auto missed = reader.missed();
    rest_ = raft::as_bytes(reader.load(*state_, x).value);
    if (reader.missed() > missed)
      return false;
  }
  add_numbers(to, {x.key.size(), x.value.size, x.modified.value});
  if (bounds_.has_history)
    add_numbers(to,
                {x.created.value, x.writes, static_cast<uint64_t>(x.lease)});
  if (form_ != value_form::whole)
    add_numbers(to, {x.value.checksum});
  if (form_ == value_form::reference)
    add_numbers(to, {x.value.position});
  add(to, x.key);
  give_rest(to, end);
  return true;
}

void kv_view::give_fetched(raft::bytes& to, size_t end) {
  for (; !ahead_.empty() && rest_.empty() && to.size() < end;
       ahead_.pop_front())
    // The value has moved since the fetch began.
    if (!try_to_give(ahead_.front(), to, end))
      return fetch_ahead();
  if (!ahead_.empty())
    return;
  fetch_ = nullptr;
  bytes_ahead_ = 0;
}

void kv_view::fetch_ahead() {
  // With `reader_`, each fetch would keep the one before.
  value_reader reader{value_reader::patience::gives_up};
  for (auto& x : ahead_)
    reader.read_ahead(*state_, x);
  fetch_ = reader.fetch(fetch_kind::at_once);
}

void kv_view::give_rest(raft::bytes& to, size_t end) {
  auto piece
    = rest_.first(std::min(rest_.size(), end - std::min(end, to.size())));
  to.insert(to.end(), piece.begin(), piece.end());
  rest_ = rest_.subspan(piece.size());
}

} // namespace kvnode
