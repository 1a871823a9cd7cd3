#include "caf/raft/wire/client_codec.hpp"

#include "caf/raft/fields.hpp"
#include "caf/raft/wire/codec_parts.hpp"

#include <client.capnp.h>

namespace caf::raft::wire {

namespace {

using client_root = schema::ClientMessage;

static_assert(same(remote_kind::operation,
                   schema::ClientRequestKind::OPERATION));
static_assert(same(read_as::kind::local, schema::Freshness::Kind::LOCAL));

/// A frame takes further items up to this size.
constexpr size_t usual_batch_words = (256 << 10) / sizeof(uint64_t);

/// As in the catalog.
constexpr size_t max_group_name_size = 255;

// -- sizes --------------------------------------------------------------------

/// Has room for the zero at the end of a text.
constexpr size_t blob_words(size_t size) {
  return size / sizeof(uint64_t) + 1;
}

size_t item_words(const remote_request& x) {
  return capnp::sizeInWords<schema::ClientRequest>()
         + capnp::sizeInWords<schema::Freshness>() + blob_words(x.name.size())
         + blob_words(x.payload.size());
}

size_t item_words(const remote_answer& x) {
  auto result = capnp::sizeInWords<schema::ClientAnswer>()
                + capnp::sizeInWords<schema::Freshness>()
                + blob_words(x.text.size()) + blob_words(x.content.size());
  if (x.kind == remote_kind::probe)
    result += capnp::sizeInWords<schema::MemberView>()
              + blob_words(x.types.size())
              + (x.versions ? blob_words(to_fields(*x.versions).size()) : 0);
  return result;
}

// -- encoding -----------------------------------------------------------------

void write_freshness(schema::Freshness::Builder to, const read_as::stamp& x) {
  to.setKind(static_cast<schema::Freshness::Kind>(x.kind));
  to.setIndex(x.index.value);
  to.setAge(x.age.value_or(timespan{}).count());
  to.setIsAgeKnown(x.age.has_value());
}

void write_item(schema::ClientRequest::Builder to, const remote_request& x) {
  to.setHandle(x.handle);
  to.setId(x.id);
  to.setKind(static_cast<schema::ClientRequestKind>(x.kind));
  to.setGroup(x.group.value);
  to.setTimeLeft(x.time_left);
  to.setWantsTypes(x.wants_types);
  if (!x.payload.empty())
    to.setPayload(data_of(x.payload));
  if (!x.name.empty())
    to.setName(data_of(as_bytes(x.name)));
  if (x.mode)
    write_freshness(to.initMode(), {x.mode->index, x.mode->age, x.mode->kind});
}

void write_item(schema::ClientAnswer::Builder to, const remote_answer& x) {
  to.setHandle(x.handle);
  to.setId(x.id);
  to.setKind(static_cast<schema::ClientRequestKind>(x.kind));
  to.setCode(static_cast<schema::Code>(x.code));
  to.setTerm(x.term);
  to.setIndex(x.index);
  if (!x.content.empty())
    to.setContent(data_of(x.content));
  if (!x.text.empty())
    to.setText(text_of(cut(x.text)));
  if (x.stamp)
    write_freshness(to.initStamp(), *x.stamp);
  if (x.kind != remote_kind::probe)
    return;
  auto view = to.initView();
  view.setLeader(x.leader);
  view.setLeads(x.leads);
  view.setCluster(x.cluster.value);
  view.setTypes(data_of(as_bytes(x.types)));
  if (x.versions)
    view.setVersions(data_of(to_fields(*x.versions)));
}

/// @param init The builder's function that makes the list.
template <class Item, class Init>
std::vector<frame_ptr> encode_items(std::span<Item> all, Init init) {
  std::vector<frame_ptr> result;
  while (!all.empty()) {
    unsigned count = 0;
    auto words = fixed_words;
    for (; count < std::min(all.size(), max_batch_size); ++count) {
      auto more = item_words(all[count]);
      if (count > 0 && words + more > usual_batch_words)
        break;
      words += more;
    }
    auto fill = [&](client_root::Builder root) {
      auto items = (root.*init)(count);
      for (unsigned i = 0; i < count; ++i)
        write_item(items[i], all[i]);
    };
    result.push_back(build_frame<client_root>(frame_type::client, words, fill));
    all = all.subspan(count);
  }
  return result;
}

// -- decoding -----------------------------------------------------------------

remote_kind checked_kind(schema::ClientRequestKind x) {
  require(x <= schema::ClientRequestKind::OPERATION,
          "the kind of a request is unknown");
  return static_cast<remote_kind>(x);
}

errc checked_code(schema::Code x) {
  require(x <= schema::Code::MACHINE_FAILED, "an error code is unknown");
  return static_cast<errc>(x);
}

read_as::stamp read_freshness(schema::Freshness::Reader from) {
  require(from.getKind() <= schema::Freshness::Kind::LOCAL,
          "a read mode is unknown");
  read_as::stamp result{.index = index_t{from.getIndex()},
                        .kind = static_cast<read_as::kind>(from.getKind())};
  if (from.getIsAgeKnown())
    result.age = timespan{from.getAge()};
  return result;
}

void read_item(schema::ClientRequest::Reader from, remote_request& x) {
  x.handle = from.getHandle();
  x.id = from.getId();
  x.kind = checked_kind(from.getKind());
  x.group = group_id{from.getGroup()};
  x.time_left
    = std::clamp(timespan{from.getTimeLeft()}, {}, max_time_left).count();
  x.wants_types = from.getWantsTypes();
  x.payload = to_bytes(as_text(view_of(from.getPayload())));
  auto name = as_text(view_of(from.getName()));
  require(name.size() <= max_group_name_size, "a name is too long");
  x.name = name;
  if (from.hasMode()) {
    auto mode = read_freshness(from.getMode());
    x.mode = {mode.kind, mode.index, mode.age.value_or(timespan{})};
  }
}

void read_item(schema::ClientAnswer::Reader from, remote_answer& x) {
  x.handle = from.getHandle();
  x.id = from.getId();
  x.kind = checked_kind(from.getKind());
  x.code = checked_code(from.getCode());
  x.term = from.getTerm();
  x.index = from.getIndex();
  x.content = to_bytes(as_text(view_of(from.getContent())));
  if (from.hasText())
    x.text = read_text(from);
  if (from.hasStamp())
    x.stamp = read_freshness(from.getStamp());
  if (!from.hasView())
    return;
  auto view = from.getView();
  x.leader = view.getLeader();
  x.leads = view.getLeads();
  x.cluster = cluster_id{view.getCluster()};
  x.types = as_text(view_of(view.getTypes()));
  x.takes_operations = true;
  if (view.hasVersions())
    require(from_fields(view_of(view.getVersions()), x.versions.emplace()),
            "the versions of a state machine are malformed");
}

template <class Item, class List>
std::vector<Item> read_items(List from) {
  require(from.size() <= max_batch_size, "a batch is too long");
  std::vector<Item> result(from.size());
  for (unsigned i = 0; i < from.size(); ++i)
    read_item(from[i], result[i]);
  return result;
}

client_message read_client_message(client_root::Reader from) {
  switch (from.which()) {
    case client_root::HELLO: {
      require_part(from.hasHello());
      auto token = from.getHello().getToken();
      require(token.size() <= max_token_size, "a token is too long");
      return client_hello{from.getHello().getVersion(),
                          {token.begin(), token.size()}};
    }
    case client_root::WELCOME:
      return client_welcome{checked_code(from.getWelcome().getCode()),
                            read_text(from.getWelcome())};
    case client_root::REQUESTS:
      return read_items<remote_request>(from.getRequests());
    case client_root::ANSWERS:
      return read_items<remote_answer>(from.getAnswers());
  }
  throw malformed{"a message is of a kind that this version does not know"};
}

} // namespace

frame_ptr encode_hello(const client_hello& msg) {
  auto fill = [&](client_root::Builder root) {
    auto to = root.initHello();
    to.setVersion(msg.version);
    to.setToken(text_of(msg.token));
  };
  return build_frame<client_root>(frame_type::client,
                                  measure<client_root>(fill), fill);
}

frame_ptr encode_welcome(const client_welcome& msg) {
  auto fill = [&](client_root::Builder root) {
    auto to = root.initWelcome();
    to.setCode(static_cast<schema::Code>(msg.code));
    to.setText(text_of(cut(msg.text)));
  };
  return build_frame<client_root>(frame_type::client,
                                  measure<client_root>(fill), fill);
}

std::vector<frame_ptr> encode_requests(std::span<const remote_request> all) {
  return encode_items(all, &client_root::Builder::initRequests);
}

std::vector<frame_ptr> encode_answers(std::span<remote_answer> all,
                                      size_t max_body_size) {
  for (auto& x : all)
    if ((fixed_words + item_words(x)) * sizeof(uint64_t) > max_body_size)
      // For a command, `too_large` would mean that it was not applied.
      x = refusal_of(x,
                     is_write(x.kind) ? errc::outcome_unknown : errc::too_large,
                     "the answer is too large to be sent to another process");
  return encode_items(all, &client_root::Builder::initAnswers);
}

result_of<client_message> decode_client(bytes_view body) {
  return read_message<client_root>(body, &read_client_message);
}

} // namespace caf::raft::wire
