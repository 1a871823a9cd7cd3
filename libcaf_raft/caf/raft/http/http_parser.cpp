#include "caf/raft/http/http_parser.hpp"

#include "caf/raft/http/text.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/rfc7230.hpp>
#include <boost/beast/http/string_body.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <forward_list>
#include <optional>
#include <utility>

namespace caf::raft::admin {

namespace {

namespace http = boost::beast::http;

using beast_parser = http::request_parser<http::string_body>;

/// What each chunk needs besides its content: a size of up to 16 digits, and
/// two line ends.
constexpr size_t chunk_overhead = 20;

/// About how much memory a header line takes besides its text.
constexpr size_t line_overhead = 100;

std::string_view view(boost::beast::string_view x) {
  return {x.data(), x.size()};
}

http_method method_of(http::verb x) {
  switch (x) {
    case http::verb::get:
      return http_method::get;
    case http::verb::head:
      return http_method::head;
    case http::verb::put:
      return http_method::put;
    case http::verb::post:
      return http_method::post;
    case http::verb::delete_:
      return http_method::del;
    case http::verb::options:
      return http_method::options;
    default:
      return http_method::other;
  }
}

/// Whether this is a health check, which needs no Host header: HAProxy's
/// `option httpchk GET /health HTTP/1.1` sends none.
bool is_health_check(const http::request<http::string_body>& x) {
  auto target = view(x.target());
  auto path = target.substr(0, target.find('?'));
  path = below_api(path).value_or(path);
  auto method = x.method();
  return (path == "/health" || path == "/livez" || path == "/readyz"
          || path.starts_with("/livez/") || path.starts_with("/readyz/"))
         && (method == http::verb::get || method == http::verb::head
             || method == http::verb::options);
}

/// The JSON gateway of etcd has values in base64, and an error of its own.
bool is_for_gateway(const http::request<http::string_body>& x) {
  return x.method() == http::verb::post && view(x.target()).starts_with("/v3");
}

size_t max_gateway_body(size_t max_value) {
  constexpr size_t for_keys = 64 << 10;
  return max_value + max_value / 3 + for_keys;
}

http_answer too_large_for_gateway() {
  auto result = json_answer(
    R"({"error":"etcdserver: request is too large",)"
    R"("message":"etcdserver: request is too large","code":3})");
  result.status = 400;
  return result;
}

/// Whether the line with the size of a chunk has a control character, or ends
/// within quotes. Beast accepts both, but a proxy may see the end of the line
/// elsewhere, and then takes a part of the body for another request.
/// @param text Begins with that line or with the end of the previous chunk.
bool has_invalid_chunk_line(std::string_view text) {
  if (text.starts_with("\r\n"))
    text.remove_prefix(2);
  auto is_quoted = false;
  auto is_escaped = false;
  for (auto c : text) {
    if (c == '\r')
      return is_quoted;
    if ((static_cast<uint8_t>(c) < ' ' && c != '\t') || c == '\x7f')
      return true;
    if (c == '"' && !is_escaped)
      is_quoted = !is_quoted;
    is_escaped = c == '\\' && !is_escaped;
  }
  return false;
}

} // namespace

/// The header fields that the server uses. They are read before the body, since
/// fields in a trailer must not count (RFC 9110, 6.5.1).
class header_fields {
public:
  explicit header_fields(const http::request<http::string_body>& from)
    : keep_alive(from.keep_alive()) {
    for (auto& x : from) {
      ++num_lines;
      if (x.name() == http::field::unknown)
        take(x.name_string(), view(x.value()));
      else
        take(x.name(), view(x.value()));
    }
    if (!authorization)
      authorization = gateway_token;
    // HTTP/1.0 has no chunks, so the framing cannot be trusted (RFC 9112, 6.1).
    if (from.version() == 10 && transfer_encoding)
      keep_alive = false;
  }

