#include "kvnode/store/comparison_codec.hpp"
#include "kvnode/store/kv_requests.hpp"
#include "kvnode/store/kv_wire.hpp"

#include <kj/debug.h>

#include <algorithm>
#include <variant>
#include <vector>

// For each type, `words_of` returns at least the size of all that its message
// points to, `fill` writes the message, and `read` reads it.

namespace kvnode::kv_wire {

namespace {

size_t words_of(const transaction_part& x);
size_t words_of(const part_result& x);
void fill(schema::Part::Builder to, const transaction_part& x);
void fill(schema::PartResult::Builder to, const part_result& x);

size_t words_of(std::string_view x) {
  return words(x.size());
}

size_t words_of(const key_range& x) {
  return words_of(x.key) + words_of(x.end);
}

/// Returns a value of an enumeration, which a newer kvnode may have extended.
template <class Enum>
Enum known(uint8_t value, Enum last) {
  KJ_REQUIRE(value <= static_cast<uint8_t>(last), "unknown value");
  return static_cast<Enum>(value);
}

// -- transactions -------------------------------------------------------------

size_t words_of(const transaction& x) {
  auto of_part = [](auto& part) { return words_of(part); };
  return capnp::sizeInWords<schema::Transaction>()
         + words_of_list<schema::Comparison>(
           x.comparisons,
           [](auto& y) { return words_of(y.keys) + words_of(y.value); })
         + words_of_list<schema::Part>(x.success, of_part)
         + words_of_list<schema::Part>(x.failure, of_part);
}

size_t words_of(const transaction_part& x) {
  if (auto* put = std::get_if<put_key>(&x))
    return words_of(put->key) + words_of(put->value);
  if (auto* read = std::get_if<read_keys>(&x))
    return capnp::sizeInWords<schema::Read>() + words_of(read->keys);
  if (auto* erase = std::get_if<delete_keys>(&x))
    return words_of(erase->keys);
  return words_of(std::get<transaction>(x));
}

void fill(schema::Comparison::Builder to, const key_comparison& x) {
  to.setKey(blob(x.keys.key));
  to.setEnd(blob(x.keys.end));
  to.setField(static_cast<uint8_t>(x.field));
  to.setRelation(static_cast<uint8_t>(x.relation));
  to.setNumber(x.number);
  to.setValue(blob(x.value));
}

key_comparison read_comparison(schema::Comparison::Reader x) {
  return {
    .keys = {text(x.getKey()), text(x.getEnd())},
    .field = known(x.getField(), key_field::lease),
    .relation = known(x.getRelation(), key_comparison::relation_t::not_equal),
    .number = x.getNumber(),
    .value = text(x.getValue()),
  };
}

void fill(schema::Read::Builder to, const read_keys& x) {
  to.setEnd(blob(x.keys.end));
  to.setRevision(x.revision.value);
  to.setLimit(x.limit);
  to.setSortBy(static_cast<uint8_t>(x.sort_by));
  to.setDescending(x.descending);
  to.setKeysOnly(x.keys_only);
  to.setCountOnly(x.count_only);
  to.setMinModified(x.min_modified.value);
  to.setMaxModified(x.max_modified.value);
  to.setMinCreated(x.min_created.value);
  to.setMaxCreated(x.max_created.value);
  to.setPageBytes(x.page_bytes);
}

read_keys read_range(std::string_view key, schema::Read::Reader x) {
  return {.keys = {key, text(x.getEnd())},
          .revision = version_t{x.getRevision()},
          .limit = x.getLimit(),
          .sort_by = known(x.getSortBy(), key_field::lease),
          .descending = x.getDescending(),
          .keys_only = x.getKeysOnly(),
          .count_only = x.getCountOnly(),
          .min_modified = version_t{x.getMinModified()},
          .max_modified = version_t{x.getMaxModified()},
          .min_created = version_t{x.getMinCreated()},
          .max_created = version_t{x.getMaxCreated()},
          .page_bytes = x.getPageBytes()};
}

void fill(schema::Transaction::Builder to, const transaction& x) {
  auto one = [](auto builder, auto& y) { fill(builder, y); };
  if (!x.comparisons.empty())
    fill_each(to.initComparisons(length(x.comparisons)), x.comparisons, one);
  if (!x.success.empty())
    fill_each(to.initSuccess(length(x.success)), x.success, one);
  if (!x.failure.empty())
    fill_each(to.initFailure(length(x.failure)), x.failure, one);
}

void fill(schema::Part::Builder to, const transaction_part& x) {
  if (auto* put = std::get_if<put_key>(&x)) {
    to.setKey(blob(put->key));
    to.setWantsPrevious(put->wants_previous);
    auto rest = to.initPut();
    rest.setValue(blob(put->value));
    rest.setLease(put->lease);
    rest.setOwnLeaseSeconds(put->own_lease_seconds);
    rest.setKeepsValue(put->keeps_value);
    rest.setKeepsLease(put->keeps_lease);
  } else if (auto* read = std::get_if<read_keys>(&x)) {
    to.setKey(blob(read->keys.key));
    fill(to.initRead(), *read);
  } else if (auto* erase = std::get_if<delete_keys>(&x)) {
    to.setKey(blob(erase->keys.key));
    to.setWantsPrevious(erase->wants_previous);
    to.setDelete(blob(erase->keys.end));
  } else {
    fill(to.initTransaction(), std::get<transaction>(x));
  }
}

transaction read_transaction(schema::Transaction::Reader x, size_t depth);

transaction_part read_part(schema::Part::Reader x, size_t depth) {
  auto key = text(x.getKey());
  if (x.isRead())
    return read_range(key, x.getRead());
  if (x.isDelete())
    return delete_keys{{key, text(x.getDelete())}, x.getWantsPrevious()};
  if (x.isTransaction())
    return read_transaction(x.getTransaction(), depth + 1);
  KJ_REQUIRE(x.isPut(), "unknown part of a transaction");
  auto put = x.getPut();
  return put_key{.key = key,
                 .value = text(put.getValue()),
                 .lease = put.getLease(),
                 .own_lease_seconds = put.getOwnLeaseSeconds(),
                 .wants_previous = x.getWantsPrevious(),
                 .keeps_value = put.getKeepsValue(),
                 .keeps_lease = put.getKeepsLease()};
}

transaction read_transaction(schema::Transaction::Reader x, size_t depth) {
  // `check` refuses its parent. It must not be unreadable: that stops a member.
  if (depth > max_transaction_parts)
    return {};
  auto one = [depth](auto part) { return read_part(part, depth); };
  return {read_each(x.getComparisons(), read_comparison),
          read_each(x.getSuccess(), one), read_each(x.getFailure(), one)};
}

// -- requests -----------------------------------------------------------------

size_t words_of(const std::vector<lease_age>& xs) {
  return words_of_list<schema::LeaseAge>(xs, [](auto&) { return size_t{0}; });
}

size_t words_of(const member_record& x) {
  return words_of(x.name) + words_of(x.client_urls) + words_of(x.lease_ages);
}

size_t words_of_request(const store_request& x) {
  size_t result = capnp::sizeInWords<schema::Request>();
  if (auto* parts = std::get_if<transaction>(&x))
    return result + words_of(*parts);
  if (auto* record = std::get_if<member_record>(&x))
    return result + capnp::sizeInWords<schema::MemberRecord>()
           + words_of(*record);
  if (auto* verdict = std::get_if<comparison_verdict>(&x))
    return result + words_of_verdict(*verdict);
  if (auto* y = std::get_if<user_change>(&x))
    return result + capnp::sizeInWords<schema::UserChange>() + words_of(y->name)
           + words_of(y->text) + words_of(y->end);
  if (auto* y = std::get_if<value_repair>(&x))
    return result + capnp::sizeInWords<schema::Item>() + words_of(y->key)
           + words_of(y->value);
  if (auto* revoke = std::get_if<revoke_lease>(&x))
    result += words_of(revoke->only_prefix);
  return result
         + std::max(capnp::sizeInWords<schema::Lease>(),
                    capnp::sizeInWords<schema::Comparing>());
}

void fill_age(schema::LeaseAge::Builder to, const lease_age& x) {
  to.setRenewed(x.renewed.value);
  to.setMilliseconds(x.milliseconds);
}

lease_age read_age(schema::LeaseAge::Reader x) {
  return {raft::index_t{x.getRenewed()}, x.getMilliseconds()};
}

void fill(schema::MemberRecord::Builder to, const member_record& x) {
  to.setId(x.id.value);
  to.setName(blob(x.name));
  to.setClientUrls(blob(x.client_urls));
  to.setMaxData(x.limits.max_data);
  to.setMaxDataByDisk(x.limits.by_disk);
  to.setMaxByMemory(x.limits.by_memory);
  to.setLacksSpace(x.limits.lacks_space);
  to.setWantsLeaseAges(x.wants_lease_ages);
  if (!x.lease_ages.empty())
    fill_each(to.initLeaseAges(length(x.lease_ages)), x.lease_ages, fill_age);
  to.setTimedIn(x.timed_in.value);
}

member_record read_member_record(schema::MemberRecord::Reader x) {
  return {raft::server_id{x.getId()},
          text(x.getName()),
          text(x.getClientUrls()),
          {x.getMaxData(), x.getMaxDataByDisk(), x.getMaxByMemory(),
           x.getLacksSpace()},
          x.getWantsLeaseAges(),
          read_each(x.getLeaseAges(), read_age),
          raft::term_t{x.getTimedIn()}};
}

void fill(schema::Lease::Builder to, const expire_lease& x) {
  to.setId(x.id);
  to.setRenewed(x.renewed.value);
  to.setTerm(x.term.value);
}

expire_lease read_expiry(schema::Lease::Reader x) {
  return {x.getId(), raft::index_t{x.getRenewed()}, raft::term_t{x.getTerm()}};
}

struct request_filler {
  schema::Request::Builder to;

