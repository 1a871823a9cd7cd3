#pragma once

#include "caf/raft/bytes.hpp"

#include <cstddef>
#include <vector>

// The sizes of the records in a value that was encoded by its `fields`.
//
// The encoding itself does not mark the end of a record. A reader whose version
// of the type has more members would read them from the data that follows. So a
// list of the sizes follows the content. Readers that do not know the list stop
// at the end of the content:
//
//     content
//     for each record, in the order in which they begin:
//         varint    its size * 2, + 1 if it contains records
//         varint    the number of these, at any depth; omitted if zero
//     u64           the size of the list in bytes
//     8 bytes       a marker
//
// A value without nested records has no list, unless its content ends like one.

namespace caf::raft {

struct record_bounds {
  size_t size = 0;
  /// The number of records in it, at any depth.
  size_t inner = 0;
};

/// Appends the list of all records to their content, if it is needed.
void append_bounds(bytes& content, const std::vector<record_bounds>& all);

/// Reads the list from the end of a value.
class bounds_reader {
public:
  /// Removes the list from the end of `value`, if there is one.
  /// @param is_record Whether the value is one record. The list must then have
  ///                  the size of that record; otherwise it is part of a
  ///                  member, written by the first release, which has no lists.
  explicit bounds_reader(bytes_view& value, bool is_record = false);

  bool present() const {
    return present_;
  }

  /// Returns an upper limit for the number of remaining records.
  size_t max_left() const {
    return left_.size();
  }

  /// @returns Whether there was another record.
  bool next(record_bounds& x);

private:
  bool varint(size_t& x);

  bytes_view left_;
  bool present_ = false;
};

} // namespace caf::raft
