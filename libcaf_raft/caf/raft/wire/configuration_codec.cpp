#include "caf/raft/wire/configuration_codec.hpp"

#include "caf/raft/wire/codec_parts.hpp"

#include <algorithm>
#include <functional>
#include <memory>

namespace caf::raft::wire {

namespace {

using id_list = capnp::List<uint64_t>;

void write(id_list::Builder to, const std::vector<server_id>& xs) {
  for (uint32_t i = 0; i < xs.size(); ++i)
    to.set(i, xs[i].value);
}

std::vector<server_id> read(id_list::Reader from) {
  std::vector<server_id> result;
  result.reserve(from.size());
  for (auto x : from) {
    require(x != 0, "a server id is zero");
    result.emplace_back(x);
  }
  return result;
}

member read(schema::Member::Reader from) {
  require(from.getId() != 0, "a server id is zero");
  require(from.hasAddress(), "a member has no address");
  return {server_id{from.getId()},
          read_address(from.getAddress()),
          incarnation_t{from.getIncarnation()},
          from.getPromote(),
          from.getLeave(),
          from.getReturns()};
}

template <class Range, class Projection = std::identity>
bool ascends(const Range& xs, Projection key = {}) {
  return std::ranges::adjacent_find(xs, std::greater_equal{}, key) == xs.end();
}

/// Returns whether `ids` are ascending and each belongs to a member.
/// @pre The members are ascending.
bool all_are_members(const std::vector<server_id>& ids,
                     const std::vector<member>& members) {
  return ascends(ids)
         && std::ranges::includes(members, ids, std::less{}, &member::id);
}

} // namespace

void write_configuration(schema::Configuration::Builder to,
                         const configuration& conf) {
  auto members = to.initMembers(conf.members.size());
  for (uint32_t i = 0; i < conf.members.size(); ++i) {
    auto& x = conf.members[i];
    auto out = members[i];
    out.setId(x.id.value);
    out.setAddress(text_of(x.address));
    out.setIncarnation(x.incarnation.value);
    out.setPromote(x.promote);
    out.setLeave(x.leave);
    out.setReturns(x.returns);
  }
  write(to.initVoters(conf.voters.size()), conf.voters);
  write(to.initOutgoing(conf.outgoing.size()), conf.outgoing);
  write(to.initRemoved(conf.removed.size()), conf.removed);
}

configuration read_configuration(schema::Configuration::Reader from) {
  require(from.hasMembers() && from.hasVoters() && from.hasOutgoing()
            && from.hasRemoved(),
          "a part of a configuration is missing");
  configuration result;
  // No `reserve`: a small message can announce a huge list of empty members.
  for (auto x : from.getMembers())
    result.members.push_back(read(x));
  result.voters = read(from.getVoters());
  result.outgoing = read(from.getOutgoing());
  result.removed = read(from.getRemoved());
  require(ascends(result.members, &member::id),
          "the members are not in the order of their ids");
  require(!result.voters.empty(), "a configuration has no voter");
  require(all_are_members(result.voters, result.members),
          "the voters are not members in the order of their ids");
  require(all_are_members(result.outgoing, result.members),
          "the outgoing voters are not members in the order of their ids");
  return result;
}

bytes encode_configuration(const configuration& conf) {
  using root = schema::Configuration;
  auto fill = [&](root::Builder to) { write_configuration(to, conf); };
  std::vector<uint64_t> words(measure<root>(fill));
  auto used = build_message<root>(words.data(), words.size(), fill);
  auto* first = reinterpret_cast<const std::byte*>(words.data());
  return {first, first + used * sizeof(uint64_t)};
}

result_of<configuration_ptr> decode_configuration(bytes_view payload) {
  std::vector<uint64_t> aligned(payload.size() / sizeof(uint64_t) + 1);
  auto* first = reinterpret_cast<std::byte*>(aligned.data());
  std::ranges::copy(payload, first);
  return read_message<schema::Configuration>(
    {first, payload.size()},
    [](schema::Configuration::Reader from) -> configuration_ptr {
      return std::make_shared<configuration>(read_configuration(from));
    });
}

} // namespace caf::raft::wire
