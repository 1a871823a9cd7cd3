#include "kvctl/http/request.hpp"

#include <doctest/doctest.h>

using namespace kvctl;

TEST_CASE("a token goes into the header") {
  endpoint to{"::1", 80};
  CHECK(wire_text(to, {.target = "/kv/a"}, "secret")
        == "GET /kv/a HTTP/1.1\r\nHost: [::1]:80\r\nConnection: close\r\n"
           "Authorization: Bearer secret\r\n\r\n");
  CHECK(wire_text(to, {.target = "/kv/a"}).find("Authorization")
        == std::string::npos);
  CHECK(wire_text(to, {.target = "/health", .is_probe = true}, "secret")
          .find("secret")
        == std::string::npos);
}

TEST_CASE("a request is sent with its length, also if the value is empty") {
  request put{.method = "PUT", .target = "/kv/a"};
  CHECK(wire_text({"::1", 80}, put)
        == "PUT /kv/a HTTP/1.1\r\nHost: [::1]:80\r\nConnection: close\r\n"
           "Content-Length: 0\r\n\r\n");
  put.body = std::string("\0\n", 2);
  CHECK(wire_text({"h", 80}, put).ends_with("Length: 2\r\n\r\n" + put.body));
  CHECK(wire_text({"h", 80}, {.target = "/kv/a"})
        == "GET /kv/a HTTP/1.1\r\nHost: h:80\r\nConnection: close\r\n\r\n");
}
