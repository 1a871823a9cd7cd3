#pragma once

#include "kvnode/store/kv_codec.hpp"
#include "kvnode/store/kv_content.hpp"

#include <caf/raft/state_machine.hpp>

#include <functional>
#include <memory>
#include <string_view>

namespace kvnode {

/// The replicated map: keys and values are bytes, and a value's version is the
/// index of the entry that wrote it. kv_codec.hpp has the commands, queries and
/// answers.
class kv_store : public raft::state_machine {
public:
  /// The maximum size of the keys and values in a page, in bytes; a page has at
  /// least one item.
  static constexpr size_t max_page_bytes = 1 << 20;

  kv_store() : kv_store(std::make_shared<kv_content>()) {
    // nop
  }

  /// @param content        Where to keep the state, which begins empty.
  /// @param has_own_thread Whether to apply commands on a thread of its own.
  explicit kv_store(std::shared_ptr<kv_content> content,
                    bool has_own_thread = false,
                    std::function<raft::time_point()> clock = {});

  /// @throws std::runtime_error if the payload is not a valid command: the
  ///         members must not diverge.
  raft::bytes apply(raft::index_t index, raft::bytes_view payload) override;

  /// @returns Empty bytes if the payload is not a valid query.
  raft::bytes query(raft::bytes_view payload) override;

  /// kv_view.hpp describes the format.
  std::unique_ptr<raft::state_view> view() override;

  std::unique_ptr<raft::state_loader> loader() override;

  bool quick() const override {
    return !has_own_thread_;
  }

  size_t size() const {
    return state().order.size();
  }

private:
  using records = kv_state::map;

  kv_state& state() const {
    return *content_->state();
  }

  answer put(raft::index_t index, const command& cmd, size_t part,
             records::iterator at);
  answer erase(size_t part, records::iterator at);
  answer list(const kvnode::query& wanted) const;

  void before_write(std::string_view key, kv_record* old);

  std::shared_ptr<kv_content> content_;
  bool has_own_thread_ = false;
};

} // namespace kvnode
