#include "kvnode/store/kv_store.hpp"

#include "kvnode/store/checkpoint_view.hpp"
#include "kvnode/store/kv_loader.hpp"
#include "kvnode/store/kv_transaction.hpp"
#include "kvnode/store/kv_view.hpp"
#include "kvnode/store/sparing_view.hpp"

#include <algorithm>
#include <chrono>
#include <stdexcept>
#include <utility>

namespace kvnode {

namespace {

/// How many changes a compaction frees itself, in a few milliseconds. Later writes
/// free the others.
constexpr size_t freed_by_compaction = 16'384;

/// A piece of upkeep frees so many, which takes about a millisecond.
constexpr size_t freed_by_upkeep = 2048;

/// The memory that a lease, or one of its keys, takes while a list is written as JSON.
constexpr uint64_t cost_of_listed = 256;

uint64_t cost_of_listing(const std::vector<std::string_view>& keys) {
  constexpr uint64_t size_of_escape = 6;
  auto result = keys.size() * cost_of_listed;
  for (auto key : keys)
    for (auto x : key)
      result += static_cast<unsigned char>(x) < ' ' ? size_of_escape : 1;
  return result;
}

/// @param current The version of the key; zero: there is no such key.
bool holds(const condition& only, version_t current) {
  switch (only.kind) {
    case condition::kind_t::always:
      return true;
    case condition::kind_t::absent:
      return !current;
    case condition::kind_t::present:
      return static_cast<bool>(current);
    case condition::kind_t::version:
      return current && current == only.version;
  }
  return false;
}

raft::in_machine::disk_wait wait_for(value_fetch_ptr fetch) {
  return [fetch = std::move(fetch)] { return fetch->is_finished(); };
}

} // namespace

kv_store::kv_store(std::shared_ptr<kv_content> content, bool has_own_thread,
                   store_clock clock)
  : content_(std::move(content)),
    has_own_thread_(has_own_thread),
    clock_(clock ? std::move(clock) : std::chrono::steady_clock::now) {
  auto empty = std::make_shared<kv_state>(content_->folder());
  content_->swap(empty);
}

raft::bytes kv_store::apply_entry(const raft::entry_info& entry,
                                  raft::bytes_view payload) {
  value_reader reader;
  return run_command({entry, payload, reader}).value();
}

raft::bytes kv_store::try_apply(const raft::entry_info& entry,
                                raft::bytes_view payload,
                                raft::in_machine::disk_wait& wait) {
  if (!state().values->takes_commands()) [[unlikely]] {
    wait = [values = state().values] { return values->takes_commands(); };
    return {};
  }
  value_reader reader{value_reader::patience::gives_up};
  try {
    auto result = run_command({entry, payload, reader});
    state().damage.blocks_log.store(false, std::memory_order_relaxed);
    if (!result)
      wait = wait_for(reader.fetch(fetch_kind::at_once));
    return std::move(result).value_or(raft::bytes{});
  } catch (const damaged_value&) {
    // The member goes on voting and storing entries until the others can do without it.
    state().damage.blocks_log = true;
    wait = [of = content_->state(), before = state().damage.repaired()] {
      return of->damage.repaired() != before;
    };
    return {};
  }
}

std::optional<raft::bytes> kv_store::run_command(origin entry) {
  auto any = decode_any_command(entry.payload);
  if (!any)
    throw std::runtime_error{"invalid kvnode command: " + any.error().text};
  see_term(entry.term);
  content_->exports.limit_memory(state());
  content_->comparisons().keep_pace(entry.payload.size());
  std::optional<raft::bytes> result;
  if (auto* cmd = std::get_if<command>(&*any)) {
    result = encode(write(*cmd, entry.index));
  } else {
    entry.by = sender_of(entry.payload, raft::request_kind::command);
    result = serve(std::get<store_request>(*any), entry);
  }
  content_->publish_usage();
  return result;
}

raft::bytes kv_store::query(raft::bytes_view payload) {
  if (export_table::is_query(payload)) {
    content_->exports.serve(payload, content_->state(),
                            content_->comparisons().is_wrong());
    return {};
  }
  value_reader reader;
  return run_query({{}, payload, reader}).value();
}

raft::bytes kv_store::try_query(raft::bytes_view payload,
                                raft::in_machine::disk_wait& wait) {
  if (export_table::is_query(payload)) {
    if (auto fetch = content_->exports.serve(
          payload, content_->state(), content_->comparisons().is_wrong()))
      wait = wait_for(std::move(fetch));
    return {};
  }
  value_reader reader{value_reader::patience::gives_up};
  auto result = run_query({{}, payload, reader});
  if (!result)
    wait = wait_for(reader.fetch(fetch_kind::in_turn));
  return std::move(result).value_or(raft::bytes{});
}

std::optional<raft::bytes> kv_store::run_query(origin query) {
  auto any = decode_any_query(query.payload);
  if (!any)
    return raft::bytes{};
  if (auto* request = std::get_if<store_request>(&*any)) {
    if (kind_of(*request) == raft::request_kind::command)
      return raft::bytes{};
    query.by = sender_of(query.payload, raft::request_kind::query);
    return serve(*request, query);
  }
  if (state().users.is_enabled())
    return encode(answer{.kind = answer::kind_t::user_needed});
  auto& asked = std::get<kvnode::query>(*any);
  answer found;
  try {
    found = asked.op == kvnode::query::op_t::get ? get(asked.key, query.reader)
                                                 : list(asked, query.reader);
  } catch (const damaged_value&) {
    return encode(answer{.kind = answer::kind_t::value_damaged});
  }
  if (query.reader.missed() > 0)
    return std::nullopt;
  auto result = encode(found);
  if (!may_give(result, query.payload, raft::request_kind::query))
    return encode(answer{.kind = answer::kind_t::busy});
  return result;
}

// -- snapshots and checkpoints ------------------------------------------------

std::unique_ptr<raft::state_view> kv_store::view() {
  // With checkpoints, only another member needs this snapshot, and it can wait.
  if (content_->version() > 3)
    return std::make_unique<sparing_view>(content_->state());
  return std::make_unique<kv_view>(content_->state());
}

std::unique_ptr<raft::state_loader> kv_store::loader() {
  // This snapshot has replaced the checkpoint. The new values may need the space of the old ones.
  content_->folder()->keep_only({});
  content_->comparisons().forget_state();
  return std::make_unique<kv_loader>(*content_, clock_, value_form::whole,
                                     listener_);
}

std::unique_ptr<raft::state_view> kv_store::take_checkpoint() {
  return std::make_unique<checkpoint_view>(content_->state(), listed_files_);
}

void kv_store::checkpoint_stored() {
  content_->folder()->keep_only(listed_files_);
}

std::function<bool()> kv_store::test_of_doubt() const {
  return [weak = std::weak_ptr{content_}] {
    auto content = weak.lock();
    return !content || content->comparisons().is_wrong();
  };
}

std::unique_ptr<raft::state_loader> kv_store::checkpoint_loader() {
  content_->comparisons().forget_state();
  return std::make_unique<kv_loader>(*content_, clock_, value_form::reference,
                                     listener_);
}

// -- limits -------------------------------------------------------------------

bool kv_store::refuses_growth(store_size added, store_size removed) {
  auto size = state().size();
  if (!exceeds_limits(size, size - removed + added, state().limits()))
    return false;
  content_->publish_usage(true);
  return true;
}

bool kv_store::may_give(const raft::bytes& answer, raft::bytes_view payload,
                        raft::request_kind kind) const {
  if (answer.size() < answer_budget::large || !answers_)
    return true;
  if (kind == raft::request_kind::command && !answers_->is_awaited(payload))
    return false;
  return answers_->take(answer.size(), kind, clock_());
}

// -- version 1 ----------------------------------------------------------------

answer kv_store::write(const command& cmd, raft::index_t index) {
  // It names no sender.
  if (state().users.is_enabled())
    return {.kind = answer::kind_t::user_needed};
  hashed_name name{cmd.key};
  auto* key = state().find(name);
  auto exists = key != nullptr && is_live(key->newest);
  auto current = exists ? key->newest->modified() : version_t{};
  if (!holds(cmd.only, current))
    return {.kind = answer::kind_t::precondition_failed, .version = current};
  auto is_put = cmd.op == command::op_t::put;
  if (!is_put && !exists)
    return {.kind = answer::kind_t::not_found};
  if (is_put
      && refuses_growth(size_with_value(cost_of_key + cmd.key.size(),
                                        cmd.value.size()),
                        exists ? kv_state::cost_of(*key) : store_size{}))
    return {.kind = answer::kind_t::no_space};
  kv_writer writer{*content_, index, kv_writer::extent::one_key};
  if (is_put)
    writer.put(name, key, raft::as_text(cmd.value), lease_id{});
  else
    writer.erase(*key);
  writer.commit();
  return {.kind = answer::kind_t::done,
          .version = is_put ? index : version_t{}};
}

answer kv_store::get(std::string_view key, value_reader& reader) const {
  auto* found = state().find(hashed_name{key});
  if (found == nullptr || found->newest->is_delete())
    return {.kind = answer::kind_t::not_found};
  auto record = reader.load(state(), found->newest->record(key));
  return {.kind = answer::kind_t::found,
          .version = record.modified,
          .value = raft::as_bytes(record.value)};
}

answer kv_store::list(const kvnode::query& wanted, value_reader& reader) const {
  answer result;
  result.kind = answer::kind_t::page;
  size_t taken = 0;
  for (auto at = state().live().from(std::max(wanted.prefix, wanted.start));
       at.get() != nullptr && at.get()->name().starts_with(wanted.prefix);
       at.next()) {
    auto found = at.get()->newest->record(at.get()->name());
    taken += found.key.size() + found.value.size;
    if (result.items.size() == wanted.limit
        || (taken > max_page_bytes && !result.items.empty())) {
      result.next = found.key;
      break;
    }
    result.items.push_back({found.key, found.modified,
                            raft::as_bytes(reader.load(state(), found).value)});
  }
  return result;
}

// -- the switch ---------------------------------------------------------------

void kv_store::upgrade_state(const raft::entry_info& entry) {
  // Later versions only add to the state.
  if (entry.version > 2)
    return;
  content_->exports.end_all();
  content_->collect_garbage(SIZE_MAX);
  // Without keys, it is as if it had always been empty. So clients of a new cluster
  // can watch from revision 1.
  state().history.set_bounds(
    {.compacted = size() == 0 ? version_t{} : entry.index,
     .newest = std::max(entry.index, state().history.bounds().newest),
     .has_history = true});
  content_->wake_waiters();
}

void kv_store::enter_version(uint64_t version) {
  // A group that a later program has founded begins without an upgrade.
  if (version > 1 && !state().history.bounds().has_history)
    upgrade_state({.index = state().history.bounds().newest, .term = {}});
  content_->enter_version(version);
}

// -- version 2 ----------------------------------------------------------------

std::optional<raft::bytes> kv_store::serve(const store_request& x,
                                           const origin& entry) {
  auto& bounds = state().history.bounds();
  auto is_command = static_cast<bool>(entry.index);
  std::optional result
    = store_result{.error = bounds.has_history
                              ? state().users.judge(entry.by, x, state().leases)
                              : store_error::not_switched};
  try {
    if (result->error == store_error::none)
      result = std::visit(
        [&](auto& y) -> std::optional<store_result> { return on(y, entry); },
        x);
  } catch (const damaged_value&) {
    if (is_command)
      throw;
    result = {.error = store_error::value_damaged};
  }
  if (!result)
    return std::nullopt;
  result->revision = bounds.newest;
  result->compacted = bounds.compacted;
  auto encoded = encode_result(*result);
  // The member's own jobs ask these, and must not wait for clients that read slowly.
  if (is_any_of<due_leases, describe_store>(x)
      || may_give(encoded, entry.payload,
                  is_command ? raft::request_kind::command
                             : raft::request_kind::query))
    return encoded;
  return encode_result(
    {.error = is_command ? store_error::result_dropped : store_error::busy,
     .revision = bounds.newest,
     .compacted = bounds.compacted});
}

std::optional<store_result> kv_store::on(const transaction& x,
                                         const origin& entry) {
  auto limits = limits_of(x);
  limits.result_bytes = std::min(limits.result_bytes, state().limits().result);
  limits.sorted_bytes = std::max(state().limits().memory / 4,
                                 state().limits().result);
  // Only members with version 4 tell this limit. Unlike the version, it is part of the
  // state, so the replay of an archive knows it, too.
  limits.counts_as_before = entry.index
                            && state().limits().memory == UINT64_MAX;
  value_access values{entry.reader};
  if (answers_)
    limits.page_bytes = answers_->limit();
  if (answers_ && entry.index)
    values.is_awaited = [this, &entry] {
      return answers_->is_awaited(entry.payload);
    };
  auto result = run_transaction(*content_, values, x, entry.index, clock_,
                                limits, entry.by);
  if (result && result->error == store_error::no_space)
    content_->publish_usage(true);
  return result;
}

store_result kv_store::on(const compact_history& x, const raft::entry_info&) {
  auto& bounds = state().history.bounds();
  if (x.revision > bounds.newest)
    return {.error = store_error::future_revision};
  if (bounds.compacted && x.revision <= bounds.compacted)
    return {.error = store_error::compacted};
  state().history.compact(x.revision);
  content_->collect_garbage(freed_by_compaction);
  return {};
}

store_result kv_store::on(const member_record& x,
                          const raft::entry_info& entry) {
  are_ages_wanted_ = are_ages_wanted_ || x.wants_lease_ages;
  // The leader of a later term has given all leases their full time.
  if (!x.lease_ages.empty() && x.timed_in == term_) {
    state().leases.take_ages(x.lease_ages, clock_());
    are_ages_wanted_ = false;
    aged_at_ = entry.index;
  }
  if (x.name.empty() && x.client_urls.empty())
    state().member_records.erase(x.id);
  else
    state().member_records[x.id] = {std::string{x.name},
                                    std::string{x.client_urls}, x.limits};
  state().update_limits();
  return {};
}

store_result kv_store::on(const user_change& x, const raft::entry_info& entry) {
  return {.error = content_->change_users(x, entry.index)};
}

store_result kv_store::on(describe_store, const raft::entry_info&) const {
  store_result result{.keys = size(),
                      .live_bytes = state().live_bytes(),
                      .history_bytes = state().history.bytes()};
  for (auto& [id, record] : state().member_records)
    result.members.push_back(
      {id, record.name, record.client_urls, record.limits});
  return result;
}

std::optional<store_result> kv_store::on(const hash_store& x,
                                         const origin& query) const {
  if (auto error = check_revision(state(), x.revision);
      error != store_error::none)
    return store_result{.error = error};
  auto revision = x.revision ? x.revision : state().history.bounds().newest;
  uint64_t hash = 0;
  uint64_t steps = 0;
  for (auto at = state().all_from(""); auto* key = at.get(); at.next())
    if (auto* version = version_at(*key, revision, steps)) {
      auto y = version->record(key->name());
      hash = sip_hash({hash ^ y.writes, y.modified.value}, y.key);
      auto value = x.by_checksums ? ""
                                  : query.reader.peek(state(), y).value_or("");
      hash ^= x.by_checksums ? uint64_t{y.value.size} << 32 | y.value.checksum
                             : 0;
      hash = sip_hash({hash ^ static_cast<uint64_t>(y.lease), y.created.value},
                      value);
    }
  if (query.reader.missed() > 0)
    return std::nullopt;
  // Never zero, which JSON would leave out.
  return store_result{
    .hash = std::max(static_cast<uint32_t>(hash), uint32_t{1})};
}

// -- comparisons --------------------------------------------------------------

store_result kv_store::on(compare_states, const raft::entry_info& entry) {
  // Members of 0.3.0 hash the values themselves.
  auto form = content_->version() > 3 ? value_form::checksum
                                      : value_form::whole;
  content_->comparisons().begin(entry.index, state().history.bounds().newest,
                                std::make_unique<kv_view>(content_->state(),
                                                          form));
  return {};
}

store_result kv_store::on(const report_hash& x, const raft::entry_info&) {
  content_->comparisons().add(x);
  return {};
}

store_result kv_store::on(const comparison_verdict& x,
                          const raft::entry_info&) {
  content_->comparisons().add(x);
  return {};
}

store_result kv_store::on(hash_piece, const raft::entry_info&) {
  content_->comparisons().hash_more();
  return {};
}

// -- upkeep -------------------------------------------------------------------

store_result kv_store::on(upkeep_piece, const raft::entry_info&) {
  // A disk may get short without any command.
  content_->exports.limit_memory(state());
  content_->upkeep().do_piece(state(), [this](bool takes_all) {
    return content_->collect_garbage(freed_by_upkeep, !takes_all);
  });
  content_->publish_usage();
  return {};
}

store_result kv_store::on(const value_repair& x, const raft::entry_info&) {
  content_->upkeep().take(x, state());
  return {};
}

// -- leases -------------------------------------------------------------------

/// Nobody could renew a lease while there was no leader.
void kv_store::see_term(raft::term_t term) {
  if (term <= term_)
    return;
  term_ = term;
  state().leases.restart_all(clock_());
}

void kv_store::end_lease(lease_id id, raft::index_t index) {
  kv_writer writer{*content_, index, kv_writer::extent::many_keys};
  for (auto name : state().leases.find(id)->keys)
    writer.erase(*state().find(hashed_name{name}));
  writer.commit();
  state().leases.erase(id);
}

store_result kv_store::on(const grant_lease& x, const origin& entry) {
  auto& leases = state().leases;
  if (x.seconds > max_lease_seconds)
    return {.error = store_error::lease_too_long};
  if (leases.find(x.id) != nullptr)
    return {.error = store_error::lease_exists};
  if (refuses_growth(size_with_value(cost_of_lease)))
    return {.error = store_error::no_space};
  auto id = leases.grant(x.id,
                         {.seconds = x.seconds,
                          .renewed = entry.index,
                          .owner = std::string{entry.by.prefix}},
                         clock_(), entry.by.salt);
  return {.leases = {{id, leases.find(id)->seconds}}};
}

store_result kv_store::on(const renew_lease& x, const origin& entry) {
  auto* lease = state().leases.find(x.id);
  if (lease == nullptr)
    return {.error = store_error::lease_not_found};
  if (!may_see(*lease, entry.by.prefix))
    return {.error = store_error::denied};
  state().leases.renew(x.id, entry.index, clock_());
  return {.leases = {{x.id, lease->seconds}}};
}

store_result kv_store::on(const revoke_lease& x,
                          const raft::entry_info& entry) {
  auto* lease = state().leases.find(x.id);
  if (lease == nullptr)
    return {.error = store_error::lease_not_found};
  if (!may_attach(*lease, x.only_prefix))
    return {.error = store_error::denied};
  end_lease(x.id, entry.index);
  return {};
}

store_result kv_store::on(const expire_lease& x,
                          const raft::entry_info& entry) {
  auto* lease = state().leases.find(x.id);
  if (lease == nullptr)
    return {.error = store_error::lease_not_found};
  if (lease->renewed > x.renewed || entry.term != x.term)
    return {.error = store_error::denied};
  end_lease(x.id, entry.index);
  return {};
}

store_result kv_store::on(const describe_lease& x, const origin& query) const {
  auto* lease = state().leases.find(x.id);
  if (lease == nullptr)
    return {.error = store_error::lease_not_found};
  auto prefix = query.by.prefix;
  if (!may_see(*lease, prefix))
    return {.error = store_error::denied};
  lease_record found{x.id, lease->seconds,
                     lease_table::seconds_left(*lease, clock_())};
  if (x.wants_keys)
    for (auto at = lease->keys.lower_bound(prefix);
         at != lease->keys.end() && at->starts_with(prefix); ++at)
      found.keys.push_back(*at);
  if (cost_of_listing(found.keys) > state().limits().result)
    return {.error = store_error::too_much};
  return {.leases = {std::move(found)}};
}

store_result kv_store::on(list_leases, const raft::entry_info&) const {
  if (state().leases.all().size() * cost_of_listed > state().limits().result)
    return {.error = store_error::too_much};
  store_result result;
  auto now = clock_();
  state().leases.by_end([&](lease_id id, const stored_lease& x) {
    result.leases.push_back({id, x.seconds, lease_table::seconds_left(x, now)});
  });
  return result;
}

store_result kv_store::on(const due_leases& x, const raft::entry_info&) {
  see_term(x.term);
  auto& leases = state().leases;
  store_result result{.lease_count = leases.all().size(),
                      .aged_at = aged_at_,
                      .has_loaded_leases = std::exchange(leases.is_loaded,
                                                         false)};
  if (x.term == term_)
    result.due = leases.due(x, clock_());
  // Only a leader asks for any that are due.
  if (x.term == term_ && x.limit > 0 && are_ages_wanted_)
    result.lease_ages = leases.ages(clock_());
  return result;
}

} // namespace kvnode
