#include <caf/raft/http/http_parser.hpp>

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <random>
#include <string>
#include <vector>

using namespace caf::raft::admin;
using namespace std::string_literals;

namespace {

using state = http_parser::state_t;

std::string describe(const http_request& x) {
  static constexpr const char* names[] = {"GET",    "HEAD",    "PUT",  "POST",
                                          "DELETE", "OPTIONS", "other"};
  auto result = fmt::format("{} {} [{}]", names[static_cast<size_t>(x.method)],
                            x.target, x.body);
  if (x.if_match)
    result += fmt::format(" if-match {}", *x.if_match);
  if (x.if_none_match)
    result += fmt::format(" if-none-match {}", *x.if_none_match);
  if (x.authorization)
    result += fmt::format(" as {}", *x.authorization);
  if (x.is_partial)
    result += " partial";
  if (!x.keep_alive)
    result += " close";
  if (x.http_1_0)
    result += " 1.0";
  return result;
}

struct result {
  std::vector<std::string> requests;
  /// The status of the error answer; zero: none.
  unsigned refused = 0;
  /// Whether the input ended within a request.
  bool within = false;

  bool operator==(const result&) const = default;
};

/// Feeds pieces to the parser in the way a connection does.
class feeder {
public:
  explicit feeder(http_parser::limits bounds = {}) : parser_(bounds) {
    // nop
  }

  void feed(std::string_view piece) {
    pending_ += piece;
    while (!pending_.empty() && seen_.refused == 0) {
      auto [now, consumed] = parser_.feed(pending_);
      REQUIRE(consumed <= pending_.size());
      pending_.erase(0, consumed);
      if (now == state::broken)
        seen_.refused = parser_.refusal().status;
      if (now != state::complete)
        break;
      seen_.requests.push_back(describe(parser_.request()));
      parser_.next();
    }
    seen_.within = parser_.in_request();
  }

  const result& seen() const {
    return seen_;
  }

  http_parser& parser() {
    return parser_;
  }

private:
  http_parser parser_;
  std::string pending_;
  result seen_;
};

result parse(std::string_view text, size_t piece = ~size_t{0},
             http_parser::limits bounds = {}) {
  feeder to{bounds};
  for (size_t i = 0; i < text.size(); i += std::min(piece, text.size()))
    to.feed(text.substr(i, piece));
  return to.seen();
}

using requests = std::vector<std::string>;

const auto sample
  = "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n"
    "If-Match: \"12\"\r\n\r\nhello"
    "\r\n\r\nGET /kv/a?x=y HTTP/1.1\r\nHost: x\r\n\r\n"
    "POST /b HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
    "5;ext=1\r\nhello\r\n1\r\n!\r\n0\r\nTrailer: x\r\n\r\n"
    "DELETE /c HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"s;

const requests of_sample{
  "PUT /kv/a [hello] if-match \"12\"",
  "GET /kv/a?x=y []",
  "POST /b [hello!]",
  "DELETE /c [] close",
};

} // namespace

TEST_CASE("requests are parsed however the input is split") {
  for (size_t piece = 1; piece <= sample.size(); ++piece) {
    CAPTURE(piece);
    CHECK(parse(sample, piece) == result{of_sample, 0, false});
  }
  for (size_t cut = 0; cut <= sample.size(); ++cut) {
    CAPTURE(cut);
    feeder to;
    to.feed(std::string_view{sample}.substr(0, cut));
    to.feed(std::string_view{sample}.substr(cut));
    CHECK(to.seen() == result{of_sample, 0, false});
  }
}

TEST_CASE("HTTP/1.0 closes the connection unless it asks for keep-alive") {
  CHECK(parse("GET / HTTP/1.0\r\n\r\n").requests
        == requests{"GET / [] close 1.0"});
  CHECK(parse("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n").requests
        == requests{"GET / [] 1.0"});
}

TEST_CASE("a token may come as metadata of etcd's gateway") {
  auto with = [](const std::string& lines) {
    return parse("GET / HTTP/1.1\r\nHost: x\r\n" + lines + "\r\n\r\n").requests;
  };
  for (auto* lines :
       {"Grpc-Metadata-Token: a", "grpc-metadata-authorization: a",
        "Authorization: a\r\nGrpc-Metadata-Token: b"})
    CHECK(with(lines) == requests{"GET / [] as a"});
}