  size_t num_lines = 0;
  std::optional<std::string_view> host;
  size_t num_hosts = 0;
  std::optional<std::string_view> if_match;
  std::optional<std::string_view> if_none_match;
  std::optional<std::string_view> accept;
  std::optional<std::string_view> authorization;
  /// Clients of etcd's gateway may send this instead of `authorization`.
  std::optional<std::string_view> gateway_token;
  std::optional<std::string_view> origin;
  std::optional<std::string_view> last_event_id;
  std::optional<std::string_view> idempotency_key;
  std::optional<std::string_view> transfer_encoding;
  std::string_view user_agent;
  bool needs_leader = false;
  uint64_t content_length = 0;
  bool has_content_type = false;
  bool awaits_continue = false;
  bool is_partial = false;
  bool is_cross_origin = false;
  bool keep_alive;

private:
  /// Takes a field that Beast does not know.
  void take(boost::beast::string_view name, std::string_view value) {
    if (boost::beast::iequals(name, "Last-Event-ID"))
      last_event_id = value;
    else if (boost::beast::iequals(name, "Grpc-Metadata-Hasleader"))
      needs_leader = value == "true";
    else if (boost::beast::iequals(name, "Sec-Fetch-Site"))
      // "none": the user has entered the address.
      is_cross_origin = value != "same-origin" && value != "none";
    else if (boost::beast::iequals(name, "Idempotency-Key"))
      add(idempotency_key, value);
    else if (boost::beast::iequals(name, "Grpc-Metadata-Token")
             || boost::beast::iequals(name, "Grpc-Metadata-Authorization"))
      gateway_token = value;
  }

  void take(http::field name, std::string_view value) {
    switch (name) {
      case http::field::host:
        host = value;
        ++num_hosts;
        break;
      case http::field::if_match:
        add(if_match, value);
        break;
      case http::field::if_none_match:
        add(if_none_match, value);
        break;
      case http::field::accept:
        add(accept, value);
        break;
      case http::field::authorization:
        add(authorization, value);
        break;
      case http::field::origin:
        add(origin, value);
        break;
      case http::field::transfer_encoding:
        add(transfer_encoding, value);
        break;
      case http::field::user_agent:
        user_agent = value;
        break;
      case http::field::content_length:
        content_length = parse_number(value).value_or(0);
        break;
      case http::field::content_type:
        has_content_type = true;
        break;
      case http::field::expect:
        awaits_continue = boost::beast::iequals(
          boost::beast::string_view{value.data(), value.size()},
          "100-continue");
        break;
      case http::field::content_range:
        is_partial = true;
        break;
      default:
        break;
    }
  }

  /// Joins a list that is spread over several header lines (RFC 9110, 5.3).
  void add(std::optional<std::string_view>& to, std::string_view value) {
    if (!to) {
      to = value;
      return;
    }
    auto list = std::find_if(joined_.begin(), joined_.end(),
                             [&](auto& x) { return x.data() == to->data(); });
    auto& text = list != joined_.end() ? *list : joined_.emplace_front(*to);
    to = text.append(", ").append(value);
  }

  std::forward_list<std::string> joined_;
};

struct http_parser::impl {
  limits bounds;
  std::optional<beast_parser> reader;
  std::optional<header_fields> header;
  http_answer refusal;
  // Beast limits only what it gets in one call, and forgets what it has
  // consumed. These count all parts of the present request.
  size_t header_size = 0;
  size_t header_lines = 0;
  /// Chunk extensions and the trailer.
  size_t extras_size = 0;

  explicit impl(limits x) : bounds(x) {
    restart();
  }

  void restart() {
    header.reset();
    header_size = 0;
    header_lines = 0;
    extras_size = 0;
    reader.emplace();
    reader->header_limit(static_cast<uint32_t>(bounds.max_header));
    // Until the target is known.
    reader->body_limit(max_gateway_body(bounds.max_body));
  }

  const http::request<http::string_body>& message() const {
    return reader->get();
  }

  state_t fail(http_answer answer) {
    refusal = std::move(answer);
    return state_t::broken;
  }

