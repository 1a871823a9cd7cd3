#pragma once

// Files of values in memory, with the faults of a disk, and tasks that run when a test says so.

#include "kvnode/values/value_folder.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace kvnode::testing {

class task_queues {
public:
  void post(disk_lane lane, std::function<void()> task) {
    if (!is_stopped_)
      lanes_[static_cast<size_t>(lane)].push_back(std::move(task));
  }

  /// @returns False if the lane has no task.
  bool run_one(disk_lane lane) {
    auto& tasks = lanes_[static_cast<size_t>(lane)];
    if (tasks.empty())
      return false;
    auto task = std::move(tasks.front());
    tasks.pop_front();
    task();
    return true;
  }

  void run_all() {
    while (run_one(disk_lane::write) || run_one(disk_lane::clean)
           || run_one(disk_lane::read)) {
      // nop
    }
  }

  /// As when the process is killed.
  void stop() {
    is_stopped_ = true;
    std::exchange(lanes_, {});
  }

private:
  std::array<std::deque<std::function<void()>>, 3> lanes_;
  bool is_stopped_ = false;
};

/// Must outlive the use of its disks and files.
class memory_values {
public:
  static constexpr size_t page = 4096;

  struct content {
    raft::bytes bytes{};
    /// The pages that were written since the last flush, and the size at that time.
    std::set<size_t> unflushed{};
    size_t flushed_size = 0;
    /// The disk has failed to write a page, which only a flush tells.
    bool has_lost_a_write = false;
  };

  explicit memory_values(uint64_t seed = 1) : rng_(seed) {
    // nop
  }

  memory_values(const memory_values&) = delete;
  memory_values& operator=(const memory_values&) = delete;

  std::unique_ptr<value_disk> mount() {
    return std::make_unique<disk>(*this);
  }

  /// Spoils or loses some of all that was not flushed. Removed files may come back.
  /// @returns The number of spoiled pages.
  size_t lose_power() {
    size_t torn = 0;
    std::erase_if(named, [&](auto& x) {
      return !flushed_names_.contains(x.first) && rng_() % 2 == 0;
    });
    for (auto& x : flushed_names_)
      if (rng_() % 2 == 0)
        named.insert(x);
    flushed_names_ = named;
    for (auto& [number, x] : named) {
      for (auto i : std::exchange(x->unflushed, {}))
        if (rng_() % 2 == 0) {
          std::ranges::fill(std::span{x->bytes}.subspan(i * page).first(
                              std::min(page, x->bytes.size() - i * page)),
                            std::byte{0xee});
          ++torn;
        }
      x->bytes.resize(x->flushed_size
                      + rng_() % (x->bytes.size() - x->flushed_size + 1));
      x->flushed_size = x->bytes.size();
    }
    return torn;
  }

  /// Flips a bit in each copy of a text.
  /// @returns How many there were.
  size_t spoil(std::string_view text) {
    size_t result = 0;
    for (auto& [number, x] : named)
      for (size_t at = 0;
           (at = raft::as_text(x->bytes).find(text, at)) != text.npos; ++result)
        x->bytes[at] ^= std::byte{1};
    return result;
  }

  uint64_t size() const {
    uint64_t result = 0;
    for (auto& [number, x] : named)
      result += x->bytes.size();
    return result;
  }

  std::map<uint64_t, std::shared_ptr<content>> named;
  /// How often the page cache has what is read.
  uint64_t percent_cached = 100;
  /// The size of the disk. Its last bytes can still be written.
  uint64_t capacity = UINT64_MAX;
  std::function<bool()> is_full = [this] { return size() >= capacity; };
  /// Writes fail although the disk has free space.
  bool is_over_quota = false;
  /// Makes the flush of the names fail.
  bool lacks_descriptors = false;
  /// The files that were removed, and the reads that had to wait for the disk.
  uint64_t removed = 0;
  uint64_t slow_reads = 0;

private:
  class file final : public value_file {
  public:
    file(memory_values& owner, uint64_t its_number)
      : value_file(its_number),
        owner_(owner),
        content_(owner.named.at(its_number)) {
      // nop
    }

    std::string name() const override {
      return std::to_string(number) + ".values";
    }

    uint64_t size() const override {
      return content_->bytes.size();
    }

    bool read(uint64_t offset, std::span<std::byte> to,
              source from) const override {
      owner_.slow_reads += from != source::cache ? 1 : 0;
      if (offset + to.size() > size()
          || (from == source::cache
              && owner_.rng_() % 100 >= owner_.percent_cached))
        return false;
      std::copy_n(content_->bytes.data() + offset, to.size(), to.data());
      return true;
    }

    void prefetch(uint64_t, size_t) const override {
      // nop
    }

    void write(uint64_t offset, raft::bytes_view from) override {
      // A full disk still takes a part.
      auto is_cut = offset + from.size() > size()
                    && (owner_.is_over_quota || owner_.is_full());
      from = from.first(is_cut ? from.size() / 2 : from.size());
      content_->bytes.resize(std::max(size(), offset + from.size()));
      std::ranges::copy(from, content_->bytes.data() + offset);
      for (auto i = offset / page;
           !from.empty() && i * page < offset + from.size(); ++i)
        content_->unflushed.insert(i);
      if (is_cut)
        throw std::system_error{ENOSPC, std::generic_category(),
                                "cannot write " + name()};
    }

    void flush() override {
      if (content_->has_lost_a_write)
        throw std::system_error{EIO, std::generic_category(),
                                "cannot flush " + name()};
      content_->unflushed.clear();
      content_->flushed_size = size();
    }

    bool is_lost() const override {
      return !owner_.named.contains(number);
    }

  private:
    memory_values& owner_;
    std::shared_ptr<content> content_;
  };

  class disk final : public value_disk {
  public:
    explicit disk(memory_values& owner) : owner_(owner) {
      // nop
    }

    bool is_lasting() const override {
      return true;
    }

    std::vector<uint64_t> list() override {
      std::vector<uint64_t> result;
      for (auto& [number, x] : owner_.named)
        result.push_back(number);
      return result;
    }

    value_file_ptr open(uint64_t number) override {
      if (!owner_.named.contains(number))
        throw std::system_error{ENOENT, std::generic_category(),
                                "cannot open file " + std::to_string(number)};
      return std::make_shared<file>(owner_, number);
    }

    value_file_ptr create(uint64_t number) override {
      if (!owner_.named.emplace(number, std::make_shared<content>()).second)
        throw std::system_error{EEXIST, std::generic_category(),
                                "cannot create file " + std::to_string(number)};
      return open(number);
    }

    void remove(uint64_t number) override {
      owner_.removed += owner_.named.erase(number);
    }

    void flush_names() override {
      if (owner_.lacks_descriptors)
        throw std::system_error{EMFILE, std::generic_category(),
                                "cannot open the folder"};
      owner_.flushed_names_ = owner_.named;
    }

    std::optional<uint64_t> free_bytes() const override {
      return owner_.is_full() ? 0 : owner_.capacity - owner_.size();
    }

  private:
    memory_values& owner_;
  };

  std::mt19937_64 rng_;
  std::map<uint64_t, std::shared_ptr<content>> flushed_names_;
};

} // namespace kvnode::testing