TEST_CASE("unknown methods are parsed") {
  CHECK(parse("BREW /pot HTTP/1.1\r\nHost: x\r\n\r\n").requests
        == requests{"other /pot []"});
  CHECK(parse("OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n").requests
        == requests{"OPTIONS * []"});
}

TEST_CASE("invalid HTTP is refused with 400") {
  for (
    auto bad : {
      "\x16\x03\x01\x02\x00"s,
      "GET\r\n\r\n"s,
      "GET /\r\n\r\n"s,
      "GET / HTTP/2.0\r\n\r\n"s,
      "GET /\x01 HTTP/1.1\r\nHost: x\r\n\r\n"s,
      "GET / HTTP/1.1\r\nHost: x\r\nno colon\r\n\r\n"s,
      "GET / HTTP/1.1\r\nHost: x\r\nName : x\r\n\r\n"s,
      "GET / HTTP/1.1\r\nHost: x\r\nName: \x01\r\n\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: x\r\n\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999999999999\r\n\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n"s,
      // The bytes after such requests could be taken for the next one.
      "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n"
      "Transfer-Encoding: chunked\r\n\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n"
      "Content-Length: 1\r\n\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip\r\n\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked, gzip\r\n\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n"s,
      "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nabc\r\n"s,
    }) {
    CAPTURE(bad);
    for (size_t piece : {1000, 1}) {
      CHECK(parse(bad, piece).refused == 400);
      CHECK(parse(bad, piece).requests.empty());
    }
  }
  CHECK(parse("GET / HTTP/1.1\n\n").refused == 400);
}

TEST_CASE("an HTTP/1.1 request has exactly one valid Host header") {
  auto refused = [](std::string_view version, std::string_view header) {
    return parse(fmt::format("GET / HTTP/{}\r\n{}\r\n", version, header))
      .refused;
  };
  for (auto good : {"Host: a\r\n", "Host: a_b.c:80\r\n", "Host:\r\n",
                    "Host: [::1]:80\r\n", "hOST: 10.0.0.1:\r\n"}) {
    CAPTURE(good);
    CHECK(refused("1.1", good) == 0);
    CHECK(refused("1.0", good) == 0);
  }
  CHECK(refused("1.1", "") == 400);
  CHECK(refused("1.0", "") == 0);
  for (auto bad : {"Host: a\r\nHost: a\r\n", "Host: a b\r\n", "Host: a/b\r\n",
                   "Host: u@a\r\n", "Host: a:x\r\n", "Host: a:1:2\r\n",
                   "Host: [::1\r\n", "Host: []\r\n", "Host: a%2\r\n"}) {
    CAPTURE(bad);
    CHECK(refused("1.1", bad) == 400);
    CHECK(refused("1.0", bad) == 400);
  }
}

TEST_CASE("a health check needs no Host header") {
  auto refused = [](std::string_view line, std::string_view header = {}) {
    return parse(fmt::format("{} HTTP/1.1\r\n{}\r\n", line, header)).refused;
  };
  for (auto good :
       {"GET /health", "GET /health?live", "HEAD /health", "OPTIONS /health",
        "GET /livez", "GET /readyz", "GET /readyz/non_learner"}) {
    CAPTURE(good);
    CHECK(refused(good) == 0);
    CHECK(refused(good, "Host: a\r\nHost: a\r\n") == 400);
    CHECK(refused(good, "Host: a b\r\n") == 400);
  }
  for (auto bad : {"GET /healthy", "GET /health/", "GET /status", "GET /",
                   "POST /health", "PUT /health", "BREW /health"}) {
    CAPTURE(bad);
    CHECK(refused(bad) == 400);
  }
}

TEST_CASE("the header shows whether the client meant to send a body") {
  auto announced = [](std::string_view header, std::string_view body = {}) {
    http_parser parser{http_parser::limits{}};
    auto text = fmt::format("POST /kv/a/b HTTP/1.1\r\nHost: x\r\n{}\r\n{}",
                            header, body);
    REQUIRE(parser.feed(text).state == state::complete);
    return parser.request().announces_body;
  };
  CHECK_FALSE(announced(""));
  // As Java and browsers send it.
  CHECK_FALSE(announced("Content-Length: 0\r\n"));
  // As `curl -d ''` sends it.
  CHECK(announced("Content-Length: 0\r\n"
                  "Content-Type: application/x-www-form-urlencoded\r\n"));
  CHECK(announced("Content-Type: text/plain\r\n"));
  CHECK(announced("Transfer-Encoding: chunked\r\n", "0\r\n\r\n"));
  CHECK(announced("Content-Length: 1\r\n", "a"));
}

