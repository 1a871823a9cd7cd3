#include "caf/raft/net/incoming_connection.hpp"

#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/dated_mark.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace caf::raft {

namespace {

/// Limits the descriptions of state machines on one connection, and how little
/// each of them counts.
constexpr size_t max_type_bytes = 64 << 20;
constexpr size_t least_type_bytes = 256;

/// A sender that leaves more bytes of reports unread is disconnected.
constexpr size_t max_unread_reports = 1 << 20;

/// Members of etcd talk to each other in HTTP, at paths that begin with `/raft`.
bool is_request_of_etcd(std::string_view first_bytes) {
  return first_bytes.starts_with("GET /raft")
         || first_bytes.starts_with("POST /raft");
}

} // namespace

incoming_connection::incoming_connection(scheduled_actor* self,
                                         secure_stream& stream,
                                         node_actor owner, std::string origin)
  : self_(self),
    stream_(stream),
    owner_(std::move(owner)),
    origin_(std::move(origin)),
    reader_(wire::max_handshake_body_size) {
  // nop
}

// -- the handshake ------------------------------------------------------------

void incoming_connection::start(timespan limit) {
  wake_at(self_, now(self_) + limit, wake{handshake_timer});
}

void incoming_connection::on(wake msg) {
  if (msg.generation != handshake_timer)
    return;
  if (state_ == state_t::hello)
    close("no hello in time");
  else if (state_ == state_t::asked)
    refuse({refusal_reason::busy, "the node did not answer in time"});
}

void incoming_connection::on_hello(const hello& msg) {
  if (auto ok = stream_.check(msg.id, msg.address); !ok)
    return refuse({refusal_reason::wrong_id, ok.error().text});
  state_ = state_t::asked;
  from_ = {msg.id, msg.incarnation};
  cluster_ = msg.cluster;
  post(self_, owner_, hello_received{msg, me(), origin_});
}

void incoming_connection::on(const admitted& msg) {
  if (state_ != state_t::asked)
    return;
  state_ = state_t::up;
  routes_ = msg.routes;
  number_ = msg.number;
  traffic_ = msg.traffic;
  reader_.limit(msg.answer.max_body_size);
  for (auto x : {lane::small, lane::entries, lane::chunks})
    lanes_.try_emplace(static_cast<uint64_t>(x), msg.answer.max_body_size);
  stream_.out(wire::encode(node_message{msg.answer}));
}

void incoming_connection::on(const not_admitted& msg) {
  refuse(msg.why);
}

// -- messages -----------------------------------------------------------------

void incoming_connection::on(const route_table_ptr& msg) {
  routes_ = msg;
}

void incoming_connection::on_bytes(bytes_view arrived) {
  if (traffic_)
    traffic_->received_bytes += arrived.size();
  if (!arrived.empty() && !std::exchange(has_content_, true))
    is_etcd_ = is_request_of_etcd(as_text(arrived));
  if (is_etcd_)
    close("it comes from a member of etcd");
  else if (state_ == state_t::asked && !arrived.empty())
    malformed("data before the answer to the hello");
  else if (state_ != state_t::down)
    read_frames(reader_, arrived);
}

void incoming_connection::read_frames(wire::frame_reader& from,
                                      bytes_view arrived) {
  from.feed(arrived);
  while (state_ != state_t::down) {
    auto next = from.next();
    if (!next)
      return malformed(next.error().text);
    if (!*next)
      return;
    if (&from != &reader_ && (**next).type == wire::frame_type::part)
      return malformed("a part within a part");
    on_frame(**next);
  }
}

