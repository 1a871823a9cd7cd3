// The names and URLs that members announce to etcd's clients.

#include "process/support/testing.hpp"

#include <string>

using namespace harness;

namespace {

/// Returns the name and the URLs of a member, as another one lists them.
json member_record_at(const cluster& servers, size_t at, size_t of) {
  auto listed = servers.client(at).post("/v3/cluster/member/list");
  if (listed.status != 200)
    return {};
  auto member = json::parse(listed.body).at("members").at(of - 1);
  return json::array({member["name"], member["clientURLs"]});
}

json usual_member_record(const cluster& servers, size_t id) {
  auto url = "http://127.0.0.1:" + std::to_string(servers.http_port(id));
  return json::array({"kvnode-" + std::to_string(id), json::array({url})});
}

} // namespace

TEST_CASE("a member lists its own record at once, and all others learn it") {
  cluster servers;
  servers.start_all();
  servers.await_leader();
  for (size_t id = 1; id <= 3; ++id)
    CHECK(member_record_at(servers, id, id)
          == usual_member_record(servers, id));
  for (size_t id = 1; id <= 3; ++id)
    await("the record of a member", [&] {
      return member_record_at(servers, id % 3 + 1, id)
             == usual_member_record(servers, id);
    });
  servers.kill(2);
  servers.give_arguments(
    2,
    {"--name=db2", "--advertise-client-urls=http://a.test:1,https://b.test:2"});
  servers.start(2);
  auto expected
    = json::parse(R"(["db2", ["http://a.test:1", "https://b.test:2"]])");
  await("the new member record",
        [&] { return member_record_at(servers, 1, 2) == expected; });
}
