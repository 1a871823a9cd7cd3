#pragma once

// A store of version 2, its clock, and its results as text.

#include "kvnode/support/kv_fixture.hpp"

#include <deque>
#include <memory>
#include <string>
#include <utility>

namespace kvnode::testing {

/// Returns "KEY=VALUE(CREATED,MODIFIED,WRITES)", and "@LEASE" if there is one.
inline std::string show(const key_record& x) {
  using std::to_string;
  return std::string{x.key} + "=" + std::string{x.value} + "("
         + to_string(x.created.value) + "," + to_string(x.modified.value) + ","
         + to_string(x.writes) + ")"
         + (x.lease != 0 ? "@" + to_string(x.lease) : "");
}

inline std::string show(const key_change& x) {
  return show(x.before) + ">" + show(x.now) + " ";
}

inline std::string show(const stored_key_change& x) {
  return show(value_reader{}.load(x));
}

/// Runs a transaction as a store does, but with these limits.
inline store_result run_with(value_reader& reader, kv_content& content,
                             const transaction& x, version_t entry,
                             transaction_limits limits) {
  return run_transaction(
           content, {reader}, x, entry, [] { return raft::time_point{}; },
           limits)
    .value();
}

/// Returns the keys of the records, one after the other.
inline std::string keys_in(const part_result& x) {
  std::string result;
  for (auto& record : x.records)
    result += record.key;
  return result;
}

constexpr key_range all_keys{{"\0", 1}, {"\0", 1}};

struct store_fixture {
  /// The switch is entry 1, unless `switches` is false.
  explicit store_fixture(bool switches = true,
                         std::shared_ptr<value_folder> values
                         = std::make_shared<value_folder>(),
                         uint64_t kept_garbage = 0)
    : shared(std::make_shared<kv_content>(kept_garbage, std::move(values))) {
    if (switches)
      upgrade();
  }

  void upgrade() {
    store.upgrade_state({.index = ++last, .term = term, .version = 2});
    store.enter_version(2);
  }

  /// The result is valid for as long as the fixture.
  store_result ask(const store_request& x) {
    auto payload = encode_request(x);
    auto& answer = answers.emplace_back(
      kind_of(x) == raft::request_kind::command ? apply(payload)
                                                : store.query(payload));
    return *decode_result(answer);
  }

  bytes apply(const bytes& payload) {
    return store.apply_entry({.index = ++last, .term = term}, payload);
  }

  store_result run(transaction_part x) {
    return ask(transaction{.success = {std::move(x)}});
  }

  /// Returns the result of a part that must not fail.
  part_result one(transaction_part x) {
    auto result = run(std::move(x));
    REQUIRE(result.error == store_error::none);
    return result.transaction.parts.at(0);
  }

  void put(std::string_view key, std::string_view value = "v",
           lease_id lease = 0) {
    one(put_key{key, value, lease});
  }

  /// Returns all keys at a revision, each followed by a space.
  std::string dump(uint64_t revision = 0) {
    std::string result;
    for (auto& x : one(read_keys{all_keys, version_t{revision}}).records)
      result += show(x) + " ";
    return result;
  }

  std::string changes_from(uint64_t revision) const {
    std::string result;
    shared->read(
      version_t{revision},
      [&](const stored_key_change& x) { result += show(x); },
      [] { return true; });
    return result;
  }

  raft::time_point now{};
  std::shared_ptr<kv_content> shared;
  kv_store store{shared, false, [this] { return now; }};
  index_t last{};
  raft::term_t term{1};
  std::deque<bytes> answers;
};

} // namespace kvnode::testing
