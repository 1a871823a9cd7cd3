#pragma once

#include "kvnode/text.hpp"

#include <caf/raft/http/grpc_text.hpp>

#include <doctest/doctest.h>

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kvnode::testing {

inline std::string grpc_framed(std::string_view message) {
  std::string result;
  append_grpc_prefix(result, message.size());
  return result.append(message);
}

/// A client of HTTP/2 without a socket: the test carries its bytes.
class grpc_client {
public:
  using fields = std::map<std::string, std::string>;

  struct stream {
    int32_t id = 0;
    std::string unsent{};
    /// The request ends after `unsent`.
    bool is_complete = false;
    fields headers{};
    fields trailers{};
    std::string received{};
    /// The error code of HTTP/2 with which it was closed.
    std::optional<uint32_t> closed{};
  };

  grpc_client() {
    nghttp2_session_callbacks* all = nullptr;
    nghttp2_session_callbacks_new(&all);
    nghttp2_session_callbacks_set_on_header_callback(all, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(all, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(all, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(all, on_close);
    nghttp2_option* options = nullptr;
    nghttp2_option_new(&options);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_session_client_new2(&h2_, all, this, options);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(all);
    nghttp2_submit_settings(h2_, 0, nullptr, 0);
  }

  grpc_client(const grpc_client&) = delete;
  grpc_client& operator=(const grpc_client&) = delete;

  ~grpc_client() {
    nghttp2_session_del(h2_);
  }

  /// @param headers Add to those of a call, or replace them.
  stream& open(fields headers = {}) {
    headers.merge(fields{{":method", "POST"},
                         {":scheme", "http"},
                         {":authority", "x"},
                         {":path", "/a/b"},
                         {"content-type", "application/grpc"}});
    return submit(headers, true);
  }

  /// Begins a request for a route.
  /// @param target Such as `PUT /kv/a`.
  stream& request(std::string_view target, bool has_body, fields headers = {}) {
    auto gap = target.find(' ');
    headers.merge(fields{{":method", std::string{target.substr(0, gap)}},
                         {":scheme", "http"},
                         {":authority", "x"},
                         {":path", std::string{target.substr(gap + 1)}}});
    return submit(headers, has_body);
  }

  stream& submit(fields& headers, bool has_body) {
    std::vector<nghttp2_nv> list;
    for (auto& [name, value] : headers)
      list.push_back(
        {reinterpret_cast<uint8_t*>(const_cast<char*>(name.data())),
         reinterpret_cast<uint8_t*>(value.data()), name.size(), value.size(),
         0});
    nghttp2_data_provider body{{}, read};
    auto id = nghttp2_submit_request(h2_, nullptr, list.data(), list.size(),
                                     has_body ? &body : nullptr, nullptr);
    REQUIRE(id > 0);
    return streams_[id] = {.id = id};
  }

  /// Opens a call and sends its only message.
  stream& unary(std::string_view message, fields headers = {}) {
    auto& result = open(std::move(headers));
    result.unsent = grpc_framed(message);
    result.is_complete = true;
    return result;
  }

  void write(stream& to, std::string_view bytes, bool is_last = false) {
    to.unsent += bytes;
    to.is_complete = is_last;
    nghttp2_session_resume_data(h2_, to.id);
  }

  /// Lets the server send this much more.
  void make_room(const stream& x, int32_t size) {
    nghttp2_submit_window_update(h2_, 0, x.id, size);
  }

  void cancel(const stream& x) {
    nghttp2_submit_rst_stream(h2_, 0, x.id, NGHTTP2_CANCEL);
  }

  void ping() {
    nghttp2_submit_ping(h2_, 0, nullptr);
  }

  std::string take_output() {
    std::string result;
    const uint8_t* data = nullptr;
    for (ssize_t n = 0; (n = nghttp2_session_mem_send(h2_, &data)) > 0;)
      result.append(reinterpret_cast<const char*>(data),
                    static_cast<size_t>(n));
    return result;
  }

  void feed(std::string_view bytes) {
    auto* data = reinterpret_cast<const uint8_t*>(bytes.data());
    REQUIRE(nghttp2_session_mem_recv(h2_, data, bytes.size()) >= 0);
  }

  /// The last stream of each GOAWAY.
  std::vector<int32_t> goaways;
  size_t pongs = 0;

private:
  static stream& find(void* self, int32_t id) {
    return static_cast<grpc_client*>(self)->streams_[id];
  }

  static ssize_t read(nghttp2_session*, int32_t id, uint8_t* to, size_t size,
                      uint32_t* flags, nghttp2_data_source*, void* self) {
    auto& x = find(self, id);
    if (x.unsent.empty() && !x.is_complete)
      return NGHTTP2_ERR_DEFERRED;
    size = x.unsent.copy(reinterpret_cast<char*>(to), size);
    if (x.unsent.erase(0, size).empty() && x.is_complete)
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame,
                       const uint8_t* name, size_t name_size,
                       const uint8_t* value, size_t value_size, uint8_t,
                       void* self) {
    auto& x = find(self, frame->hd.stream_id);
    auto is_first = frame->headers.cat == NGHTTP2_HCAT_RESPONSE;
    (is_first ? x.headers : x.trailers)
      .emplace(std::string(name, name + name_size),
               std::string(value, value + value_size));
    return 0;
  }

  static int on_data(nghttp2_session* h2, uint8_t, int32_t id,
                     const uint8_t* data, size_t size, void* self) {
    nghttp2_session_consume_connection(h2, size);
    find(self, id).received.append(reinterpret_cast<const char*>(data), size);
    return 0;
  }

  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* x) {
    auto& self = *static_cast<grpc_client*>(x);
    if (frame->hd.type == NGHTTP2_GOAWAY)
      self.goaways.push_back(frame->goaway.last_stream_id);
    self.pongs += frame->hd.type == NGHTTP2_PING ? 1 : 0;
    return 0;
  }

  static int on_close(nghttp2_session*, int32_t id, uint32_t code, void* self) {
    find(self, id).closed = code;
    return 0;
  }

  nghttp2_session* h2_ = nullptr;
  std::map<int32_t, stream> streams_;
};

} // namespace kvnode::testing
