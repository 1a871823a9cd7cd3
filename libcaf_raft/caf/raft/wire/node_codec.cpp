#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/configuration_struct.hpp"
#include "caf/raft/wire/limits.hpp"
#include "caf/raft/wire/single_segment.hpp"
#include "caf/raft/wire/text.hpp"

#include <node.capnp.h>

#include <string>

namespace caf::raft::wire {

namespace {

using schema::NodeMessage;

using reason_type = schema::Refusal::Reason;

using verdict_type = schema::IntroductionAnswer::Verdict;

template <class T, class U>
constexpr bool same(T x, U y) {
  return static_cast<uint16_t>(x) == static_cast<uint16_t>(y);
}

static_assert(same(refusal_reason::version, reason_type::VERSION)
              && same(refusal_reason::wrong_cluster, reason_type::WRONG_CLUSTER)
              && same(refusal_reason::wrong_id, reason_type::WRONG_ID)
              && same(refusal_reason::wrong_incarnation,
                      reason_type::WRONG_INCARNATION)
              && same(refusal_reason::busy, reason_type::BUSY)
              && same(refusal_reason::malformed, reason_type::MALFORMED));

static_assert(same(introduction_verdict::waiting, verdict_type::WAITING)
              && same(introduction_verdict::differs, verdict_type::DIFFERS)
              && same(introduction_verdict::lost_directory,
                      verdict_type::LOST_DIRECTORY)
              && same(introduction_verdict::not_a_member,
                      verdict_type::NOT_A_MEMBER));

// -- the size of each message in words, without its union ---------------------

size_t words_of(const hello& msg) {
  return capnp::sizeInWords<schema::Hello>()
         + words_of_text(msg.address.size());
}

size_t words_of(const welcome&) {
  return capnp::sizeInWords<schema::Welcome>();
}

size_t words_of(const refusal&) {
  return capnp::sizeInWords<schema::Refusal>() + words_of_text(max_text_size);
}

size_t words_of(const introduce& msg) {
  auto result = capnp::sizeInWords<schema::Introduce>()
                + words_of_text(msg.address.size());
  for (auto& x : msg.initial_members)
    result += 1 + words_of_text(x.size());
  return result;
}

size_t words_of(const introduction_answer&) {
  return capnp::sizeInWords<schema::IntroductionAnswer>()
         + words_of_text(max_text_size);
}

size_t words_of(const bootstrapped& msg) {
  auto result = capnp::sizeInWords<schema::Bootstrapped>()
                + words_of_configuration(msg.initial);
  return msg.members ? result + words_of_configuration(*msg.members) : result;
}

size_t words_of(const machine_types& msg) {
  return capnp::sizeInWords<schema::MachineTypes>()
         + words_of_text(msg.description.size());
}

// -- one function per message -------------------------------------------------

void write(NodeMessage::Builder to, const hello& msg) {
  auto out = to.initHello();
  out.setVersion(msg.version);
  out.setCluster(msg.cluster.value);
  out.setId(msg.id.value);
  out.setIncarnation(msg.incarnation.value);
  out.setTo(msg.to.value);
  out.setAddress(text_of(msg.address));
  if (msg.newest_configuration)
    out.getNewestConfiguration().setIndex(msg.newest_configuration->value);
  else
    out.getNewestConfiguration().setNone();
  out.setLane(static_cast<schema::Hello::Lane>(msg.carries));
}

void write(NodeMessage::Builder to, const welcome& msg) {
  auto out = to.initWelcome();
  out.setVersion(msg.version);
  out.setCluster(msg.cluster.value);
  out.setId(msg.id.value);
  out.setIncarnation(msg.incarnation.value);
  out.setMaxBodySize(static_cast<uint32_t>(msg.max_body_size));
  out.setAcceptsUrgent(msg.accepts_urgent);
  out.setAcceptsTypes(msg.accepts_types);
}

void write(NodeMessage::Builder to, const refusal& msg) {
  auto out = to.initRefusal();
  out.setReason(static_cast<reason_type>(msg.reason));
  out.setText(text_of(cut(msg.text)));
}

void write(NodeMessage::Builder to, const introduce& msg) {
  auto out = to.initIntroduce();
  out.setAddress(text_of(msg.address));
  out.setTo(msg.to.value);
  auto list = out.initInitialMembers(msg.initial_members.size());
  for (uint32_t i = 0; i < msg.initial_members.size(); ++i)
    list.set(i, text_of(msg.initial_members[i]));
}

void write(NodeMessage::Builder to, const introduction_answer& msg) {
  auto out = to.initIntroductionAnswer();
  out.setVerdict(static_cast<verdict_type>(msg.verdict));
  out.setText(text_of(cut(msg.text)));
}

void write(NodeMessage::Builder to, const bootstrapped& msg) {
  auto out = to.initBootstrapped();
  out.setCluster(msg.cluster.value);
  write_configuration(out.initInitial(), msg.initial);
  if (msg.members)
    write_configuration(out.initMembers(), *msg.members);
}

void write(NodeMessage::Builder to, const machine_types& msg) {
  auto out = to.initMachineTypes();
  out.setGroup(msg.group.value);
  out.setDescription(text_of(msg.description));
}

hello read(member_identity, schema::Hello::Reader from) {
  require(from.getId() != 0, "a hello without an id");
  require(from.getIncarnation() != 0, "a hello without an incarnation");
  require(from.hasAddress(), "a hello without an address");
  hello result{from.getVersion(),
               cluster_id{from.getCluster()},
               server_id{from.getId()},
               incarnation_t{from.getIncarnation()},
               read_address(from.getAddress()),
               server_id{from.getTo()},
               std::nullopt,
               lane::messages};
  auto newest = from.getNewestConfiguration();
  using newest_type = schema::Hello::NewestConfiguration;
  require(newest.which() <= newest_type::INDEX,
          "a hello whose newest configuration is unknown");
  if (newest.isIndex())
    result.newest_configuration = index_t{newest.getIndex()};
  auto carries = static_cast<uint16_t>(from.getLane());
  require(carries <= static_cast<uint16_t>(lane::urgent), "an unknown lane");
  result.carries = static_cast<lane>(carries);
  return result;
}

welcome read(member_identity, schema::Welcome::Reader from) {
  require(from.getId() != 0, "a welcome without an id");
  require(from.getIncarnation() != 0, "a welcome without an incarnation");
  auto stated = from.getMaxBodySize();
  return {from.getVersion(),
          cluster_id{from.getCluster()},
          server_id{from.getId()},
          incarnation_t{from.getIncarnation()},
          stated != 0 ? stated : unstated_body_size,
          from.getAcceptsUrgent(),
          from.getAcceptsTypes()};
}

refusal read(member_identity, schema::Refusal::Reader from) {
  require(from.getReason() <= reason_type::MALFORMED,
          "the reason of a refusal is unknown");
  return {static_cast<refusal_reason>(from.getReason()),
          read_text(from.hasText(), from.getText())};
}

introduce read(member_identity sender, schema::Introduce::Reader from) {
  require(from.hasAddress(), "an introduction without an address");
  require(from.hasInitialMembers(), "an introduction without a list");
  introduce result{
    sender, read_address(from.getAddress()), incarnation_t{from.getTo()}, {}};
  auto list = from.getInitialMembers();
  require(list.size() <= max_initial_members, "a list of too many members");
  for (auto x : list)
    result.initial_members.push_back(read_address(x));
  return result;
}

introduction_answer read(member_identity sender,
                         schema::IntroductionAnswer::Reader from) {
  require(from.getVerdict() <= verdict_type::NOT_A_MEMBER,
          "the verdict on an introduction is unknown");
  return {sender, static_cast<introduction_verdict>(from.getVerdict()),
          read_text(from.hasText(), from.getText())};
}

bootstrapped read(member_identity sender, schema::Bootstrapped::Reader from) {
  require(from.hasInitial(), "a bootstrap without an initial configuration");
  bootstrapped result{sender, cluster_id{from.getCluster()},
                      read_configuration(from.getInitial())};
  if (from.hasMembers())
    result.members = read_configuration(from.getMembers());
  return result;
}

machine_types read(member_identity, schema::MachineTypes::Reader from) {
  require(from.hasDescription(), "types without a description");
  auto text = from.getDescription();
  return {group_id{from.getGroup()}, {text.begin(), text.size()}};
}

node_message read(member_identity sender, NodeMessage::Reader from) {
  switch (from.which()) {
    case NodeMessage::HELLO:
      return read(sender, required(from.hasHello(), from.getHello()));
    case NodeMessage::WELCOME:
      return read(sender, required(from.hasWelcome(), from.getWelcome()));
    case NodeMessage::REFUSAL:
      return read(sender, required(from.hasRefusal(), from.getRefusal()));
    case NodeMessage::INTRODUCE:
      return read(sender, required(from.hasIntroduce(), from.getIntroduce()));
    case NodeMessage::INTRODUCTION_ANSWER:
      return read(sender, required(from.hasIntroductionAnswer(),
                                   from.getIntroductionAnswer()));
    case NodeMessage::BOOTSTRAPPED:
      return read(sender,
                  required(from.hasBootstrapped(), from.getBootstrapped()));
    case NodeMessage::MACHINE_TYPES:
      return read(sender,
                  required(from.hasMachineTypes(), from.getMachineTypes()));
  }
  throw malformed{"a message is of a kind that this version does not know"};
}

} // namespace

frame_ptr encode(const node_message& msg) {
  // Table, pointer to the root and the root.
  constexpr auto front = table_words + 1 + capnp::sizeInWords<NodeMessage>();
  auto capacity = std::visit([](const auto& x) { return words_of(x); }, msg)
                  + front;
  auto words = std::make_unique<uint64_t[]>(frame_header_words + capacity);
  auto used = build_message<NodeMessage>(
    words.get() + frame_header_words, capacity, [&](NodeMessage::Builder to) {
      std::visit([to](const auto& x) { write(to, x); }, msg);
    });
  return make_frame(frame_type::node, std::move(words), used);
}

result_of<node_message> decode_node(member_identity from, bytes_view body) {
  return read_message<NodeMessage>(body, [&](NodeMessage::Reader root) {
    return read(from, root);
  });
}

} // namespace caf::raft::wire
