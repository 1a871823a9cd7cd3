#include "kvnode/values/value_fetch.hpp"

#include <algorithm>
#include <utility>

namespace kvnode {

namespace {

std::pair<uint64_t, uint32_t> order_of_place(const file_place& x) {
  return {x.file->number, x.offset};
}

} // namespace

value_fetch_ptr fetch_table::find(const file_place& wanted) const {
  std::lock_guard guard{mutex_};
  for (auto& x : finished_)
    if (auto fetch = x.lock(); fetch && fetch->find(wanted))
      return fetch;
  return nullptr;
}

value_fetch::value_fetch(std::shared_ptr<fetch_table> table,
                         std::vector<file_place> places, fetch_kind kind,
                         std::vector<value_fetch_ptr> earlier)
  : table_(std::move(table)),
    places_(std::move(places)),
    starts_{0},
    kind_(kind),
    earlier_(std::move(earlier)) {
  std::ranges::sort(places_, {}, order_of_place);
  auto is_same = [](const file_place& x, const file_place& y) {
    return order_of_place(x) == order_of_place(y);
  };
  places_.erase(std::unique(places_.begin(), places_.end(), is_same),
                places_.end());
  for (auto& x : places_)
    starts_.push_back(starts_.back() + x.size);
}

value_fetch::~value_fetch() {
  if (has_begun_ && kind_ == fetch_kind::in_turn)
    table_->held_bytes_ -= starts_.back();
}

bool value_fetch::is_finished() {
  // The memory that it would wait for may be that of its own earlier fetches.
  auto may_begin = kind_ != fetch_kind::in_turn || !earlier_.empty()
                   || table_->held_bytes_ < table_->most_bytes_;
  if (has_begun_ || !may_begin)
    return is_finished_;
  has_begun_ = true;
  // Other kinds may last as long as a client does not read, and must not hold these up.
  if (kind_ == fetch_kind::in_turn)
    table_->held_bytes_ += starts_.back();
  if (!table_->runner_)
    read_all();
  else
    table_->runner_(disk_lane::read, [weak = weak_from_this()] {
      if (auto self = weak.lock())
        self->read_all();
    });
  return is_finished_;
}

std::optional<raft::bytes_view>
value_fetch::find(const file_place& wanted) const {
  auto found = std::ranges::lower_bound(places_, order_of_place(wanted), {},
                                        order_of_place);
  if (found == places_.end()
      || order_of_place(*found) != order_of_place(wanted))
    return std::nullopt;
  auto i = static_cast<size_t>(found - places_.begin());
  return raft::bytes_view{content_}.subspan(
    starts_[i], unreadable_.contains(i) ? 0 : found->size);
}

void value_fetch::read_all() {
  auto source = kind_ == fetch_kind::from_disk ? value_file::source::disk
                                               : value_file::source::any;
  // Values that follow each other in a file are read together.
  std::vector<size_t> firsts;
  for (size_t i = 0; i < places_.size(); ++i)
    if (i == 0 || places_[i].file != places_[i - 1].file
        || places_[i].offset != places_[i - 1].offset + places_[i - 1].size)
      firsts.push_back(i);
  firsts.push_back(places_.size());
  content_.resize(starts_.back());
  auto part = [&](size_t first, size_t end) {
    return std::span{content_}.subspan(starts_[first],
                                       starts_[end] - starts_[first]);
  };
  auto read = [&](size_t first, size_t end) {
    return places_[first].file->read(places_[first].offset, part(first, end),
                                     source);
  };
  // The disk works on the later ones while the first one is awaited.
  for (size_t i = 2; kind_ != fetch_kind::from_disk && i < firsts.size(); ++i)
    places_[firsts[i - 1]].file->prefetch(
      places_[firsts[i - 1]].offset, part(firsts[i - 1], firsts[i]).size());
  for (size_t i = 1; i < firsts.size(); ++i)
    if (!read(firsts[i - 1], firsts[i]))
      for (auto j = firsts[i - 1]; j < firsts[i]; ++j)
        if (!read(j, j + 1))
          unreadable_.insert(j);
  if (kind_ != fetch_kind::from_disk) {
    std::lock_guard guard{table_->mutex_};
    std::erase_if(table_->finished_, [](auto& x) { return x.expired(); });
    table_->finished_.push_back(weak_from_this());
  }
  is_finished_ = true;
}

} // namespace kvnode