TEST_CASE("the shortest bodies in chunks may arrive in any pieces") {
  auto head
    = "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"s;
  auto text = head + "0\r\n\r\n" + head + "1\r\n0\r\n0\r\n\r\n";
  for (size_t piece = 1; piece <= text.size(); ++piece)
    CHECK(parse(text, piece) == result{{"PUT / []", "PUT / [0]"}, 0, false});
}

TEST_CASE("fields in a trailer are ignored") {
  auto text = "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
              "1\r\na\r\n0\r\nIf-Match: \"1\"\r\nIf-None-Match: *\r\n"
              "Content-Range: bytes 0-0/2\r\nHost: y\r\nConnection: close\r\n"
              "\r\n"s;
  for (size_t piece : {1, 7, 1000})
    CHECK(parse(text, piece) == result{{"PUT / [a]"}, 0, false});
}

TEST_CASE("browsers say whether a page of another origin sends a request") {
  auto is_cross_origin = [](std::string_view header) {
    http_parser parser{http_parser::limits{}};
    auto text = fmt::format("GET / HTTP/1.1\r\nHost: x\r\n{}\r\n", header);
    REQUIRE(parser.feed(text).state == state::complete);
    return parser.request().is_cross_origin;
  };
  CHECK(!is_cross_origin(""));
  CHECK(!is_cross_origin("Sec-Fetch-Site: same-origin\r\n"));
  CHECK(!is_cross_origin("Sec-Fetch-Site: none\r\n"));
  CHECK(is_cross_origin("Sec-Fetch-Site: same-site\r\n"));
  CHECK(is_cross_origin("sec-fetch-site: cross-site\r\n"));
}

TEST_CASE("a list may be spread over several header lines") {
  CHECK(parse("PUT / HTTP/1.1\r\nHost: x\r\nIf-Match: \"1\"\r\nIf-Match: "
              "\"2\"\r\nIf-Match: \"3\"\r\nContent-Range: bytes 0-1/2\r\n\r\n")
          .requests
        == requests{"PUT / [] if-match \"1\", \"2\", \"3\" partial"});
}

TEST_CASE("lists that are spread over the same lines stay apart") {
  CHECK(parse("PUT / HTTP/1.0\r\nIf-Match: a\r\nIf-None-Match: b\r\n"
              "If-Match: c\r\nIf-None-Match: d\r\nIf-Match: e\r\n\r\n")
          .requests
        == requests{"PUT / [] if-match a, c, e if-none-match b, d close 1.0"});
}

TEST_CASE("transfer codings other than chunked are refused") {
  auto put = "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: "s;
  auto body = "\r\n\r\n1\r\na\r\n0\r\n\r\n"s;
  CHECK(parse(put + "chunked" + body).refused == 0);
  CHECK(parse(put + "Chunked" + body).refused == 0);
  CHECK(parse(put + "gzip, chunked" + body).refused == 501);
  CHECK(parse(put + "gzip\r\nTransfer-Encoding: chunked" + body).refused
        == 501);
}

TEST_CASE("an HTTP/1.0 request with chunks closes the connection") {
  CHECK(parse("PUT / HTTP/1.0\r\nConnection: keep-alive\r\n"
              "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n")
          .requests
        == requests{"PUT / [a] close 1.0"});
}

TEST_CASE("a header has at most 32 KiB") {
  auto of_size = [](size_t size) {
    auto start = "GET / HTTP/1.1\r\nHost: x\r\nName: "s;
    return start + std::string(size - start.size() - 4, 'x') + "\r\n\r\n";
  };
  for (size_t piece : {1, 1000, 1000000}) {
    CHECK(parse(of_size(32768) + of_size(32768), piece).requests.size() == 2);
    CHECK(parse(of_size(32769), piece).refused == 400);
    CHECK(parse("GET /" + std::string(40000, 'x'), piece).refused == 414);
  }
}

