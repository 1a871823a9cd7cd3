#include "kvnode/api/etcd/bolt_writer.hpp"

#include "kvnode/api/etcd/bolt_format.hpp"

#include <span>
#include <utility>
#include <vector>

namespace kvnode::etcd::bolt {

namespace {

constexpr size_t written_page_size = 4096;
constexpr uint64_t place_of_free_list = 2;

/// With the keys of etcd, this many fit into a page.
constexpr size_t most_children = 100;

using byte_sink = std::function<void(std::string_view)>;

/// @returns How many pages it has taken.
uint64_t write_page(const byte_sink& to, page_head head,
                    std::string_view content) {
  auto size = sizeof(head) + content.size();
  auto pages = (size + written_page_size - 1) / written_page_size;
  head.overflow = static_cast<uint32_t>(pages - 1);
  to(as_stored(head));
  to(content);
  to(std::string(pages * written_page_size - size, '\0'));
  return pages;
}

/// Writes the pages of trees, the children before their parents.
class tree_writer {
public:
  explicit tree_writer(byte_sink to) : to_(std::move(to)) {
    // nop
  }

  meta write(const bucket_list& buckets) {
    std::vector<item> roots;
    for (const auto& [name, fill] : buckets) {
      bucket_head head{.root = write_branches(write_leaves(fill))};
      roots.push_back({name, std::string{as_stored(head)}, true});
    }
    auto root = write_node(leaf_page, roots).child;
    return {.signature = signature,
            .format = format,
            .page_size = written_page_size,
            .buckets = {.root = root},
            .free_list = place_of_free_list,
            .pages = next_page_};
  }

private:
  /// An element of a leaf or a branch.
  struct item {
    std::string key{};
    std::string value{};
    bool is_bucket = false;
    uint64_t child = 0;
  };

  /// @returns The element for its parent.
  item write_node(uint16_t kind, std::span<const item> items) {
    std::string elements;
    std::string texts;
    for (const auto& x : items) {
      auto offset = static_cast<uint32_t>(items.size() * sizeof(leaf_element)
                                          - elements.size() + texts.size());
      auto key_size = static_cast<uint32_t>(x.key.size());
      if (kind == branch_page)
        elements += as_stored(branch_element{offset, key_size, x.child});
      else
        elements
          += as_stored(leaf_element{x.is_bucket, offset, key_size,
                                    static_cast<uint32_t>(x.value.size())});
      texts.append(x.key).append(x.value);
    }
    auto number = next_page_;
    next_page_
      += write_page(to_, {number, kind, static_cast<uint16_t>(items.size())},
                    elements + texts);
    return {.key = items.empty() ? "" : items.front().key, .child = number};
  }

  std::vector<item>
  write_leaves(const std::function<void(const adder&)>& fill) {
    std::vector<item> result;
    std::vector<item> leaf;
    size_t used = 0;
    auto add = [&](std::string key, std::string value) {
      auto size = sizeof(leaf_element) + key.size() + value.size();
      // At least two, as in bbolt: large values would leave half of the pages empty.
      if (leaf.size() >= 2
          && sizeof(page_head) + used + size > written_page_size) {
        result.push_back(write_node(leaf_page, leaf));
        leaf.clear();
        used = 0;
      }
      used += size;
      leaf.push_back({std::move(key), std::move(value)});
    };
    if (fill)
      fill(add);
    result.push_back(write_node(leaf_page, leaf));
    return result;
  }

  /// Spreads the children evenly, since bbolt crashes at a branch with only one.
  /// @returns The root.
  uint64_t write_branches(const std::vector<item>& children) {
    if (children.size() == 1)
      return children.front().child;
    std::vector<item> parents;
    std::span rest{children};
    for (auto left = (rest.size() + most_children - 1) / most_children;
         left > 0; --left) {
      auto some = rest.first(rest.size() / left);
      parents.push_back(write_node(branch_page, some));
      rest = rest.subspan(some.size());
    }
    return write_branches(parents);
  }

  byte_sink to_;
  uint64_t next_page_ = place_of_free_list + 1;
};

} // namespace

void write_file(const bucket_list& buckets, const byte_sink& to) {
  auto head = tree_writer{[](std::string_view) {}}.write(buckets);
  for (uint64_t number : {0, 1}) {
    head.transaction = number;
    head.checksum = checksum_of(head);
    write_page(to, {number, meta_page}, as_stored(head));
  }
  write_page(to, {place_of_free_list, free_list_page}, {});
  tree_writer{to}.write(buckets);
}

} // namespace kvnode::etcd::bolt
