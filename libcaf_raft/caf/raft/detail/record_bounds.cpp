#include "caf/raft/detail/record_bounds.hpp"

#include <cstdint>
#include <string_view>

namespace caf::raft {

namespace {

/// b7 63 61 66 1e 72 f5 92
constexpr std::string_view mark = "\267caf\036r\365\222";

/// The size of the list in bytes, and the marker.
constexpr size_t footer_size = 16;

void put_varint(bytes& to, uint64_t x) {
  for (; x >= 0x80; x >>= 7)
    to.push_back(static_cast<std::byte>(x | 0x80));
  to.push_back(static_cast<std::byte>(x));
}

} // namespace

void append_bounds(bytes& content, const std::vector<record_bounds>& all) {
  // A single record that fills the value needs no list: it ends with the value.
  auto is_needed = all.size() > 1
                   || (all.size() == 1 && all[0].size != content.size());
  if (!is_needed && !as_text(content).ends_with(mark))
    return;
  auto begin = content.size();
  for (auto& x : all) {
    put_varint(content, uint64_t{x.size} * 2 + (x.inner > 0 ? 1 : 0));
    if (x.inner > 0)
      put_varint(content, x.inner);
  }
  uint64_t size = content.size() - begin;
  for (int shift = 0; shift < 64; shift += 8)
    content.push_back(static_cast<std::byte>(size >> shift));
  for (auto x : mark)
    content.push_back(static_cast<std::byte>(x));
}

bounds_reader::bounds_reader(bytes_view& value, bool is_record) {
  if (value.size() < footer_size || !as_text(value).ends_with(mark))
    return;
  auto rest = value.first(value.size() - footer_size);
  uint64_t size = 0;
  std::memcpy(&size, value.data() + rest.size(), sizeof(size));
  if (size > rest.size())
    return;
  auto content = rest.first(rest.size() - size);
  left_ = rest.last(size);
  record_bounds whole;
  present_ = !is_record || (next(whole) && whole.size == content.size());
  left_ = rest.last(present_ ? size : 0);
  if (present_)
    value = content;
}

bool bounds_reader::next(record_bounds& x) {
  size_t size = 0;
  if (!varint(size))
    return false;
  x = {.size = size / 2};
  return size % 2 == 0 || varint(x.inner);
}

bool bounds_reader::varint(size_t& x) {
  x = 0;
  for (int shift = 0; shift < 64 && !left_.empty(); shift += 7) {
    auto next = std::to_integer<uint64_t>(left_.front());
    left_ = left_.subspan(1);
    x |= (next & 0x7f) << shift;
    if (next < 0x80)
      return true;
  }
  return false;
}

} // namespace caf::raft