TEST_CASE("each limit counts all parts, however the input is cut") {
  http_parser::limits bounds{200, 1000};
  auto times = [](size_t count, std::string_view text) {
    std::string result;
    for (size_t i = 0; i < count; ++i)
      result += text;
    return result;
  };
  auto get = "GET / HTTP/1.1\r\nHost: x\r\n"s;
  auto put = "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
             "1\r\nx\r\n"s;
  auto extended = "1;" + times(60, "e") + "\r\nx\r\n";
  struct row {
    std::string text;
    unsigned refused;
  };
  for (auto& x : {
         row{get + times(20, "Name: x\r\n"), 400},
         row{get + "Name: x" + times(50, "\r\n x"), 400},
         row{get + times(200, "x"), 400},
         row{times(120, "\r\n"), 400},
         row{times(90, "\r\n") + get + "\r\n", 400},
         row{times(220, "G"), 400},
         row{"GET /" + times(220, "x"), 414},
         row{"GET /?" + times(220, "x") + " HTTP/1.1\r\n\r\n", 414},
         row{"GET /" + times(120, "x") + " HTTP/1.0\r\n"
               + times(12, "Name: x\r\n") + "\r\n",
             400},
         row{put + "1;" + times(250, "e"), 400},
         row{put + "1;" + times(250, "e") + "\r\nx\r\n0\r\n\r\n", 400},
         row{put + times(250, "0"), 400},
         row{put + times(5, extended), 400},
         row{put + "0\r\n" + times(30, "Name: x\r\n"), 400},
         row{put + "0\r\n" + times(30, "Name: x\r\n") + "\r\n", 400},
         row{put + times(3, extended) + "0\r\nName: " + times(100, "x"), 400},
         // Within the limits, which begin anew with each request.
         row{times(2, get + times(19, "Name: x\r\n") + "\r\n"), 0},
         row{times(2, put + times(3, extended) + "0\r\nName: x\r\n\r\n"), 0},
         row{times(2, put + times(60, "1\r\nx\r\n") + "0\r\n\r\n"), 0},
         row{times(2, put + "12c\r\n" + times(300, "\n") + "\r\n0\r\n\r\n"), 0},
       }) {
    CAPTURE(x.text);
    for (size_t piece = 1; piece <= x.text.size(); ++piece) {
      CAPTURE(piece);
      auto seen = parse(x.text, piece, bounds);
      REQUIRE(seen.refused == x.refused);
      REQUIRE(seen.requests.size() == (x.refused == 0 ? 2 : 0));
    }
  }
}

