#include "kvnode/api/etcd/bolt_reader.hpp"

#include "kvnode/api/etcd/bolt_format.hpp"

#include <cstring>
#include <stdexcept>
#include <string>
#include <utility>

namespace kvnode::etcd::bolt {

namespace {

/// Far more than any tree has.
constexpr size_t max_depth = 64;

void require(bool holds, const char* problem) {
  if (!holds)
    throw std::runtime_error{std::string{"the snapshot is damaged: "}
                             + problem};
}

std::string_view part_of(std::string_view whole, uint64_t offset,
                         uint64_t size) {
  require(offset <= whole.size() && size <= whole.size() - offset,
          "a page is incomplete");
  return whole.substr(offset, size);
}

template <class T>
T load(std::string_view from, uint64_t offset = 0) {
  T result;
  std::memcpy(static_cast<void*>(&result),
              part_of(from, offset, sizeof(T)).data(), sizeof(T));
  return result;
}

meta meta_at(std::string_view file, uint64_t offset) {
  auto result = load<meta>(file, offset + sizeof(page_head));
  // bbolt would fall back on the other one, and so lose the last writes.
  require(result.checksum == checksum_of(result),
          "its head has a wrong checksum");
  require(result.signature == signature && result.format == format
            && result.page_size >= sizeof(page_head) + sizeof(meta),
          "its format is unknown");
  return result;
}

} // namespace

struct reader::walk {
  const visitor& visit;
  /// An intact tree uses no byte twice.
  uint64_t bytes_left;
  std::string_view last_key{};

  void use(uint64_t bytes) {
    require(bytes <= bytes_left, "its pages overlap");
    bytes_left -= bytes;
  }
};

bool has_signature(std::string_view file) {
  return file.size() >= sizeof(page_head) + sizeof(u32)
         && load<u32>(file, sizeof(page_head)) == signature;
}

reader::reader(std::string_view file) {
  auto newest = meta_at(file, 0);
  page_size_ = newest.page_size;
  if (auto other = meta_at(file, page_size_);
      other.transaction > newest.transaction)
    newest = other;
  if (newest.pages > file.size() / page_size_)
    throw std::runtime_error{"the snapshot is cut short"};
  file_ = file.substr(0, newest.pages * page_size_);
  visitor note = [this](auto name, auto value) { buckets_[name] = value; };
  walk state{note, file_.size()};
  visit_page(page_at(newest.buckets.root), 0, state);
}

void reader::for_each(std::string_view bucket, const visitor& visit) const {
  auto found = buckets_.find(bucket);
  if (found == buckets_.end())
    return;
  uint64_t root = load<bucket_head>(found->second).root;
  walk state{visit, file_.size()};
  visit_page(root == 0 ? found->second.substr(sizeof(bucket_head))
                       : page_at(root),
             0, state);
}

std::string_view reader::page_at(uint64_t number) const {
  require(number < file_.size() / page_size_, "a page is missing");
  auto head = load<page_head>(file_, number * page_size_);
  require(head.number == number, "a page has a wrong number");
  return part_of(file_, number * page_size_,
                 (uint64_t{head.overflow} + 1) * page_size_);
}

void reader::visit_page(std::string_view page, size_t depth,
                        walk& state) const {
  static_assert(sizeof(branch_element) == sizeof(leaf_element));
  auto head = load<page_head>(page);
  require(depth < max_depth
            && (head.kind == leaf_page || head.kind == branch_page),
          "its pages form no tree");
  state.use(head.elements * sizeof(leaf_element));
  for (size_t i = 0; i < head.elements; ++i) {
    auto at = sizeof(page_head) + i * sizeof(leaf_element);
    if (head.kind == branch_page) {
      visit_page(page_at(load<branch_element>(page, at).child), depth + 1,
                 state);
      continue;
    }
    auto element = load<leaf_element>(page, at);
    auto key = part_of(page, at + element.offset, element.key_size);
    auto value = part_of(page, at + element.offset + key.size(),
                         element.value_size);
    state.use(key.size() + value.size());
    require(std::exchange(state.last_key, key) < key,
            "its keys are not in order");
    state.visit(key, value);
  }
}

} // namespace kvnode::etcd::bolt
