#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/codec_parts.hpp"
#include "caf/raft/wire/founding_codec.hpp"

#include <node.capnp.h>

// The messages between nodes: what `copy_fields` leaves to `write` and `read`.

namespace caf::raft::wire {

namespace {

using schema::NodeMessage;
using node_builder = NodeMessage::Builder;
using node_reader = NodeMessage::Reader;
using wire_reason = schema::Refusal::Reason;
using wire_verdict = schema::IntroductionAnswer::Verdict;

/// In the order of `node_message`; see `write_union`.
constexpr std::tuple node_kinds{
  &node_builder::initHello,
  &node_builder::initWelcome,
  &node_builder::initRefusal,
  &node_builder::initIntroduce,
  &node_builder::initIntroductionAnswer,
  &node_builder::initBootstrapped,
  &node_builder::initMachineTypes,
  &node_builder::initNodeHeartbeat,
  &node_builder::initRelayedText,
};

static_assert(same(refusal_reason::version, wire_reason::VERSION)
              && same(refusal_reason::wrong_cluster, wire_reason::WRONG_CLUSTER)
              && same(refusal_reason::wrong_id, wire_reason::WRONG_ID)
              && same(refusal_reason::wrong_incarnation,
                      wire_reason::WRONG_INCARNATION)
              && same(refusal_reason::busy, wire_reason::BUSY)
              && same(refusal_reason::malformed, wire_reason::MALFORMED));

static_assert(same(introduction_verdict::waiting, wire_verdict::WAITING)
              && same(introduction_verdict::differs, wire_verdict::DIFFERS)
              && same(introduction_verdict::lost_directory,
                      wire_verdict::LOST_DIRECTORY)
              && same(introduction_verdict::not_a_member,
                      wire_verdict::NOT_A_MEMBER));

// -- the handshake ------------------------------------------------------------

void write(schema::Hello::Builder to, const hello& msg) {
  to.setLineEnd('\n');
  to.setAddress(text_of(msg.address));
  if (msg.newest_configuration)
    to.getNewestConfiguration().setIndex(msg.newest_configuration->value);
}

void read(schema::Hello::Reader from, hello& msg) {
  require(from.getId() != 0, "a hello without an id");
  require(from.getIncarnation() != 0, "a hello without an incarnation");
  require(from.hasAddress(), "a hello without an address");
  msg.address = read_address(from.getAddress());
  auto newest = from.getNewestConfiguration();
  require(newest.isNone() || newest.isIndex(),
          "a hello whose newest configuration is unknown");
  if (newest.isIndex())
    msg.newest_configuration = index_t{newest.getIndex()};
}

void write(schema::Welcome::Builder to, const welcome& msg) {
  to.setMaxBodySize(static_cast<uint32_t>(msg.max_body_size));
  to.setAcceptsTypes(true);
}

void read(schema::Welcome::Reader from, welcome& msg) {
  require(from.getId() != 0, "a welcome without an id");
  require(from.getIncarnation() != 0, "a welcome without an incarnation");
  msg.max_body_size = from.getMaxBodySize();
}

void write(schema::Refusal::Builder to, const refusal& msg) {
  to.setReason(static_cast<wire_reason>(msg.reason));
  to.setText(text_of(cut(msg.text)));
}

void read(schema::Refusal::Reader from, refusal& msg) {
  require(from.getReason() <= wire_reason::MALFORMED,
          "the reason of a refusal is unknown");
  msg = {static_cast<refusal_reason>(from.getReason()), read_text(from)};
}

// -- the founding of a cluster -------------------------------------------------

void write(schema::Ballot::Builder to, const founding_ballot& x) {
  to.setRound(x.round);
  to.setOwner(x.owner.value);
}

founding_ballot read_ballot(schema::Ballot::Reader from) {
  return {from.getRound(), incarnation_t{from.getOwner()}};
}

void write(schema::ProposedCluster::Builder to, const proposed_cluster& x) {
  write(to.initNumber(), x.number);
  to.setCluster(x.cluster.value);
  write_configuration(to.initInitial(), x.initial);
  to.setFirstTerm(x.first.term.value);
  to.setFirstIndex(x.first.index.value);
}

proposed_cluster read_proposed(schema::ProposedCluster::Reader from) {
  require_part(from.hasNumber() && from.hasInitial());
  require(from.getCluster() != 0, "a proposed cluster without an id");
  return {read_ballot(from.getNumber()),
          cluster_id{from.getCluster()},
          read_configuration(from.getInitial()),
          {term_t{from.getFirstTerm()}, index_t{from.getFirstIndex()}}};
}

void write(schema::FoundingReport::Builder to, const founding_report& x) {
  to.setState(x.state.value);
  to.setFirstTerm(x.first.term.value);
  to.setFirstIndex(x.first.index.value);
  write(to.initPromised(), x.promised);
  if (x.accepted)
    write(to.initAccepted(), *x.accepted);
}

founding_report read_report(schema::FoundingReport::Reader from) {
  require_part(from.hasPromised());
  founding_report result{first_state_id{from.getState()},
                         read_ballot(from.getPromised())};
  result.first = {term_t{from.getFirstTerm()}, index_t{from.getFirstIndex()}};
  if (from.hasAccepted())
    result.accepted = read_proposed(from.getAccepted());
  return result;
}

// -- after the handshake ------------------------------------------------------

void write(schema::Introduce::Builder to, const introduce& msg) {
  to.setAddress(text_of(msg.address));
  auto list = to.initInitialMembers(msg.initial_members.size());
  for (uint32_t i = 0; i < msg.initial_members.size(); ++i)
    list.set(i, text_of(msg.initial_members[i]));
  if (msg.founding)
    write(to.initFounding(), *msg.founding);
}

void read(schema::Introduce::Reader from, introduce& msg) {
  require(from.hasAddress(), "an introduction without an address");
  require(from.hasInitialMembers(), "an introduction without a list");
  msg.address = read_address(from.getAddress());
  auto list = from.getInitialMembers();
  require(list.size() <= max_initial_members, "a list of too many members");
  for (auto x : list)
    msg.initial_members.push_back(read_address(x));
  if (from.hasFounding())
    msg.founding = read_report(from.getFounding());
}

void write(schema::IntroductionAnswer::Builder to,
           const introduction_answer& msg) {
  to.setVerdict(static_cast<wire_verdict>(msg.verdict));
  to.setText(text_of(cut(msg.text)));
}

void read(schema::IntroductionAnswer::Reader from, introduction_answer& msg) {
  require(from.getVerdict() <= wire_verdict::NOT_A_MEMBER,
          "the verdict on an introduction is unknown");
  msg.verdict = static_cast<introduction_verdict>(from.getVerdict());
  msg.text = read_text(from);
}

void write(schema::Bootstrapped::Builder to, const bootstrapped& msg) {
  write_configuration(to.initInitial(), msg.initial);
  if (msg.members)
    write_configuration(to.initMembers(), *msg.members);
}

void read(schema::Bootstrapped::Reader from, bootstrapped& msg) {
  require(from.hasInitial(), "a bootstrap without an initial configuration");
  msg.initial = read_configuration(from.getInitial());
  if (from.hasMembers())
    msg.members = read_configuration(from.getMembers());
}

void write(schema::MachineTypes::Builder to, const machine_types& msg) {
  to.setGroup(msg.group.value);
  to.setDescription(text_of(msg.description));
}

void read(schema::MachineTypes::Reader from, machine_types& msg) {
  require(from.hasDescription(), "types without a description");
  auto text = from.getDescription();
  msg = {group_id{from.getGroup()}, {text.begin(), text.size()}};
}

void write(schema::NodeHeartbeat::Builder to, const node_heartbeat& msg) {
  to.setHears(msg.hears);
  to.setLeads(msg.leads);
}

void read(schema::NodeHeartbeat::Reader from, node_heartbeat& msg) {
  msg = {from.getHears(), from.getLeads()};
}

void write(schema::RelayedText::Builder to, const relayed_text& msg) {
  to.setHandle(msg.handle);
  to.setIsAnswer(msg.is_answer);
  to.setIsBatch(msg.is_batch);
  to.setContent(data_of(as_bytes(msg.text)));
}

void read(schema::RelayedText::Reader from, relayed_text& msg) {
  require(from.hasContent(), "a relayed message without content");
  auto text = from.getContent().asChars();
  msg = {from.getHandle(),
         from.getIsAnswer(),
         {text.begin(), text.size()},
         from.getIsBatch()};
}

} // namespace

frame_ptr encode(const node_message& msg) {
  auto fill = [&](node_builder root) {
    write_union<node_kinds>(root, msg, [](auto to, auto& x) { write(to, x); });
  };
  auto words = measure<NodeMessage>(fill);
  return build_frame<NodeMessage>(frame_type::node, words, fill);
}

result_of<node_message> decode_node(member_identity sender, bytes_view body) {
  return read_message<NodeMessage>(body, [&](node_reader root) {
    node_message result;
    read_union<node_kinds>(root, sender, result,
                           [](auto from, auto& x) { read(from, x); });
    return result;
  });
}

bytes encode_founding(const founding_record& x) {
  auto fill = [&](schema::FoundingRecord::Builder root) {
    write(root.initPromised(), x.promised);
    auto list = root.initAccepted(x.accepted.size());
    for (uint32_t i = 0; i < x.accepted.size(); ++i)
      write(list[i], x.accepted[i]);
  };
  std::vector<uint64_t> words(measure<schema::FoundingRecord>(fill));
  words.resize(
    build_message<schema::FoundingRecord>(words.data(), words.size(), fill));
  auto result = std::as_bytes(std::span{words});
  return {result.begin(), result.end()};
}

result_of<founding_record> decode_founding(bytes_view stored) {
  if (stored.empty())
    return founding_record{};
  // A copy is aligned.
  bytes copy{stored.begin(), stored.end()};
  return read_message<schema::FoundingRecord>(copy, [](auto root) {
    founding_record result{read_ballot(root.getPromised())};
    for (auto x : root.getAccepted())
      result.accepted.push_back(read_proposed(x));
    return result;
  });
}

} // namespace caf::raft::wire