TEST_CASE("the number of header lines is limited") {
  std::string text = "GET / HTTP/1.1\r\nHost: x\r\n";
  for (int i = 1; i < 256; ++i)
    text += "a:\r\n";
  for (size_t piece : {1u, 7u, 10'000u}) {
    CAPTURE(piece);
    CHECK(parse(text + "\r\n", piece, {}).requests.size() == 1);
    CHECK(parse(text + "a:\r\n\r\n", piece, {}).refused == 400);
  }
  // Lines that were parsed count before the header is complete.
  CHECK(parse(text + "a:\r\na:\r\nb", 10'000, {}).refused == 400);
}

TEST_CASE("many short header lines count with the memory that they take") {
  for (auto end : {"", "\r\n"}) {
    feeder to;
    std::string text = "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n";
    for (int i = 0; i < 200; ++i)
      text += "a:\r\n";
    to.feed(text + end);
    CHECK(to.parser().header_bytes() > 20'000);
    to.parser().next();
    CHECK(to.parser().header_bytes() == 0);
  }
}

TEST_CASE("the size of a body is checked before memory is allocated for it") {
  http_parser::limits bounds{16 << 10, 10};
  auto put = "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: "s;
  CHECK(parse(put + "10\r\n\r\n0123456789", 1000, bounds).requests.size() == 1);
  CHECK(parse(put + "11\r\n\r\n", 1, bounds).refused == 413);
  CHECK(parse(put + "104857600\r\n\r\n", 1, bounds).refused == 413);
  CHECK(parse(put + "18446744073709551615\r\n\r\n", 1, bounds).refused == 413);
  auto chunked
    = "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"s;
  CHECK(
    parse(chunked + "a\r\n0123456789\r\n0\r\n\r\n", 1, bounds).requests.size()
    == 1);
  CHECK(parse(chunked + "b\r\n", 1, bounds).refused == 413);
  CHECK(parse(chunked + "6\r\n012345\r\n6\r\n", 1, bounds).refused == 413);
  CHECK(parse(chunked + "ffffffffffffffff\r\n", 1, bounds).refused == 413);
  CHECK(parse(chunked + "1ffffffffffffffff\r\n", 1, bounds).refused == 400);
}

TEST_CASE("a body for etcd's gateway has room for a value in base64") {
  auto refused = [](std::string_view line, size_t size) {
    return parse(fmt::format("{} HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n"
                             "\r\n",
                             line, size),
                 1000, {.max_body = 3'000'000})
      .refused;
  };
  CHECK(refused("POST /v3/kv/put", 4'000'100) == 0);
  CHECK(refused("POST /v3/kv/put", 5'000'000) == 400);
  CHECK(refused("PUT /v3/kv/put", 3'000'001) == 413);
}

TEST_CASE("a chunk extension has no control characters, even in quotes") {
  auto refused = [](const std::string& extension, unsigned status) {
    CAPTURE(extension);
    auto put
      = "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"s;
    for (auto& body : {"1" + extension + "\r\nx\r\n0\r\n\r\n",
                       "1\r\nx\r\n1" + extension + "\r\nx\r\n0\r\n\r\n",
                       "1\r\nx\r\n0" + extension + "\r\n\r\n"})
      for (size_t piece : {1, 3, 1000}) {
        auto seen = parse(put + body, piece);
        CHECK(seen.refused == status);
        CHECK(seen.requests.size() == (status == 0 ? 1 : 0));
      }
  };
  for (auto good : {";a=\"b c\"", ";a=\"\t\xff\"", R"(;a="\"";b="\\")"})
    refused(good, 0);
  for (auto& bad :
       {";a=\"\n\""s, ";a=\"\\\n\""s, ";a=\"\r\""s, ";a=\"\r\n\""s,
        ";a=\"\0\""s, ";a=\"\x7f\""s, ";a=\""s, R"(;a="\")"s, ";a\n"s, "\n"s})
    refused(bad, 400);
}

TEST_CASE("a client that waits for 100 Continue is recognized") {
  feeder to;
  to.feed("PUT /a HTTP/1.1\r\nHost: x\r\nExpect: "
          "100-Continue\r\nContent-Length: 3\r\n");
  CHECK_FALSE(to.parser().awaits_continue());
  CHECK_FALSE(to.parser().has_header());
  to.feed("\r\n");
  CHECK(to.parser().awaits_continue());
  CHECK(to.parser().has_header());
  CHECK(to.seen().within);
  to.feed("ab");
  CHECK(to.parser().has_header());
  to.feed("c");
  CHECK_FALSE(to.parser().awaits_continue());
  CHECK_FALSE(to.parser().has_header());
  CHECK(to.seen().requests == requests{"PUT /a [abc]"});
  feeder old;
  old.feed("PUT /a HTTP/1.0\r\nExpect: 100-continue\r\n"
           "Content-Length: 3\r\n\r\n");
  CHECK_FALSE(old.parser().awaits_continue());
}

TEST_CASE("truncated requests are incomplete, not invalid") {
  for (size_t size = 0; size < sample.size(); ++size) {
    auto seen = parse(std::string_view{sample}.substr(0, size));
    CAPTURE(size);
    CHECK(seen.refused == 0);
    CHECK(seen.requests.size() < of_sample.size());
  }
}

TEST_CASE("random changes of the input do not break the parser") {
  std::mt19937 rng{11};
  for (int round = 0; round < 20000; ++round) {
    auto text = sample;
    auto changes = 1 + rng() % 8;
    for (unsigned i = 0; i < changes; ++i) {
      auto at = rng() % text.size();
      switch (rng() % 4) {
        case 0:
          text[at] = static_cast<char>(rng());
          break;
        case 1:
          text[at] = static_cast<char>(text[at] ^ (1 << rng() % 8));
          break;
        case 2:
          text.erase(at, 1 + rng() % 4);
          break;
        default:
          text.insert(at, text.substr(rng() % text.size(), rng() % 20));
      }
      if (text.empty())
        text = "x";
    }
    auto whole = parse(text);
    auto pieces = parse(text, 1 + rng() % 16);
    CHECK(whole.requests.size() <= 8);
    // In pieces, an invalid chunk may be detected later.
    if (whole.refused == pieces.refused)
      CHECK(whole.requests == pieces.requests);
  }
}
