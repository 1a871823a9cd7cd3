#pragma once

#include "kvnode/store/answer_budget.hpp"
#include "kvnode/store/kv_codec.hpp"
#include "kvnode/store/kv_content.hpp"
#include "kvnode/store/kv_loader.hpp"
#include "kvnode/store/kv_requests.hpp"
#include "kvnode/store/kv_transaction.hpp"

#include <caf/raft/state_machine.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace kvnode {

/// The replicated map (docs/store/model.md): keys and values are bytes, and a value's
/// version is the index of the entry that wrote it. kv_codec.hpp has the commands,
/// queries and answers of version 1, kv_requests.hpp those that later ones add.
class kv_store : public raft::state_machine,
                 private raft::in_machine::checkpoints {
public:
  /// The maximum size of the keys and values in a page, in bytes; a page has at
  /// least one item.
  static constexpr size_t max_page_bytes = 1 << 20;

  kv_store() : kv_store(std::make_shared<kv_content>()) {
    // nop
  }

  /// @param content        Where to keep the state, which begins empty.
  /// @param has_own_thread Whether to apply commands on a thread of its own.
  /// @param clock          Times the leases; by default the steady clock.
  explicit kv_store(std::shared_ptr<kv_content> content,
                    bool has_own_thread = false, store_clock clock = {});

  raft::bytes apply(raft::index_t index, raft::bytes_view payload) override {
    return apply_entry({.index = index, .term = {}}, payload);
  }

  /// @throws std::runtime_error if the payload is not a valid command: the
  ///         members must not diverge.
  raft::bytes apply_entry(const raft::entry_info& entry,
                          raft::bytes_view payload) override;

  /// @returns Empty bytes if the payload is not a valid query.
  raft::bytes query(raft::bytes_view payload) override;

  raft::bytes try_apply(const raft::entry_info& entry, raft::bytes_view payload,
                        raft::in_machine::disk_wait& wait) override;

  raft::bytes try_query(raft::bytes_view payload,
                        raft::in_machine::disk_wait& wait) override;

  /// A checkpoint has only what is in memory.
  uint64_t bytes_of_kept_history() const override {
    return is_lasting_ && content_->version() >= first_version()
             ? state().history_memory()
             : state().history.bytes();
  }

  /// Null if the values are in temporary files.
  raft::in_machine::checkpoints* own_checkpoints() override {
    return is_lasting_ ? this : nullptr;
  }

  std::unique_ptr<raft::state_loader> checkpoint_loader() override;

  std::unique_ptr<raft::state_view> view() override;

  /// Loads the snapshots of all versions.
  std::unique_ptr<raft::state_loader> loader() override;

  bool quick() const override {
    return !has_own_thread_;
  }

  /// Leaves queries to the store, which refuses them with `not_switched`.
  raft::in_machine::versions runnable_versions() const override {
    return {.oldest = 1, .newest = 4, .of_command = version_of_command};
  }

  void upgrade_state(const raft::entry_info& entry) override;

  void enter_version(uint64_t version) override;

  /// From now on, large answers are given only if this budget allows it.
  void limit_answers(std::shared_ptr<answer_budget> budget) {
    answers_ = std::move(budget);
  }

  void listen(store_listener listener) {
    listener_ = std::move(listener);
  }

  size_t size() const {
    return state().live().size();
  }

protected:
  /// The simulation lowers these, so that its small pages reach them.
  virtual transaction_limits limits_of(const transaction&) const {
    return {};
  }

private:
  /// One attempt at a request. The entry is empty for a query.
  struct origin : raft::entry_info {
    raft::bytes_view payload;
    value_reader& reader;
    request_sender by{};
  };

  /// Until then, a member can go back to 0.3.0.
  uint64_t first_version() const override {
    return 4;
  }

  std::unique_ptr<raft::state_view> take_checkpoint() override;
  void checkpoint_stored() override;
  std::function<bool()> test_of_doubt() const override;

  // These return nothing if the reader has missed values.
  std::optional<raft::bytes> run_command(origin entry);
  std::optional<raft::bytes> run_query(origin query);
  std::optional<raft::bytes> serve(const store_request& x, const origin& entry);
  std::optional<store_result> on(const transaction& x, const origin& entry);
  std::optional<store_result> on(const hash_store& x,
                                 const origin& query) const;

  kv_state& state() const {
    return *content_->state();
  }

  answer write(const command& cmd, raft::index_t index);
  answer get(std::string_view key, value_reader& reader) const;
  answer list(const kvnode::query& wanted, value_reader& reader) const;
  bool refuses_growth(store_size added, store_size removed = {});
  bool may_give(const raft::bytes& answer, raft::bytes_view payload,
                raft::request_kind kind) const;
  void see_term(raft::term_t term);
  void end_lease(lease_id id, raft::index_t index);

  store_result on(const grant_lease& x, const origin& entry);
  store_result on(const renew_lease& x, const origin& entry);
  store_result on(const revoke_lease& x, const raft::entry_info& entry);
  store_result on(const expire_lease& x, const raft::entry_info& entry);
  store_result on(const compact_history& x, const raft::entry_info&);
  store_result on(const member_record& x, const raft::entry_info& entry);
  store_result on(const describe_lease& x, const origin& query) const;
  store_result on(list_leases, const raft::entry_info&) const;
  store_result on(describe_store, const raft::entry_info&) const;
  store_result on(const due_leases& x, const raft::entry_info&);
  store_result on(compare_states, const raft::entry_info& entry);
  store_result on(const report_hash& x, const raft::entry_info&);
  store_result on(const comparison_verdict& x, const raft::entry_info&);
  store_result on(hash_piece, const raft::entry_info&);
  store_result on(upkeep_piece, const raft::entry_info&);
  store_result on(const value_repair& x, const raft::entry_info&);
  store_result on(const user_change& x, const raft::entry_info& entry);

  std::shared_ptr<kv_content> content_;
  bool has_own_thread_ = false;
  store_clock clock_;
  std::shared_ptr<answer_budget> answers_;
  store_listener listener_;
  bool is_lasting_ = content_->folder()->disk().is_lasting();
  /// The files of the checkpoint that was taken last.
  value_folder::number_set listed_files_;
  /// No lease's time has begun before this member saw this term.
  raft::term_t term_;
  /// A member has asked for the ages of the leases, and no leader has answered.
  bool are_ages_wanted_ = false;
  raft::index_t aged_at_;
};

} // namespace kvnode
