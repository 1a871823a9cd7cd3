#include "kvnode/store/value_reader.hpp"

#include "kvnode/store/kv_state.hpp"

#include <caf/raft/assert.hpp>

#include <algorithm>
#include <utility>

namespace kvnode {

key_record value_reader::load(const kv_state& from, const stored_record& x) {
  return x.with(
    read(from, x, true, how_ == patience::waits_for_disk).value_or(""));
}

key_change value_reader::load(const stored_key_change& x, bool wants_values,
                              bool wants_previous) {
  auto load_if = [&](bool is_wanted, const stored_record& y) {
    return is_wanted && y.value.size > 0 ? load(*x.state, y) : y.with({});
  };
  return {load_if(wants_values, x.now),
          load_if(wants_values && wants_previous, x.before)};
}

std::optional<std::string_view> value_reader::peek(const kv_state& from,
                                                   const stored_record& x) {
  // By all values, not the missed ones, so that each repetition draws the line at the same one.
  auto is_beyond = peeked_bytes_ > from.values->folder().cfg().recent_bytes;
  peeked_bytes_ += x.value.size;
  return read(from, x, false, is_beyond || how_ == patience::waits_for_disk);
}

void value_reader::read_ahead(const kv_state& from, const stored_record& x) {
  if (x.value.size == 0)
    return;
  if (auto place = from.values->locate(x.value).on_disk; place.file)
    miss(from, std::move(place));
}

value_fetch_ptr value_reader::fetch(fetch_kind kind) {
  auto result = std::make_shared<value_fetch>(
    table_, std::exchange(missed_, {}), kind, fetches_);
  missed_bytes_ = 0;
  result->is_finished();
  return result;
}

std::optional<std::string_view>
value_reader::read(const kv_state& from, const stored_record& x, bool is_kept,
                   bool may_wait) {
  if (x.value.size == 0)
    return "";
  auto place = from.values->locate(x.value);
  CAF_RAFT_ASSERT(place.memory || place.on_disk.file);
  auto found = place.memory ? raft::bytes_view{place.memory.get(), x.value.size}
                            : read_file(from, place.on_disk, is_kept, may_wait);
  if (!found)
    return std::nullopt;
  if (!is_intact(x.value, *found)) {
    value_name name{std::string{x.key}, x.modified};
    if (place.on_disk.file)
      place.on_disk.file->note_damage(place.on_disk.offset, x.value);
    from.damage.add(name);
    throw damaged_value{
      (place.memory ? "the memory" : place.on_disk.file->name())
      + " is damaged: " + describe_damage(name)};
  }
  if (place.memory)
    (is_kept ? blocks_.emplace_back() : peeked_block_)
      = std::move(place.memory);
  return raft::as_text(*found);
}

/// @returns No bytes if the file cannot be read.
std::optional<raft::bytes_view>
value_reader::read_file(const kv_state& from, const file_place& place,
                        bool is_kept, bool may_wait) {
  if (!is_kept)
    peeked_.resize(place.size);
  std::span to{is_kept
                 ? static_cast<std::byte*>(loaded_.allocate(place.size, 1))
                 : peeked_.data(),
               place.size};
  if (place.file->read(place.offset, to,
                       may_wait ? value_file::source::any
                                : value_file::source::cache))
    return to;
  if (may_wait)
    return raft::bytes_view{};
  for (auto& x : fetches_)
    if (auto found = x->find(place))
      return found;
  if (auto fetch = from.values->folder().fetches()->find(place))
    return fetches_.emplace_back(std::move(fetch))->find(place);
  miss(from, place);
  return std::nullopt;
}

void value_reader::miss(const kv_state& from, file_place place) {
  table_ = from.values->folder().fetches();
  missed_bytes_ += place.size;
  missed_.push_back(std::move(place));
}

} // namespace kvnode
