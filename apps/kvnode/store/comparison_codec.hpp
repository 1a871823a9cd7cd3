#pragma once

// Writes and reads the steps of a comparison. Only for kv_request_codec.cpp.

#include "kvnode/store/kv_requests.hpp"
#include "kvnode/store/kv_wire.hpp"

#include <kj/debug.h>

namespace kvnode::kv_wire {

inline size_t words_of_verdict(const comparison_verdict& x) {
  return capnp::sizeInWords<schema::Comparing>() + 1
         + x.hashes.size() * capnp::sizeInWords<schema::MemberHash>();
}

inline void fill_step(schema::Comparing::Builder to, compare_states) {
  to.setBegin();
}

inline void fill_step(schema::Comparing::Builder to, hash_piece) {
  to.setHashPiece();
}

inline void fill_step(schema::Comparing::Builder to, const report_hash& x) {
  to.setEntry(x.entry.value);
  to.setMember(x.member.value);
  to.setHash(x.hash);
  to.setIsCopy(x.is_copy);
  to.setReport(x.incarnation.value);
}

inline void fill_step(schema::Comparing::Builder to,
                      const comparison_verdict& x) {
  to.setEntry(x.entry.value);
  to.setMember(x.rebuilt.value);
  to.setHash(x.right_hash);
  to.setNeedsCopies(x.needs_copies);
  fill_each(to.initVerdict(length(x.hashes)), x.hashes, [](auto one, auto& y) {
    one.setMember(y.member.value);
    one.setHash(y.hash);
  });
}

template <class T>
concept comparison_step = requires(schema::Comparing::Builder to, T x) {
  fill_step(to, x);
};

inline store_request read_step(schema::Comparing::Reader x) {
  raft::index_t entry{x.getEntry()};
  raft::server_id member{x.getMember()};
  if (x.isBegin())
    return compare_states{};
  if (x.isHashPiece())
    return hash_piece{};
  if (x.isReport())
    return report_hash{entry, member, raft::incarnation_t{x.getReport()},
                       x.getHash(), x.getIsCopy()};
  KJ_REQUIRE(x.isVerdict(), "unknown step of a comparison");
  auto read_one = [](schema::MemberHash::Reader y) {
    return comparison_verdict::member_hash{raft::server_id{y.getMember()},
                                           y.getHash()};
  };
  return comparison_verdict{entry, read_each(x.getVerdict(), read_one),
                            x.getHash(), member, x.getNeedsCopies()};
}

} // namespace kvnode::kv_wire