void incoming_connection::on_frame(const wire::received_frame& frame) {
  if (state_ == state_t::asked)
    return malformed("data before the answer to the hello");
  if (frame.type == wire::frame_type::node) {
    auto msg = wire::decode_node(from_, frame.body);
    return msg ? on_message(*msg) : malformed(msg.error().text);
  }
  if (state_ == state_t::hello)
    return malformed("expected a hello");
  if (frame.type == wire::frame_type::part)
    return on_part(frame);
  if (frame.type == wire::frame_type::mark)
    return stream_.outstanding() > max_unread_reports
             ? close("the peer is not reading")
             : stream_.out(wire::answer_to_mark(frame));
  auto msg = wire::decode_group(from_, frame.body, frame.owner);
  return msg ? on_message(*msg) : malformed(msg.error().text);
}

void incoming_connection::on_part(const wire::received_frame& part) {
  auto i = lanes_.find(part.number());
  if (i == lanes_.end())
    return malformed("a part on an unknown lane");
  read_frames(i->second, part.body.subspan(sizeof(uint64_t)));
}

void incoming_connection::on_message(envelope& msg) {
  if (!routes_)
    return;
  auto i = routes_->servers.find(msg.group);
  if (i == routes_->servers.end())
    return;
  received result{std::move(msg.body), number_, nullptr, msg.joined};
  // A connection outlives the members at both of its ends.
  std::pair members{msg.joined, i->second.id()};
  if (auto j = types_.find(msg.group);
      j != types_.end() && std::exchange(j->second.told, members) != members)
    result.types = j->second.text;
  post(self_, i->second, std::move(result));
}

void incoming_connection::on_message(node_message& msg) {
  auto* greeting = std::get_if<hello>(&msg);
  if (state_ == state_t::hello)
    return greeting ? on_hello(*greeting) : malformed("expected a hello");
  if (greeting || std::holds_alternative<welcome>(msg)
      || std::holds_alternative<refusal>(msg))
    return malformed("a second handshake");
  if (auto* types = std::get_if<machine_types>(&msg))
    return keep(*types);
  post(self_, owner_,
       node_message_received{from_, cluster_, std::move(msg), number_});
}

void incoming_connection::keep(machine_types& msg) {
  auto& known = types_[msg.group];
  if (known.text)
    type_bytes_ -= std::max(known.text->size(), least_type_bytes);
  if (msg.description.empty()) {
    types_.erase(msg.group);
    return;
  }
  type_bytes_ += std::max(msg.description.size(), least_type_bytes);
  if (type_bytes_ > max_type_bytes)
    return malformed("the descriptions of types are too large");
  if (!newest_types_ || *newest_types_ != msg.description)
    newest_types_ = std::make_shared<std::string>(std::move(msg.description));
  known = {newest_types_};
}

// -- the end ------------------------------------------------------------------

void incoming_connection::on(stop) {
  close("closed by us");
}

void incoming_connection::on_closed(const std::string& reason) {
  report_end(reason, std::nullopt);
}

void incoming_connection::on_refused(const std::string& problem) {
  report_end("refused: " + problem,
             refusal{refusal_reason::malformed, problem});
}

void incoming_connection::malformed(const std::string& reason) {
  refuse({refusal_reason::malformed, "malformed message: " + reason});
}

void incoming_connection::refuse(const refusal& error) {
  if (state_ == state_t::down)
    return;
  stream_.out(wire::encode(node_message{error}));
  stream_.close();
  report_end("refused: " + error.text, error);
}

void incoming_connection::close(const std::string& reason) {
  if (state_ != state_t::down)
    stream_.close();
  report_end(reason, std::nullopt);
}

/// Only the first call counts.
void incoming_connection::report_end(const std::string& reason,
                                     const std::optional<refusal>& refused) {
  if (state_ == state_t::down)
    return;
  state_ = state_t::down;
  post(self_, owner_,
       incoming_closed{from_, me(), origin_, reason, refused,
                       stream_.may_be_member(), is_etcd_});
  // The node drops its handle to us; drop ours to break the cycle.
  owner_ = nullptr;
  routes_ = nullptr;
}

incoming_connection_actor incoming_connection::me() const {
  return actor_cast<incoming_connection_actor>(self_);
}

} // namespace caf::raft
