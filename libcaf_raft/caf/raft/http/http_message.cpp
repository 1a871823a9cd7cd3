#include "caf/raft/http/http_message.hpp"

#include "caf/raft/http/text.hpp"

#include <boost/beast/http/status.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>
#include <ctime>

namespace caf::raft::admin {

namespace {

/// The header lines of every answer, as a format of `strftime`. The date is that
/// of RFC 9110, 5.6.7.
constexpr auto usual_lines
  = "Date: %a, %d %b %Y %H:%M:%S GMT\r\n"
    // Caches may store an answer but must revalidate it before they use it: a
    // read sees every write that was acknowledged before.
    "Cache-Control: no-cache\r\n"
    // Otherwise browsers would run a value as a script if a page named it as
    // one.
    "X-Content-Type-Options: nosniff\r\n";

std::string_view usual_header() {
  // Formatted once per second.
  thread_local std::time_t made_at = 0;
  thread_local char text[128];
  thread_local size_t size = 0;
  if (auto now = std::time(nullptr); now != made_at || size == 0) {
    std::tm parts{};
    gmtime_r(&now, &parts);
    size = std::strftime(text, sizeof(text), usual_lines, &parts);
    made_at = now;
  }
  return {text, size};
}

std::string_view reason_of(unsigned status) {
  namespace http = boost::beast::http;
  auto text = http::obsolete_reason(http::int_to_status(status));
  return {text.data(), text.size()};
}

/// The status line and the header of an answer. Appending to it needs no call, unlike with a string.
using head_text = fmt::memory_buffer;

/// Inlined, a literal takes a few instructions.
[[gnu::always_inline]] inline void add_one(head_text& to,
                                           std::string_view text) {
  auto size = to.size();
  to.resize(size + text.size());
  std::char_traits<char>::copy(to.data() + size, text.data(), text.size());
}

void add_one(head_text& to, uint64_t number) {
  fmt::format_int digits{number};
  add_one(to, {digits.data(), digits.size()});
}

/// Appends texts and numbers. Each answer has about ten of them, and formatting
/// them costs more than the rest of it.
template <class... Ts>
[[gnu::always_inline]] inline void add(head_text& to, const Ts&... xs) {
  (add_one(to, xs), ...);
}

void add_stamp(head_text& to, const read_as::stamp& x) {
  add(to, "Raft-Read: ", consistency_name(x.kind),
      "\r\nRaft-Index: ", x.index.value, "\r\n");
  if (x.age)
    add(to, "Raft-Age: ",
        static_cast<uint64_t>(
          std::chrono::ceil<std::chrono::milliseconds>(*x.age).count()),
        "\r\n");
}

void add_connection(head_text& to, const answer_form& form) {
  if (form.last)
    add(to, "Connection: close\r\n");
  else if (form.http_1_0)
    add(to, "Connection: keep-alive\r\n");
}

} // namespace

bool entity_tags::fit(index_t current) const {
  return any
         || std::find(versions.begin(), versions.end(), current.value)
              != versions.end();
}

void append(std::string& to, const http_answer& answer,
            const answer_form& form) {
  head_text head;
  add(head, "HTTP/1.1 ", answer.status, " ", reason_of(answer.status), "\r\n",
      usual_header());
  if (answer.version)
    add(head, "ETag: \"", answer.version->value, "\"\r\n");
  if (answer.stamp)
    add_stamp(head, *answer.stamp);
  if (answer.allow)
    add(head, "Allow: ", *answer.allow, "\r\n");
  if (!answer.timing.empty())
    add(head, "Server-Timing: ", answer.timing, "\r\n");
  if ((answer.status == 429 || answer.status == 503)
      && !answer.is_outcome_unknown)
    add(head, "Retry-After: 1\r\n");
  add_connection(head, form);
  if (answer.content == http_answer::content_t::json)
    add(head, "Content-Type: application/json\r\n");
  else if (answer.content == http_answer::content_t::octets)
    add(head, "Content-Type: application/octet-stream\r\n");
  else if (answer.content == http_answer::content_t::text)
    add(head, "Content-Type: text/plain; charset=utf-8\r\n");
  else if (answer.content == http_answer::content_t::metrics)
    add(head, "Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n");
  if (answer.depends_on_accept)
    add(head, "Vary: Accept\r\n");
  add(head, answer.header);
  add(head, form.header);
  // An answer without content has no length either (RFC 9110, 8.6).
  if (answer.status != 204 && answer.status != 304)
    add(head, "Content-Length: ", answer.body().size(), "\r\n");
  add(head, "\r\n");
  to.append(head.data(), head.size());
  if (!form.head)
    to += answer.body();
}

void append_stream_head(std::string& to, std::string_view content_type,
                        const answer_form& form) {
  head_text head;
  add(head, "HTTP/1.1 200 OK\r\n", usual_header());
  add_connection(head, form);
  // Otherwise nginx would hold back the messages until its buffer is full.
  add(head, "Content-Type: ", content_type, "\r\nX-Accel-Buffering: no\r\n",
      form.header, form.http_1_0 ? "" : "Transfer-Encoding: chunked\r\n",
      "\r\n");
  to.append(head.data(), head.size());
}

http_answer json_answer(std::string text) {
  http_answer result;
  result.content = http_answer::content_t::json;
  result.text = std::move(text);
  return result;
}

http_answer text_answer(std::string text) {
  http_answer result;
  result.content = http_answer::content_t::text;
  result.text = std::move(text);
  return result;
}

http_answer metrics_answer(std::string text) {
  http_answer result;
  result.content = http_answer::content_t::metrics;
  result.text = std::move(text);
  return result;
}

http_answer error_answer(unsigned status, std::string_view code,
                         std::string_view message) {
  using json = nlohmann::ordered_json;
  json content{{"error", code}, {"message", message}};
  // Messages may quote input of a client that is not UTF-8.
  auto text = content.dump(-1, ' ', false, json::error_handler_t::replace);
  auto result = json_answer(std::move(text));
  result.status = status;
  return result;
}

http_answer bad_request(std::string_view message) {
  return error_answer(400, "bad_request", message);
}

} // namespace caf::raft::admin