  void operator()(const transaction& x) {
    fill(to.initTransaction(), x);
  }

  void operator()(const grant_lease& x) {
    auto lease = to.initGrant();
    lease.setId(x.id);
    lease.setSeconds(x.seconds);
  }

  void operator()(const renew_lease& x) {
    to.setRenew(x.id);
  }

  void operator()(const revoke_lease& x) {
    auto lease = to.initRevoke();
    lease.setId(x.id);
    lease.setOnlyPrefix(blob(x.only_prefix));
  }

  void operator()(const expire_lease& x) {
    fill(to.initExpire(), x);
  }

  void operator()(const compact_history& x) {
    to.setCompact(x.revision.value);
  }

  void operator()(const member_record& x) {
    fill(to.initMemberRecord(), x);
  }

  void operator()(const describe_lease& x) {
    auto lease = to.initDescribeLease();
    lease.setId(x.id);
    lease.setWantsKeys(x.wants_keys);
  }

  void operator()(list_leases) {
    to.setListLeases();
  }

  void operator()(describe_store) {
    to.setDescribeStore();
  }

  void operator()(const hash_store& x) {
    to.setHashStore(x.revision.value);
    to.setHashesChecksums(x.by_checksums);
  }

  void operator()(upkeep_piece) {
    to.setUpkeep();
  }