  state_t fail(boost::beast::error_code error) {
    if (error == http::error::body_limit && is_for_gateway(message()))
      return fail(too_large_for_gateway());
    if (error == http::error::body_limit)
      return fail(error_answer(413, "too_large",
                               fmt::format("the body is larger than {} bytes",
                                           bounds.max_body)));
    if (error == http::error::header_limit)
      return fail(bad_request(
        fmt::format("the header is larger than {} bytes", bounds.max_header)));
    return fail(
      bad_request("not a valid HTTP/1.1 request: " + error.message()));
  }

  state_t fail_for_lines() {
    return fail(bad_request(fmt::format("the header has more than {} lines",
                                        bounds.max_header_lines)));
  }

  /// Checks the header, which is complete.
  /// @returns `broken` if the request is invalid, otherwise `incomplete`.
  state_t check_header() {
    auto& x = header.emplace(message());
    if (!is_for_gateway(message())) {
      if (x.content_length > bounds.max_body)
        return fail(http::error::body_limit);
      reader->body_limit(bounds.max_body);
    }
    header_lines = x.num_lines;
    if (header_lines > bounds.max_header_lines)
      return fail_for_lines();
    // RFC 9112, 3.2
    if (x.num_hosts > 1)
      return fail(bad_request("more than one Host header"));
    if (!x.host && message().version() == 11 && !is_health_check(message()))
      return fail(bad_request("missing Host header"));
    if (x.host && !is_host(*x.host))
      return fail(bad_request(fmt::format("the Host header is not valid: '{}'. "
                                          "Expected HOST or HOST:PORT",
                                          *x.host)));
    if (!x.transfer_encoding)
      return state_t::incomplete;
    // The end of a body without chunks is unknown: the bytes after it would be
    // taken for a request.
    if (!reader->chunked())
      return fail(bad_request("the last transfer coding is not 'chunked'"));
    auto& coding = *x.transfer_encoding;
    if (!boost::beast::iequals({coding.data(), coding.size()}, "chunked"))
      return fail(
        error_answer(501, "not_implemented",
                     fmt::format("the transfer coding '{}' is not "
                                 "supported. Expected 'chunked' alone",
                                 coding)));
    return state_t::incomplete;
  }

  /// @returns How many bytes Beast has consumed.
  size_t put(std::string_view text, boost::beast::error_code& error) {
    return reader->put(boost::asio::const_buffer{text.data(), text.size()},
                       error);
  }

  /// Refuses a header that has not ended within its limit.
  /// @param text Its last part.
  state_t fail_as_too_large(std::string_view text) {
    auto is_in_target = message().target().empty()
                        && text.find('\n') == text.npos
                        && text.find(' ') != text.npos;
    if (!is_in_target)
      return fail(http::error::header_limit);
    return fail(error_answer(414, "uri_too_long",
                             fmt::format("the first line is longer than {} "
                                         "bytes",
                                         bounds.max_header)));
  }

  /// Parses the header alone, since Beast adds a trailer to it.
  state_t put_header(std::string_view& from) {
    auto room = bounds.max_header - header_size;
    auto text = from.substr(0, room);
    boost::beast::error_code error;
    auto consumed = put(text, error);
    from.remove_prefix(consumed);
    header_size += consumed;
    if (!error)
      return check_header();
    if (error != http::error::need_more && error != http::error::header_limit)
      return fail(error);
    if (error == http::error::header_limit || text.size() == room)
      return fail_as_too_large(text);
    header_lines += static_cast<size_t>(
      std::ranges::count(text.substr(0, consumed), '\n'));
    // One of them is the request line.
    if (header_lines > bounds.max_header_lines + 1)
      return fail_for_lines();
    return state_t::incomplete;
  }

