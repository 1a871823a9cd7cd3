#include "kvnode/store/stored_key.hpp"

#include <caf/raft/assert.hpp>

#include <algorithm>
#include <new>

namespace kvnode {

stored_version* stored_version::make(const stored_record& x,
                                     stored_version* older) {
  CAF_RAFT_ASSERT(x.value.size <= INT32_MAX);
  static_assert(usual_size == sizeof(stored_version) + sizeof(live_fields));
  auto is_delete = x.writes == 0;
  auto has_lease = x.lease != 0;
  auto size = is_delete ? sizeof(stored_version)
                        : usual_size + (has_lease ? sizeof(lease_id) : 0);
  auto* memory = static_cast<char*>(::operator new(size));
  auto* result = new (memory) stored_version;
  result->older = older;
  result->set_modified(x.modified);
  result->is_delete_ = is_delete;
  if (is_delete)
    return result;
  new (memory + sizeof(stored_version))
    live_fields{x.created,        x.writes,     x.value.position,
                x.value.checksum, x.value.size, has_lease};
  if (has_lease)
    new (memory + usual_size) lease_id{x.lease};
  return result;
}

void stored_version::set_modified(version_t x) {
  CAF_RAFT_ASSERT(x <= max_revision);
  modified_ = x.value;
}

stored_version::live_fields& stored_version::fields_to_change() {
  CAF_RAFT_ASSERT(!is_delete_);
  return *reinterpret_cast<live_fields*>(this + 1);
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
