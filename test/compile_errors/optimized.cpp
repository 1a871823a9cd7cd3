// Must compile without a warning with -O3, with which g++ 12 warns wrongly of
// some comparisons of bytes.

#include "caf/raft/fields.hpp"

#include <string>
#include <unordered_map>
#include <unordered_set>

struct tables {
  std::unordered_map<std::string, int> counts;
  std::unordered_set<int> numbers;
};

caf::raft::bytes save(const tables& x) {
  return caf::raft::to_fields(x);
}
