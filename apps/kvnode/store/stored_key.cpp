#include "kvnode/store/stored_key.hpp"

#include <caf/raft/assert.hpp>

#include <algorithm>
#include <new>

namespace kvnode {

stored_version* stored_version::make(const stored_record& x,
                                     stored_version* older) {
  CAF_RAFT_ASSERT(x.value.size <= INT32_MAX);
  auto has_extras = x.lease != 0 || x.writes > UINT32_MAX;
  auto size = sizeof(stored_version) + (has_extras ? sizeof(rare_fields) : 0);
  auto* memory = static_cast<char*>(::operator new(size));
  auto* result = new (memory) stored_version;
  result->older = older;
  result->modified_ = x.modified;
  result->created_ = x.created;
  result->writes_
    = static_cast<uint32_t>(std::min<uint64_t>(x.writes, UINT32_MAX));
  result->position_ = x.value.position;
  result->checksum_ = x.value.checksum;
  result->size_ = x.value.size;
  result->has_extras_ = has_extras;
  if (has_extras)
    new (memory + sizeof(stored_version)) rare_fields{x.lease, x.writes};
  return result;
}

void stored_version::destroy(stored_version* x) {
  ::operator delete(x);
}

stored_key* stored_key::make(std::string_view name) {
  auto size = std::max(sizeof(stored_key), name_offset + name.size());
  auto* memory = static_cast<char*>(::operator new(size));
  auto* result = new (memory) stored_key;
  result->size_ = static_cast<uint32_t>(name.size());
  std::copy(name.begin(), name.end(), memory + name_offset);
  return result;
}

void stored_key::destroy(stored_key* x) {
  stored_version::destroy(x->newest);
  ::operator delete(x);
}

} // namespace kvnode
