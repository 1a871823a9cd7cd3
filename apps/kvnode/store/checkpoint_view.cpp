#include "kvnode/store/checkpoint_view.hpp"

#include <boost/endian/conversion.hpp>

#include <stdexcept>
#include <utility>

namespace kvnode {

namespace {

constexpr uint64_t format_of_file_list = 1;

void require_valid_list(bool holds) {
  if (!holds)
    throw std::runtime_error{"its list of files is not valid"};
}

} // namespace

checkpoint_view::checkpoint_view(const std::shared_ptr<kv_state>& of,
                                 value_folder::number_set& listed)
  : values_(of->values),
    listed_(listed),
    end_(values_->begin_flush()),
    keys_(of, value_form::reference) {
  // nop
}

bool checkpoint_view::read(raft::bytes& to, size_t wanted) {
  auto end = to.size() + wanted;
  if (!values_->has_flushed(end_))
    if (auto why = values_->trouble().writing; !why.empty())
      throw raft::in_machine::snapshot_postponed{why, true};
  has_all_keys_ = has_all_keys_ || !keys_.read(to, wanted);
  if (!has_all_keys_ || !values_->has_flushed(end_))
    return true;
  if (!files_)
    list_files(to);
  auto& files = files_.value();
  while (next_file_ < files.size() && to.size() < end) {
    auto& extents = *files[next_file_].extents;
    if (next_extent_ == 0)
      add_numbers(to, {files[next_file_].number, extents.size()});
    if (next_extent_ < extents.size()) {
      auto& x = extents[next_extent_++];
      add_numbers(to, {x.position, uint64_t{x.offset} << 32 | x.size});
    }
    if (next_extent_ == extents.size()) {
      ++next_file_;
      next_extent_ = 0;
    }
  }
  return next_file_ < files.size();
}

void checkpoint_view::list_files(raft::bytes& to) {
  files_ = values_->list_files(end_);
  if (!files_) {
    values_->look_after_files();
    throw raft::in_machine::snapshot_postponed{
      "a file of values was removed or shortened"};
  }
  auto& files = *files_;
  listed_.clear();
  for (auto& x : files)
    listed_.insert(x.number);
  add_numbers(to, {format_of_file_list, end_, files.size()});
}

file_list read_file_list(const raft::bytes& from) {
  size_t at = 0;
  auto next = [&] {
    require_valid_list(from.size() - at >= sizeof(uint64_t));
    return boost::endian::load_little_u64(
      reinterpret_cast<const unsigned char*>(
        &from[std::exchange(at, at + sizeof(uint64_t))]));
  };
  require_valid_list(next() == format_of_file_list);
  file_list result{next()};
  uint64_t reached = 0;
  for (auto files = next(); files > 0; --files) {
    auto number = next();
    auto extents = std::make_shared<extent_list>();
    for (auto left = next(); left > 0; --left) {
      auto position = next();
      auto place = next();
      require_valid_list(position >= reached);
      reached
        = extents
            ->emplace_back(extent{position, static_cast<uint32_t>(place >> 32),
                                  static_cast<uint32_t>(place)})
            .end();
    }
    result.files.push_back({number, std::move(extents)});
  }
  require_valid_list(at == from.size());
  return result;
}

} // namespace kvnode