  /// Parses a body in chunks. With each call, Beast takes either content or
  /// what stands between two contents.
  state_t put_chunks(std::string_view& from) {
    while (!reader->is_done() && !from.empty()) {
      // Without NDEBUG, Beast 1.74 aborts if it twice gets only a part of an empty body.
      if (constexpr size_t shortest_body = 5; from.size() < shortest_body
                                              && from.starts_with('0')
                                              && message().body().empty())
        break;
      auto room = bounds.max_header - extras_size + chunk_overhead;
      auto text = from.substr(0, room);
      auto body_size = message().body().size();
      boost::beast::error_code error;
      auto consumed = put(text, error);
      from.remove_prefix(consumed);
      if (error && error != http::error::need_more)
        return fail(error);
      if (message().body().size() > body_size)
        continue;
      if (has_invalid_chunk_line(text))
        return fail(http::error::bad_chunk_extension);
      if (error && text.size() < room)
        break;
      if (error)
        return fail(bad_request(fmt::format(
          "the chunk extensions and the trailer are larger than {} bytes",
          bounds.max_header)));
      extras_size += consumed - std::min(consumed, chunk_overhead);
    }
    return state_t::incomplete;
  }

  state_t put_body(std::string_view& from) {
    if (reader->chunked())
      return put_chunks(from);
    boost::beast::error_code error;
    from.remove_prefix(put(from, error));
    return error ? fail(error) : state_t::incomplete;
  }

  /// Removes what it has consumed from the input.
  state_t feed(std::string_view& from) {
    if (!reader->got_some()) {
      // Ignore empty lines before a request (RFC 9112, 2.2).
      for (; from.starts_with("\r\n"); from.remove_prefix(2))
        header_size += 2;
      if (header_size >= bounds.max_header)
        return fail(http::error::header_limit);
      if (from.empty() || from == "\r")
        return state_t::incomplete;
    }
    auto result = header ? state_t::incomplete : put_header(from);
    if (result != state_t::broken && header && !reader->is_done()
        && !from.empty())
      result = put_body(from);
    return result != state_t::broken && reader->is_done() ? state_t::complete
                                                          : result;
  }
};

http_parser::http_parser(limits bounds)
  : impl_(std::make_unique<impl>(bounds)) {
  // nop
}

http_parser::~http_parser() {
  // nop
}

http_parser::progress http_parser::feed(std::string_view arrived) {
  auto rest = arrived;
  auto state = impl_->feed(rest);
  return {state, arrived.size() - rest.size()};
}

http_request http_parser::request() const {
  auto& from = impl_->message();
  http_request result;
  result.method = method_of(from.method());
  result.target = view(from.target());
  result.if_match = impl_->header->if_match;
  result.if_none_match = impl_->header->if_none_match;
  result.accept = impl_->header->accept;
  result.authorization = impl_->header->authorization;
  result.host = impl_->header->host;
  result.origin = impl_->header->origin;
  result.idempotency_key = impl_->header->idempotency_key;
  result.last_event_id = impl_->header->last_event_id;
  result.needs_leader = impl_->header->needs_leader;
  result.is_cross_origin = impl_->header->is_cross_origin;
  result.body = from.body();
  // Java and browsers send `Content-Length: 0` if there is no body.
  result.announces_body = impl_->header->has_content_type
                          || impl_->header->transfer_encoding
                          || impl_->header->content_length > 0;
  result.user_agent = impl_->header->user_agent;
  result.is_partial = impl_->header->is_partial;
  result.keep_alive = impl_->header->keep_alive;
  result.http_1_0 = from.version() == 10;
  return result;
}

void http_parser::next() {
  impl_->restart();
}

http_answer http_parser::refusal() const {
  return impl_->refusal;
}

bool http_parser::in_request() const {
  return impl_->reader->got_some() && !impl_->reader->is_done();
}

bool http_parser::awaits_continue() const {
  return has_header() && impl_->header->awaits_continue
         && impl_->message().version() == 11;
}

bool http_parser::has_header() const {
  return impl_->header && !impl_->reader->is_done();
}

size_t http_parser::header_bytes() const {
  return impl_->header_size + impl_->header_lines * line_overhead;
}

size_t http_parser::body_bytes() const {
  if (!has_header())
    return 0;
  return std::max<size_t>(impl_->header->content_length,
                          impl_->message().body().capacity());
}

} // namespace caf::raft::admin
