#include <caf/raft/admin/console.hpp>

#include "kvnode/support/route_text.hpp"
#include "test_file.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <string>
#include <vector>

using namespace kvnode;

namespace {

http_answer get(std::string_view target, std::optional<std::string_view> accept,
                http_method method = http_method::get) {
  http_request request;
  request.method = method;
  request.target = target;
  request.accept = accept;
  return route(request, kvnode::testing::usual_routes()).answer.value();
}

constexpr auto of_browser
  = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

} // namespace

TEST_CASE("browsers get the console at /, programs get 404 as before") {
  auto page = get("/", of_browser);
  CHECK(page.status == 200);
  CHECK(page.text.starts_with("<!DOCTYPE html>"));
  CHECK(page.depends_on_accept);
  CHECK(get("/", of_browser, http_method::head).status == 200);
  CHECK(get("/", of_browser, http_method::post).status == 404);
  CHECK(get("/?utm=1", of_browser).status == 200);
  CHECK(get("/", "*/*").status == 404);
  CHECK(get("/", std::nullopt).status == 404);
  CHECK(get("/?none.js", "*/*").status == 404);
}

TEST_CASE("only files of the console run in its page") {
  std::string header{get("/", of_browser).header};
  CHECK(header.find("\r\nContent-Security-Policy: default-src 'none'; "
                    "script-src 'self'; ")
        != header.npos);
  CHECK(header.find("unsafe") == header.npos);
  CHECK(header.ends_with("\r\n"));
  CHECK(header.find("\r\n\r\n") == header.npos);
}

TEST_CASE("all files of the console are served, and no other path is used") {
  std::vector<std::filesystem::directory_entry> files;
  for (std::string folder :
       {"apps/kvnode/console", "libcaf_raft/caf/raft/admin/console"})
    std::ranges::copy(
      std::filesystem::directory_iterator{test_file("../" + folder)},
      std::back_inserter(files));
  size_t scripts = 0;
  for (auto& x : files) {
    auto name = x.path().filename().string();
    if (name.ends_with(".ts") || name.ends_with(".txt"))
      continue;
    CAPTURE(name);
    auto file = get("/?" + name, "*/*");
    CHECK(file.status == 200);
    CHECK(file.header.find("Content-Type: ") != file.header.npos);
    // Scripts import each other by the query string, too.
    CHECK(file.text.find("from './") == file.text.find("from './?"));
    scripts += name.ends_with(".js") ? 1 : 0;
  }
  CHECK(scripts > 10);
}
