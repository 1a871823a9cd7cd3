#include "kvnode/store/key_table.hpp"

#include <boost/endian/conversion.hpp>

#include <sys/mman.h>

#include <bit>
#include <new>
#include <random>
#include <utility>

namespace kvnode {

namespace {

struct sip_state {
  uint64_t a, b, c, d;

  void round() {
    a += b;
    c += d;
    b = std::rotl(b, 13) ^ a;
    d = std::rotl(d, 16) ^ c;
    a = std::rotl(a, 32) + d;
    c += b;
    b = std::rotl(b, 17) ^ c;
    d = std::rotl(d, 21) ^ a;
    c = std::rotl(c, 32);
  }

  void add(uint64_t word) {
    d ^= word;
    round();
    round();
    a ^= word;
  }
};

/// Takes large tables from the kernel and returns them. An allocator keeps the
/// outgrown ones of all sizes in its caches: 20 MB with a million keys.
class table_memory final : public std::pmr::memory_resource {
  static constexpr size_t least_mapped = 8 << 10;

  void* do_allocate(size_t size, size_t) override {
    if (size < least_mapped)
      return ::operator new(size);
    auto* result = mmap(nullptr, size, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
    if (result == MAP_FAILED)
      throw std::bad_alloc{};
    return result;
  }

  void do_deallocate(void* memory, size_t size, size_t) override {
    if (size < least_mapped)
      ::operator delete(memory);
    else
      munmap(memory, size);
  }

  bool do_is_equal(const memory_resource& other) const noexcept override {
    return this == &other;
  }
};

std::pmr::memory_resource* memory_of_tables() {
  static table_memory result;
  return &result;
}

std::array<uint64_t, 2> draw_hash_secret() {
  std::random_device source;
  std::uniform_int_distribution<uint64_t> any;
  return {any(source), any(source)};
}

} // namespace

uint64_t sip_hash(const std::array<uint64_t, 2>& secret,
                  std::string_view text) {
  sip_state x{secret[0] ^ 0x736f6d6570736575, secret[1] ^ 0x646f72616e646f6d,
              secret[0] ^ 0x6c7967656e657261, secret[1] ^ 0x7465646279746573};
  auto* at = reinterpret_cast<const unsigned char*>(text.data());
  auto left = text.size();
  for (; left >= 8; left -= 8, at += 8)
    x.add(boost::endian::load_little_u64(at));
  auto last = uint64_t{text.size()} << 56;
  for (size_t i = 0; i < left; ++i)
    last |= uint64_t{at[i]} << (8 * i);
  x.add(last);
  x.c ^= 0xff;
  for (int i = 0; i < 4; ++i)
    x.round();
  return x.a ^ x.b ^ x.c ^ x.d;
}

hashed_name::hashed_name(std::string_view name) : text(name) {
  static const auto secret = draw_hash_secret();
  auto all = sip_hash(secret, name);
  hash = static_cast<uint32_t>(all >> 32);
  part = static_cast<uint32_t>(all % num_key_parts);
}

key_table::key_table() : slots_(min_slots, memory_of_tables()) {
  // nop
}

stored_key* key_table::find(const hashed_name& name) const {
  return slots_[place_of(name)].key;
}

void key_table::insert(const hashed_name& name, stored_key* key) {
  if (++size_ * 5 > slots_.size() * 4)
    resize();
  fill_free_slot({key, name.hash});
}

void key_table::erase(const hashed_name& name) {
  auto hole = place_of(name);
  // Later keys move up, since a search ends at the first free slot.
  for (auto i = after(hole); slots_[i].key != nullptr; i = after(i)) {
    auto steps_from = [&](size_t from) {
      return i >= from ? i - from : i + slots_.size() - from;
    };
    if (steps_from(home_of(slots_[i].hash)) >= steps_from(hole))
      slots_[std::exchange(hole, i)] = slots_[i];
  }
  slots_[hole] = {};
  if (--size_ * 8 + min_slots < slots_.size())
    resize();
}

/// Returns the slot of this key, or a free one.
size_t key_table::place_of(const hashed_name& name) const {
  for (auto i = home_of(name.hash);; i = after(i)) {
    auto& x = slots_[i];
    if (x.key == nullptr || (x.hash == name.hash && x.key->name() == name.text))
      return i;
  }
}

void key_table::fill_free_slot(slot x) {
  auto i = home_of(x.hash);
  while (slots_[i].key != nullptr)
    i = after(i);
  slots_[i] = x;
}

/// Leaves three of five slots in use. It reads no key, and keeps the order of the
/// slots, so it takes a few nanoseconds for each.
void key_table::resize() {
  std::pmr::vector<slot> old(min_slots + size_ * 5 / 3, memory_of_tables());
  old.swap(slots_);
  for (auto& x : old)
    if (x.key != nullptr)
      fill_free_slot(x);
}

} // namespace kvnode