  void operator()(const value_repair& x) {
    auto repair = to.initRepair();
    repair.setKey(blob(x.key));
    repair.setVersion(x.revision.value);
    repair.setValue(blob(x.value));
  }

  void operator()(const due_leases& x) {
    auto due = to.initDueLeases();
    due.setTerm(x.term.value);
    due.setLimit(x.limit);
  }

  void operator()(const user_change& x) {
    auto change = to.initUsers();
    change.setOp(static_cast<uint8_t>(x.op));
    change.setName(blob(x.name));
    change.setText(blob(x.text));
    change.setEnd(blob(x.end));
    change.setNumber(x.number);
    change.setNow(x.now);
  }

  void operator()(const comparison_step auto& x) {
    fill_step(to.initComparing(), x);
  }
};

user_change read_user_change(schema::UserChange::Reader x) {
  return {known(x.getOp(), user_change::op_t::renew_session),
          text(x.getName()),
          text(x.getText()),
          text(x.getEnd()),
          x.getNumber(),
          x.getNow()};
}

store_request read_request(schema::Request::Reader x) {
  switch (x.which()) {
    case schema::Request::TRANSACTION:
      return read_transaction(x.getTransaction(), 0);
    case schema::Request::GRANT:
      return grant_lease{x.getGrant().getId(), x.getGrant().getSeconds()};
    case schema::Request::RENEW:
      return renew_lease{x.getRenew()};
    case schema::Request::REVOKE: {
      auto lease = x.getRevoke();
      return revoke_lease{lease.getId(), text(lease.getOnlyPrefix())};
    }
    case schema::Request::EXPIRE:
      return read_expiry(x.getExpire());
    case schema::Request::COMPACT:
      return compact_history{version_t{x.getCompact()}};
    case schema::Request::MEMBER_RECORD:
      return read_member_record(x.getMemberRecord());
    case schema::Request::DESCRIBE_LEASE: {
      auto lease = x.getDescribeLease();
      return describe_lease{lease.getId(), lease.getWantsKeys()};
    }
    case schema::Request::LIST_LEASES:
      return list_leases{};
    case schema::Request::DESCRIBE_STORE:
      return describe_store{};
    case schema::Request::HASH_STORE:
      return hash_store{version_t{x.getHashStore()}, x.getHashesChecksums()};
    case schema::Request::UPKEEP:
      return upkeep_piece{};
    case schema::Request::REPAIR: {
      auto repair = x.getRepair();
      return value_repair{text(repair.getKey()), version_t{repair.getVersion()},
                          text(repair.getValue())};
    }
    case schema::Request::USERS:
      return read_user_change(x.getUsers());
    case schema::Request::COMPARING:
      return read_step(x.getComparing());
    case schema::Request::DUE_LEASES: {
      auto due = x.getDueLeases();
      return due_leases{raft::term_t{due.getTerm()}, due.getLimit()};
    }
  }
  KJ_FAIL_REQUIRE("unknown request, written by a newer version of kvnode");
}

// -- results ------------------------------------------------------------------

size_t words_of(const part_result& x) {
  return words_of_list<schema::Record>(
           x.records,
           [](auto& y) { return words_of(y.key) + words_of(y.value); })
         + words_of_list<schema::PartResult>(x.parts, [](auto& y) {
             return words_of(y);
           });
}

void fill(schema::Record::Builder to, const key_record& x) {
  to.setKey(blob(x.key));
  to.setValue(blob(x.value));
  to.setCreated(x.created.value);
  to.setModified(x.modified.value);
  to.setWrites(x.writes);
  to.setLease(x.lease);
}

key_record read_record(schema::Record::Reader x) {
  return {.key = text(x.getKey()),
          .value = text(x.getValue()),
          .created = version_t{x.getCreated()},
          .modified = version_t{x.getModified()},
          .writes = x.getWrites(),
          .lease = x.getLease()};
}

void fill(schema::PartResult::Builder to, const part_result& x) {
  auto one = [](auto builder, auto& y) { fill(builder, y); };
  to.setRevision(x.revision.value);
  to.setCount(x.count);
  to.setMore(x.more);
  to.setSucceeded(x.succeeded);
  if (!x.records.empty())
    fill_each(to.initRecords(length(x.records)), x.records, one);
  if (!x.parts.empty())
    fill_each(to.initParts(length(x.parts)), x.parts, one);
}

part_result read_part_result(schema::PartResult::Reader x) {
  part_result result{.revision = version_t{x.getRevision()},
                     .records = read_each(x.getRecords(), read_record),
                     .count = x.getCount(),
                     .more = x.getMore(),
                     .succeeded = x.getSucceeded()};
  result.parts = read_each(x.getParts(), read_part_result);
  return result;
}

size_t words_of(const lease_record& x) {
  auto result = x.keys.size();
  for (auto key : x.keys)
    result += words_of(key);
  return result;
}

void fill(schema::LeaseRecord::Builder to, const lease_record& x) {
  to.setId(x.id);
  to.setGrantedSeconds(x.granted_seconds);
  to.setSecondsLeft(x.seconds_left);
  auto keys = to.initKeys(length(x.keys));
  for (unsigned i = 0; i < keys.size(); ++i)
    keys.set(i, blob(x.keys[i]));
}

lease_record read_lease_record(schema::LeaseRecord::Reader x) {
  return {x.getId(), x.getGrantedSeconds(), x.getSecondsLeft(),
          read_each(x.getKeys(), text)};
}

size_t words_of_result(const store_result& x) {
  auto of_one = [](auto& y) { return words_of(y); };
  return capnp::sizeInWords<schema::PartResult>() + words_of(x.transaction)
         + words_of_list<schema::LeaseRecord>(x.leases, of_one)
         + words_of_list<schema::Lease>(x.due, [](auto&) { return size_t{0}; })
         + words_of_list<schema::MemberRecord>(x.members, of_one)
         + words_of(x.lease_ages);
}

void fill(schema::Result::Builder to, const store_result& x) {
  auto one = [](auto builder, auto& y) { fill(builder, y); };
  to.setError(static_cast<uint8_t>(x.error));
  to.setRevision(x.revision.value);
  to.setCompacted(x.compacted.value);
  fill(to.initTransaction(), x.transaction);
  if (!x.leases.empty())
    fill_each(to.initLeases(length(x.leases)), x.leases, one);
  if (!x.due.empty())
    fill_each(to.initDue(length(x.due)), x.due, one);
  if (!x.members.empty())
    fill_each(to.initMembers(length(x.members)), x.members, one);
  to.setKeys(x.keys);
  to.setLiveBytes(x.live_bytes);
  to.setHistoryBytes(x.history_bytes);
  to.setLeaseCount(x.lease_count);
  if (!x.lease_ages.empty())
    fill_each(to.initLeaseAges(length(x.lease_ages)), x.lease_ages, fill_age);
  to.setAgedAt(x.aged_at.value);
  to.setHasLoadedLeases(x.has_loaded_leases);
  to.setHash(x.hash);
}

store_result read_result(schema::Result::Reader x) {
  return {.error = static_cast<store_error>(x.getError()),
          .revision = version_t{x.getRevision()},
          .compacted = version_t{x.getCompacted()},
          .transaction = read_part_result(x.getTransaction()),
          .leases = read_each(x.getLeases(), read_lease_record),
          .due = read_each(x.getDue(), read_expiry),
          .lease_count = x.getLeaseCount(),
          .members = read_each(x.getMembers(), read_member_record),
          .keys = x.getKeys(),
          .live_bytes = x.getLiveBytes(),
          .history_bytes = x.getHistoryBytes(),
          .hash = x.getHash(),
          .lease_ages = read_each(x.getLeaseAges(), read_age),
          .aged_at = raft::index_t{x.getAgedAt()},
          .has_loaded_leases = x.getHasLoadedLeases()};
}

template <class Old>
using old_or_new = std::variant<Old, store_request>;

template <class Old>
raft::result_of<old_or_new<Old>> widen(const raft::result_of<Old>& x) {
  if (!x)
    return x.error();
  return old_or_new<Old>{*x};
}

} // namespace

} // namespace kvnode::kv_wire

