// A state machine with a disk of its own: keys and values in LMDB.
// docs/library/own_disk.md explains it.

#pragma once

#include "caf/raft/list.hpp"
#include "caf/raft/state_machine.hpp"

#include "database.hpp"

#include <array>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace example {

/// Answered with the new size of the value; none if the key is invalid.
struct append {
  std::string key;
  std::string text;
};

/// Answered with whether the key had a value.
struct erase {
  std::string key;
};

struct get {
  std::string key;
};

/// The state on disk is always that after one entry, and has the index of that
/// entry. It may be old: the log of the library has the rest.
/// So changes wait in memory, and many share one transaction and its flush.
class store {
public:
  using commands = caf::raft::list<append, erase>;
  using queries = caf::raft::list<get>;

  struct options {
    size_t commands_per_commit = 1000;
    /// Without flushes, a power failure can damage the files. Only for tests.
    bool flushes = true;
  };

  store(const std::filesystem::path& directory, options how)
    : how_(how),
      env_(open_environment(directory, 3, how.flushes ? 0 : MDB_NOSYNC)) {
    transaction txn{env_};
    meta_ = txn.open("meta");
    tables_ = {txn.open("0"), txn.open("1")};
    applied_.value
      = std::stoull(std::string{txn.get(meta_, "applied").value_or("0")});
    current_ = txn.get(meta_, "current") == "1" ? 1 : 0;
    txn.commit();
  }

  std::optional<uint64_t> apply(caf::raft::index_t index, const append& x) {
    auto value = query({x.key}).value_or("") + x.text;
    auto size = value.size();
    change(index, x.key, std::move(value));
    return is_valid(x.key) ? std::optional<uint64_t>{size} : std::nullopt;
  }

  bool apply(caf::raft::index_t index, const erase& x) {
    auto had_value = query({x.key}).has_value();
    change(index, x.key, std::nullopt);
    return had_value;
  }

  std::optional<std::string> query(const get& x) const {
    if (!is_valid(x.key))
      return std::nullopt;
    if (auto i = changes_.find(x.key); i != changes_.end())
      return i->second;
    transaction txn{env_, MDB_RDONLY};
    return std::optional<std::string>{txn.get(tables_[current_], x.key)};
  }

  caf::raft::index_t applied_index() const {
    return applied_;
  }

  /// With this function, the library keeps no snapshots. It calls it before it shortens its log.
  caf::raft::index_t make_durable() {
    commit();
    return applied_;
  }

  /// For another member or a backup.
  std::unique_ptr<caf::raft::state_view> view() {
    commit();
    return std::make_unique<reader>(*this);
  }

  std::unique_ptr<caf::raft::state_loader> loader() {
    return std::make_unique<writer>(*this);
  }

private:
  /// LMDB would refuse others, and `apply` must not throw for what a client sends.
  static bool is_valid(const std::string& key) {
    return !key.empty() && key.size() <= 511;
  }

  void change(caf::raft::index_t index, const std::string& key,
              std::optional<std::string> value) {
    constexpr size_t max_waiting_bytes = 16 << 20;
    applied_ = index;
    waiting_bytes_ += value ? value->size() : 0;
    if (is_valid(key))
      changes_[key] = std::move(value);
    if (++waiting_ >= how_.commands_per_commit
        || waiting_bytes_ > max_waiting_bytes)
      commit();
  }

  void commit() {
    transaction txn{env_};
    for (auto& [key, value] : changes_)
      if (value)
        txn.put(tables_[current_], key, *value);
      else
        txn.erase(tables_[current_], key);
    txn.put(meta_, "applied", std::to_string(applied_.value));
    txn.commit();
    forget_changes();
  }

  void forget_changes() {
    changes_.clear();
    waiting_ = waiting_bytes_ = 0;
  }

  // A snapshot is a sequence of pairs, each as "KEYSIZE VALUESIZE\nKEYVALUE". The
  // last one has no key, and the applied index as its value.

  /// A read transaction does not see later commits.
  class reader : public caf::raft::state_view {
  public:
    explicit reader(const store& from)
      : txn_(from.env_, MDB_RDONLY),
        table_(from.tables_[from.current_]),
        last_(std::to_string(from.applied_.value)) {
      // nop
    }

    bool read(caf::raft::bytes& to, size_t wanted) override {
      for (auto end = to.size() + wanted; to.size() < end;) {
        auto [key, value]
          = txn_.after(table_, key_).value_or(transaction::pair{"", last_});
        auto head = std::to_string(key.size()) + ' '
                    + std::to_string(value.size()) + '\n';
        for (auto text : {std::string_view{head}, key, value}) {
          auto part = caf::raft::as_bytes(text);
          to.insert(to.end(), part.begin(), part.end());
        }
        if (key.empty())
          return false;
        key_ = key;
      }
      return true;
    }

  private:
    transaction txn_;
    MDB_dbi table_;
    std::string last_;
    std::string_view key_;
  };

  /// Fills the table that is not in use. One transaction then makes it the state,
  /// so a crash leaves either the old state or the new one.
  class writer : public caf::raft::state_loader {
  public:
    explicit writer(store& to) : to_(to), spare_(1 - to.current_) {
      transaction txn{to_.env_};
      txn.clear(
        to_.tables_[spare_]); // An earlier loader may not have finished.
      txn.commit();
    }

    void write(caf::raft::bytes_view from) override {
      rest_ += caf::raft::as_text(from);
      std::string_view text = rest_;
      transaction txn{to_.env_};
      while (auto x = take_pair(text))
        if (x->first.empty())
          last_ = x->second;
        else
          txn.put(to_.tables_[spare_], x->first, x->second);
      txn.commit();
      rest_.erase(0, rest_.size() - text.size());
    }

    void finish() override {
      if (last_.empty() || !rest_.empty())
        throw std::runtime_error("the snapshot is incomplete");
      caf::raft::index_t applied{std::stoull(last_)};
      transaction txn{to_.env_};
      txn.put(to_.meta_, "applied", last_);
      txn.put(to_.meta_, "current", std::to_string(spare_));
      txn.clear(to_.tables_[to_.current_]);
      txn.commit();
      to_.applied_ = applied;
      to_.current_ = spare_;
      to_.forget_changes();
    }

  private:
    /// @returns None if the pair is not complete yet.
    static std::optional<transaction::pair> take_pair(std::string_view& text) {
      auto end = text.find('\n');
      if (end == std::string_view::npos)
        return std::nullopt;
      std::string head{text.substr(0, end)};
      size_t space = 0;
      auto key_size = std::stoull(head, &space);
      auto value_size = std::stoull(head.substr(space));
      auto body = text.substr(end + 1);
      if (body.size() < key_size || body.size() - key_size < value_size)
        return std::nullopt;
      text = body.substr(key_size + value_size);
      return transaction::pair{body.substr(0, key_size),
                               body.substr(key_size, value_size)};
    }

    store& to_;
    size_t spare_;
    std::string rest_;
    std::string last_;
  };

  options how_;
  environment env_;
  MDB_dbi meta_ = 0;
  std::array<MDB_dbi, 2> tables_{};
  size_t current_ = 0;
  caf::raft::index_t applied_;
  /// The changes since the last commit; none for a key that was erased.
  std::map<std::string, std::optional<std::string>> changes_;
  size_t waiting_ = 0;
  size_t waiting_bytes_ = 0;
};

} // namespace example
