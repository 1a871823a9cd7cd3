#include "kvnode/store/kv_loader.hpp"

#include "kvnode/store/checkpoint_view.hpp"

#include <boost/endian/conversion.hpp>

#include <algorithm>
#include <span>
#include <stdexcept>
#include <string>
#include <system_error>
#include <utility>

namespace kvnode {

namespace {

constexpr size_t number_size = 8;

[[noreturn]] void refuse(const std::string& reason) {
  throw std::runtime_error{"cannot load the snapshot: " + reason};
}

} // namespace

kv_loader::kv_loader(kv_content& of, store_clock clock, value_form form,
                     store_listener listener)
  : of_(of),
    clock_(std::move(clock)),
    is_checkpoint_(form == value_form::reference),
    listener_(std::move(listener)),
    fresh_(std::make_shared<kv_state>(of.folder())) {
  // nop
}

void kv_loader::write(raft::bytes_view from) {
  if (listener_.on_loading && !is_checkpoint_)
    listener_.on_loading(*fresh_);
  for (raft::bytes_view whole; next_ != item::end; begun_.clear()) {
    auto has_texts = next_ == item::member || next_ == item::user
                     || next_ == item::record
                     || (next_ == item::lease && has_owners_);
    if (!has_numbers_) {
      if (!gather(from, numbers_of_next() * number_size, whole))
        return;
      take_numbers(whole);
      has_numbers_ = has_texts;
      if (!has_texts)
        take_item({}, {});
      else if (std::max(numbers_[0], numbers_[1]) > INT32_MAX)
        refuse("a key or value is too large");
    } else {
      auto lacks_value = is_checkpoint_ && next_ == item::record;
      if (!gather(from, numbers_[0] + (lacks_value ? 0 : numbers_[1]), whole))
        return;
      has_numbers_ = false;
      auto texts = raft::as_text(whole);
      take_item(texts.substr(0, numbers_[0]), texts.substr(numbers_[0]));
    }
  }
  if (is_checkpoint_)
    file_list_.insert(file_list_.end(), from.begin(), from.end());
  else if (!from.empty())
    refuse("it continues after its last key");
}

void kv_loader::finish() {
  if (next_ != item::end)
    refuse("its end is missing");
  if (orphans_ > 0)
    refuse("a key has a lease that does not exist");
  if (!bounds_.has_history) {
    // Format 1 lacks the revisions of deletes.
    bounds_.newest = std::max(bounds_.newest, of_.present().newest);
    fresh_->history.set_bounds(bounds_);
  }
  if (is_checkpoint_)
    open_files();
  fresh_->leases.restart_all(clock_());
  fresh_->leases.is_loaded = true;
  fresh_->update_limits();
  of_.swap(fresh_);
}

void kv_loader::open_files() {
  auto list = read_file_list(std::exchange(file_list_, {}));
  try {
    fresh_->values->open(list.end, list.files, std::move(living_));
  } catch (const std::runtime_error& x) {
    // Missing permissions, for example, are no damage.
    auto* of_system = dynamic_cast<const std::system_error*>(&x);
    if (listener_.on_lost
        && (of_system == nullptr
            || of_system->code() == std::errc::no_such_file_or_directory))
      listener_.on_lost(x.what());
    throw;
  }
}

size_t kv_loader::numbers_of_next() const {
  switch (next_) {
    case item::head:
      return bounds_.has_history ? 4 : 1;
    case item::lease:
      return has_owners_ ? 6 : 4;
    case item::member:
      return has_memory_ ? 7 : has_limits_ ? 5 : 3;
    case item::user:
      return 6;
    case item::record:
      return (bounds_.has_history ? 6 : 3) + (is_checkpoint_ ? 2 : 0);
    default:
      return 1;
  }
}

/// Collects the next bytes. It reserves no memory for those that have not arrived:
/// the snapshot may be damaged.
/// @param whole Set to them when they are complete.
/// @returns Whether they are complete.
bool kv_loader::gather(raft::bytes_view& from, size_t size,
                       raft::bytes_view& whole) {
  auto piece = from.first(std::min(from.size(), size - begun_.size()));
  from = from.subspan(piece.size());
  if (piece.size() == size) {
    whole = piece;
    return true;
  }
  begun_.insert(begun_.end(), piece.begin(), piece.end());
  whole = begun_;
  return begun_.size() == size;
}

void kv_loader::take_numbers(raft::bytes_view from) {
  // The item before may have had more numbers.
  numbers_ = {};
  auto* first = reinterpret_cast<const unsigned char*>(from.data());
  for (size_t i = 0; i < from.size() / number_size; ++i)
    numbers_[i] = boost::endian::load_little_u64(first + i * number_size);
}

void kv_loader::take_item(std::string_view first, std::string_view second) {
  if (next_ == item::format)
    return take_format();
  if (next_ == item::head) {
    take_head();
  } else if (next_ == item::lease) {
    take_lease(first);
  } else if (next_ == item::member) {
    raft::server_id id{numbers_[2]};
    auto& member_records = fresh_->member_records;
    if (!member_records.empty() && id <= member_records.rbegin()->first)
      refuse("its members are not in order");
    member_records[id] = {std::string{first}, std::string{second}};
    if (has_limits_)
      member_records[id].limits = {numbers_[3], numbers_[4], numbers_[5],
                                   numbers_[6] != 0};
    --member_records_left_;
  } else if (next_ == item::user) {
    take_user_change(first, second);
  } else {
    take_record(first, second);
  }
  if (leases_left_ > 0)
    next_ = item::lease;
  else if (member_records_left_ > 0)
    next_ = item::member;
  else if (has_users_left_)
    next_ = item::user;
  else
    next_ = records_left_ > 0 ? item::record : item::end;
}

void kv_loader::take_format() {
  auto format = numbers_[0];
  if (format < format_without_history || format > format_with_memory)
    refuse("it has format " + std::to_string(format)
           + ", but this version of kvnode reads formats 1 to 6. Update this "
             "member");
  bounds_.has_history = format >= format_with_history;
  has_limits_ = format >= format_with_limits;
  has_owners_ = format >= format_with_owners;
  has_users_left_ = format >= format_with_users;
  has_memory_ = format >= format_with_memory;
  next_ = item::head;
}

void kv_loader::take_head() {
  if (!bounds_.has_history) {
    records_left_ = numbers_[0];
    return;
  }
  bounds_.compacted = version_t{numbers_[0]};
  bounds_.newest = version_t{numbers_[1]};
  leases_left_ = numbers_[2];
  member_records_left_ = numbers_[3];
  if (!bounds_.newest || bounds_.compacted > bounds_.newest)
    refuse("its revisions are not in order");
  fresh_->history.set_bounds(bounds_);
}

void kv_loader::take_lease(std::string_view owner) {
  auto numbers = std::span{numbers_}.subspan(has_owners_ ? 2 : 0);
  auto id = static_cast<lease_id>(numbers[0]);
  auto seconds = static_cast<int64_t>(numbers[1]);
  auto& known = fresh_->leases.all();
  if (id == 0 || (!known.empty() && id <= known.rbegin()->first)
      || seconds < min_lease_seconds || seconds > max_lease_seconds
      || numbers[3] > 1)
    refuse("a lease is invalid");
  fresh_->leases.grant(id,
                       {.seconds = seconds,
                        .renewed = raft::index_t{numbers[2]},
                        .ends_with_keys = numbers[3] == 1,
                        .owner = std::string{owner}},
                       raft::time_point{});
  --leases_left_;
}

/// The last one enables or disables the users.
void kv_loader::take_user_change(std::string_view name, std::string_view rest) {
  using op_t = user_change::op_t;
  if (numbers_[2] > rest.size()
      || numbers_[3] > static_cast<uint64_t>(op_t::log_in))
    refuse("a user or role is invalid");
  user_change x{static_cast<op_t>(numbers_[3]), name,
                rest.substr(0, numbers_[2]), rest.substr(numbers_[2]),
                numbers_[4]};
  // Entry zero says that there have never been users.
  auto is_only_end = has_memory_ && x.op == op_t::disable && numbers_[5] == 0;
  if (!is_only_end
      && fresh_->users.apply(x, raft::index_t{numbers_[5]})
           != store_error::none)
    refuse("its users and roles do not fit together");
  has_users_left_ = x.op != op_t::enable && x.op != op_t::disable;
}

void kv_loader::take_record(std::string_view key, std::string_view value) {
  version_t modified{numbers_[2]};
  if (modified > stored_version::max_revision)
    refuse("a revision is too large");
  stored_record x{key, stored_value(value), modified, modified, 1};
  if (!bounds_.has_history) {
    bounds_.newest = std::max(bounds_.newest, modified);
    --records_left_;
  } else if (numbers_ == decltype(numbers_){}) {
    records_left_ = 0;
    return;
  } else {
    x.created = version_t{numbers_[3]};
    x.writes = numbers_[4];
    x.lease = static_cast<lease_id>(numbers_[5]);
  }
  auto is_change = bounds_.has_history && modified >= bounds_.compacted;
  hashed_name name{key};
  auto* known = is_change ? fresh_->find(name) : nullptr;
  if (is_change)
    check_change(x, known);
  else if (last_change_ || x.writes == 0
           || (fresh_->live().size() > 0 && key <= fresh_->live().last()))
    refuse("its keys are not in order");
  auto change = fresh_->attach(known != nullptr ? *known : *fresh_->add(name),
                               x);
  if (is_change) {
    fresh_->history.append({&change, 1});
    last_change_ = modified;
  }
  move_between_leases(change);
}

/// @param value Empty in a checkpoint, whose last two numbers say where it is.
value_ref kv_loader::stored_value(std::string_view value) {
  if (!is_checkpoint_)
    return fresh_->values->add(value);
  auto last = std::span{numbers_}.first(numbers_of_next()).last(2);
  value_ref result{last[1], static_cast<uint32_t>(numbers_[1]),
                   static_cast<uint32_t>(last[0])};
  if (!living_.empty() && living_.back().end() == result.position)
    living_.back().size += result.size;
  else if (result.size > 0)
    living_.push_back({result.position, result.size});
  return result;
}

/// Refuses a change that cannot follow those before it.
void kv_loader::check_change(const stored_record& x,
                             const stored_key* known) const {
  if (!x.modified || x.modified < last_change_ || x.modified > bounds_.newest)
    refuse("its revisions are not in order");
  auto exists = known != nullptr && is_live(known->newest);
  auto old = exists ? known->newest->record(x.key) : stored_record{};
  auto fits = x.writes == 0
                ? exists && !x.created && x.value.size == 0 && x.lease == 0
                : x.writes == old.writes + 1
                    && x.created == (exists ? old.created : x.modified);
  if (!fits)
    refuse("a change does not fit its key");
}

void kv_loader::move_between_leases(const stored_change& x) {
  if (auto* old = x.version->older; old != nullptr && old->lease() != 0) {
    if (auto* lease = fresh_->leases.find(old->lease()))
      lease->keys.erase(x.key->name());
    else
      --orphans_;
  }
  if (x.version->lease() == 0)
    return;
  if (auto* lease = fresh_->leases.find(x.version->lease()))
    lease->keys.insert(x.key->name());
  else
    ++orphans_;
}

} // namespace kvnode