namespace kvnode {

raft::bytes encode_request(const store_request& x, const request_sender& by) {
  auto size
    = kv_wire::words_of_request(x) + capnp::sizeInWords<schema::Sender>()
      + kv_wire::words(by.prefix.size()) + kv_wire::words(by.user.size());
  auto fill = [&](schema::Request::Builder to) {
    std::visit(kv_wire::request_filler{to}, x);
    if (by == request_sender{})
      return;
    auto sender = to.initSender();
    sender.setPrefix(kv_wire::blob(by.prefix));
    sender.setSalt(by.salt);
    sender.setUser(kv_wire::blob(by.user));
    sender.setSince(by.since.value);
    sender.setIsTrusted(by.is_trusted);
    sender.setMaxParts(by.max_parts);
  };
  if (kind_of(x) == raft::request_kind::query)
    return kv_wire::build<schema::Query>(size, [&](auto to) {
      fill(to.initRequest());
    });
  return kv_wire::build<schema::Command>(size, [&](auto to) {
    fill(to.getOp().initRequest());
  });
}

request_sender sender_of(raft::bytes_view payload, raft::request_kind kind) {
  auto read = [](schema::Request::Reader x) {
    auto sender = x.getSender();
    return request_sender{kv_wire::text(sender.getPrefix()),
                          sender.getSalt(),
                          kv_wire::text(sender.getUser()),
                          raft::index_t{sender.getSince()},
                          sender.getIsTrusted(),
                          sender.getMaxParts()};
  };
  auto result
    = kind == raft::request_kind::command
        ? kv_wire::parse<request_sender, schema::Command>(
          payload, [&](auto x) { return read(x.getOp().getRequest()); })
        : kv_wire::parse<request_sender, schema::Query>(payload, [&](auto x) {
            return read(x.getRequest());
          });
  return result ? *result : request_sender{};
}

raft::result_of<std::variant<command, store_request>>
decode_any_command(raft::bytes_view from) {
  using any = kv_wire::old_or_new<command>;
  return kv_wire::parse<any, schema::Command>(
    from, [](schema::Command::Reader x) -> raft::result_of<any> {
      if (x.getOp().isRequest())
        return any{kv_wire::read_request(x.getOp().getRequest())};
      return kv_wire::widen(kv_wire::read_command(x));
    });
}

raft::result_of<std::variant<query, store_request>>
decode_any_query(raft::bytes_view from) {
  using any = kv_wire::old_or_new<query>;
  return kv_wire::parse<any, schema::Query>(
    from, [](schema::Query::Reader x) -> raft::result_of<any> {
      if (x.isRequest())
        return any{kv_wire::read_request(x.getRequest())};
      return kv_wire::widen(kv_wire::read_query(x));
    });
}

uint64_t version_of_command(raft::bytes_view payload) {
  auto result = kv_wire::parse<uint64_t, schema::Command>(
    payload, [](schema::Command::Reader x) -> uint64_t {
      if (!x.getOp().isRequest())
        return 1;
      auto request = x.getOp().getRequest();
      if (request.isRepair()
          || (request.isMemberRecord()
              && request.getMemberRecord().getMaxByMemory() != 0))
        return 4;
      return request.hasSender() || request.isUsers() ? 3 : 2;
    });
  return result ? *result : 1;
}

raft::bytes encode_result(const store_result& x) {
  return kv_wire::build<schema::Result>(kv_wire::words_of_result(x),
                                        [&](auto to) { kv_wire::fill(to, x); });
}

raft::result_of<store_result> decode_result(raft::bytes_view from) {
  return kv_wire::parse<store_result, schema::Result>(from,
                                                      kv_wire::read_result);
}

} // namespace kvnode
