#include "store/support/client_call.hpp"

#include "kvnode/api/etcd/json_mapping.hpp"

#include <fmt/format.h>

#include <utility>

namespace kvnode::testing {

client_call::client_call(sim_fronts& fronts, raft::server_id at,
                         std::string_view token, bool is_grpc,
                         const etcd_method& method,
                         const google::protobuf::Message& request,
                         bool is_http2)
  : socket_(fronts.connect(at, is_grpc || is_http2)),
    is_grpc_(is_grpc) {
  if (!is_grpc) {
    send_http(token, fmt::format("POST /v3/{}", method.json),
              etcd::to_json(request), is_http2, method.needs_leader);
    return;
  }
  stream_ = &http2_.emplace().open(
    {{":path", fmt::format("/{}", method.grpc)},
     {"token", std::string{token}},
     {"hasleader", method.needs_leader ? "true" : "false"}});
  http2_->write(*stream_, grpc_framed(request.SerializeAsString()),
                !method.is_stream);
  socket_->to_member = http2_->take_output();
}

client_call::client_call(sim_fronts& fronts, raft::server_id at,
                         std::string_view token, std::string_view target,
                         std::string_view body, bool is_http2,
                         std::string_view last_event)
  : socket_(fronts.connect(at, is_http2)) {
  send_http(token, target, body, is_http2, false, last_event);
}

client_call::~client_call() {
  socket_->is_closed = true;
}

void client_call::send_http(std::string_view token, std::string_view target,
                            std::string_view body, bool is_http2,
                            bool needs_leader, std::string_view last_event) {
  if (is_http2) {
    stream_ = &http2_.emplace().request(
      target, !body.empty(),
      {{"authorization", fmt::format("Bearer {}", token)},
       {"last-event-id", std::string{last_event}},
       {"grpc-metadata-hasleader", needs_leader ? "true" : "false"}});
    http2_->write(*stream_, body, true);
    socket_->to_member = http2_->take_output();
    return;
  }
  socket_->to_member
    = fmt::format("{} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {}\r\n"
                  "Last-Event-ID: {}\r\n"
                  "Grpc-Metadata-Hasleader: {}\r\nContent-Length: {}\r\n\r\n{}",
                  target, token, last_event, needs_leader, body.size(), body);
}

void client_call::read() {
  if (!socket_->to_client.empty())
    http2_ ? read_http2() : read_http();
  has_ended_ = has_ended_ || socket_->is_closed;
}

void client_call::read_http2() {
  http2_->feed(std::exchange(socket_->to_client, {}));
  if (!stream_->received.empty())
    http2_->make_room(*stream_, static_cast<int32_t>(stream_->received.size()));
  body_ += std::exchange(stream_->received, {});
  socket_->to_member += http2_->take_output();
  has_ended_ = stream_->closed.has_value();
  if (is_grpc_)
    return;
  for (auto& [name, value] : stream_->headers) {
    if (name == ":status")
      status_ = static_cast<unsigned>(std::stoul(value));
    else if (name == "etag")
      etag_.value = std::stoull(value.substr(1));
    else if (name == "content-length")
      length_ = std::stoull(value);
  }
  if (length_ == body_.size())
    body_ += '\n';
}

void client_call::read_http() {
  input_ += std::exchange(socket_->to_client, {});
  if (status_ == 0) {
    auto end = input_.find("\r\n\r\n");
    if (end == input_.npos)
      return;
    auto head = input_.substr(0, end);
    input_.erase(0, end + 4);
    auto number_after = [&](std::string_view label) -> uint64_t {
      auto at = head.find(label);
      return at == head.npos ? 0 : std::stoull(head.substr(at + label.size()));
    };
    status_ = static_cast<unsigned>(number_after("HTTP/1.1 "));
    etag_.value = number_after("ETag: \"");
    if (head.find("chunked") == head.npos)
      length_ = number_after("Content-Length: ");
  }
  if (length_ && input_.size() >= *length_) {
    body_ = std::exchange(input_, {}) + "\n";
    has_ended_ = true;
  }
  for (size_t end = 0;
       !length_ && (end = input_.find("\r\n")) != input_.npos;) {
    auto size = std::stoull(input_.substr(0, end), nullptr, 16);
    if (input_.size() < end + size + 4)
      break;
    body_.append(input_, end + 2, size);
    input_.erase(0, end + size + 4);
    has_ended_ = size == 0;
  }
}

std::string client_call::next_event() {
  auto end = body_.find("\n\n");
  if (status_ != 200 || end == body_.npos)
    return {};
  auto result = body_.substr(0, end + 1);
  body_.erase(0, end + 2);
  return result;
}

bool client_call::next(google::protobuf::Message& to) {
  to.Clear();
  if (is_grpc_) {
    if (body_.size() < grpc_prefix_size
        || body_.size() - grpc_prefix_size < grpc_message_size(body_))
      return false;
    auto size = grpc_message_size(body_);
    REQUIRE(to.ParseFromString(body_.substr(grpc_prefix_size, size)));
    body_.erase(0, grpc_prefix_size + size);
    return true;
  }
  auto end = body_.find('\n');
  if (status_ != 200 || end == body_.npos)
    return false;
  auto line = body_.substr(0, end);
  body_.erase(0, end + 1);
  constexpr std::string_view wrapper = R"({"result":)";
  if (line.starts_with(wrapper))
    line = line.substr(wrapper.size(), line.size() - wrapper.size() - 1);
  else if (!length_)
    return false; // The error that ends a stream.
  auto parsed = etcd::from_json(line, to);
  REQUIRE_MESSAGE(parsed, line);
  return true;
}

} // namespace kvnode::testing
