#include "caf/raft/fields.hpp"

#include <array>

namespace caf::raft {

bytes field_writer::take() {
  append_bounds(out_, records_);
  return std::move(out_);
}

void field_writer::byte(size_t x) {
  out_.push_back(static_cast<std::byte>(x));
}

void field_writer::word(uint64_t x) {
  std::array<std::byte, sizeof(x)> digits{};
  for (size_t i = 0; i < digits.size(); ++i)
    digits[i] = static_cast<std::byte>(x >> (8 * i));
  append(digits);
}

void field_writer::append(bytes_view xs) {
  out_.insert(out_.end(), xs.begin(), xs.end());
}

// Until a record ends, its size is where it began.

size_t field_writer::begin_record() {
  records_.push_back({out_.size(), 0});
  return records_.size() - 1;
}

void field_writer::end_record(size_t number) {
  records_[number] = {out_.size() - records_[number].size,
                      records_.size() - number - 1};
}

} // namespace caf::raft
