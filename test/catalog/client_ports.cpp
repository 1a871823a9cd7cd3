// Compiled alone, since it registers a state machine.
//
// The ports for remote clients, with real sockets and files.

#include "fixtures/catalog_counter.hpp"
#include "fixtures/refusals.hpp"
#include "fixtures/scratch_directory.hpp"
#include "fixtures/tls_support.hpp"

#include "caf/raft/remote/caf_protocol.hpp"
#include "caf/raft/remote/shared_connections.hpp"
#include "caf/raft/remote_catalog.hpp"

#include <caf/all.hpp>
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

namespace catalog_test {

namespace {

using namespace caf::raft;
using namespace std::chrono_literals;
using admin::token_role;

struct process {
  struct config : caf::actor_system_config {
    config() {
      configure(*this);
    }
  };

  config cfg;
  caf::actor_system sys{cfg};
};

/// A transport of the application's own. As in 0.3.0, it uses only CAF's protocol.
caf::io::middleman_actor only_caf(caf::actor_system& sys) {
  return caf::actor_cast<caf::io::middleman_actor>(
    sys.spawn<caf::hidden>([](caf::event_based_actor* self) {
      auto pass_on = [self](auto... xs) {
        self->make_response_promise().delegate(
          caf::actor_cast<caf::actor>(over_tcp(self->system())), xs...);
      };
      return caf::behavior{
        [=](caf::connect_atom x, const std::string& host, uint16_t port) {
          pass_on(x, host, port);
        },
        [=](caf::publish_atom x, uint16_t port,
            const caf::strong_actor_ptr& who,
            const std::set<std::string>& types, const std::string& at,
            bool reuses) { pass_on(x, port, who, types, at, reuses); },
        [=](caf::get_atom x, const caf::node_id& id) { pass_on(x, id); },
        [](caf::close_atom, uint16_t) { /* it ends with the process */ }};
    }));
}

/// A node with the groups "a/1" and "b/1".
struct lone_node {
  lone_node() {
    node_settings me{.members = {"127.0.0.1:0"}};
    me.data_dir = home.path + "/data";
    me.bootstrap_wait = {};
    me.reserve_bytes = 16 << 20;
    me.journal_bytes = 0;
    here = node::start(member.sys, me).value();
    catalog = *here->spawn_catalog<counter>();
    for (auto* x : {"a/1", "b/1"})
      await([&] { return ask(catalog, in_catalog::create{x}); });
    await([&] { return ask(catalog, in_catalog::get_overview{}); });
  }

  template <class F>
  static void await(F holds) {
    for (auto end = std::chrono::steady_clock::now() + 60s; !holds();)
      REQUIRE(std::chrono::steady_clock::now() < end);
  }

  void publish(const remote_transport& by) {
    at = {"127.0.0.1:"
          + std::to_string(*publish_catalog(catalog, 0, "127.0.0.1", by))};
  }

  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream{home.path + "/new"} << text;
    std::filesystem::rename(home.path + "/new", home.path + "/" + name);
    return home.path + "/" + name;
  }

  tls_files write(const std::string& name, const tls_texts& x) const {
    return {write(name + ".pem", x.certificate), write(name + ".key", x.key),
            write(name + ".ca", x.authority)};
  }

  static std::string token(const std::string& name, token_role role,
                           const std::string& prefix = "") {
    return admin::line_of({name, role, admin::hash_of(name), prefix}) + "\n";
  }

  result_of<int64_t> count(const remote_transport& by,
                           const char* name = "a/1") {
    remote_catalog<counter> remote{client.sys, at, by};
    auto group = ask(*remote, in_catalog::open{name});
    return group ? ask(*group, add{1}) : group.error();
  }

  /// Makes one attempt to connect.
  result_of<remote_found> dial(const remote_transport& by) {
    caf::scoped_actor self{client.sys};
    auto dialer = shared_dialer(client.sys, by);
    dialer({at[0], caf::actor_cast<remote_listener>(self)});
    remote_found found;
    self->receive([&](const remote_found& x) { found = x; });
    if (!found.link)
      return failure{found.refusal, found.reason};
    return found;
  }

  scratch_directory home;
  process member;
  process client;
  std::unique_ptr<node> here;
  in_catalog::handle_of<counter> catalog;
  std::vector<std::string> at;
};

} // namespace

TEST_CASE("the port of a catalog is closed when its node has stopped") {
  auto descriptors = [] {
    return std::distance(std::filesystem::directory_iterator{"/proc/self/fd"},
                         {});
  };
  lone_node x;
  x.publish(remote_port_options{});
  auto before = descriptors();
  // These close before the I/O loop may have seen them.
  for (int i = 0; i < 50; ++i)
    REQUIRE(port_for_groups::open(x.member.sys, 0, "127.0.0.1"));
  lone_node::await([&] { return descriptors() <= before; });
  REQUIRE(x.here->stop(60s));
  CHECK_FALSE(x.dial(remote_client_options{}));
}

TEST_CASE_FIXTURE(lone_node, "a client has the rights of its token") {
  auto root_token = token("root", token_role::admin);
  publish(remote_port_options{
    .tokens = write("tokens", root_token + token("ada", token_role::write, "a/")
                                + token("bob", token_role::read))});
  auto as = [](const std::string& x) {
    return remote_client_options{.token = x};
  };
  remote_catalog<counter> root{client.sys, at, as("root")};
  remote_catalog<counter> ada{client.sys, at, as("ada")};
  CHECK(ask(*root, in_catalog::create{"a/2"}));
  check_refused(count(&over_tcp), errc::rejected, "needs a token");
  check_refused(count(as("eve")), errc::rejected, "does not know");
  check_refused(count(as(std::string(1025, 'x'))), errc::invalid_argument,
                "1,024");
  check_refused(count(as("bob")), errc::rejected, "role write");
  check_refused(count(as("ada"), "b/1"), errc::rejected, "only for names");
  check_refused(ask(*ada, in_catalog::list{}), errc::rejected,
                "only for names");
  check_refused(ask(*ada, in_catalog::get_overview{}), errc::rejected,
                "only for names");
  check_refused(ask(*ada, in_catalog::remove{"a/1"}), errc::rejected,
                "role admin");
  CHECK(ask(*ada, in_catalog::list{"a/"})->size() == 2);
  auto group = *ask(*ada, in_catalog::open{"a/1"});
  CHECK(*ask(group, add{1}) == 1);
  // An allowed name does not lead to the group with another id.
  caf::scoped_actor self{client.sys};
  post_from_outside(
    caf::actor_cast<receiver_of<routed_requests>>(dial(as("ada"))->link),
    routed_requests{
      {{.group = ask(catalog, in_catalog::create{"b/1"})->id, .name = "a/1"}},
      caf::actor_cast<receiver_of<routed_answers>>(self)});
  self->receive([](const routed_answers& x) {
    CHECK(x.all.at(0).code == errc::no_leader);
  });
  write("tokens", root_token);
  await([&] { return !ask(group, add{1}); });
  check_refused(ask(group, add{1}), errc::rejected, "withdrawn");
}

TEST_CASE_FIXTURE(lone_node, "a client can use a port that is not advertised") {
  publish(remote_port_options{});
  auto open_to_all = at;
  publish(remote_port_options{
    .tokens = write("tokens", token("root", token_role::admin))});
  at = open_to_all;
  CHECK(count(remote_client_options{}).value() == 1);
}

TEST_CASE_FIXTURE(lone_node, "a client refuses addresses of different groups") {
  std::vector<group_of<counter>> groups;
  SUBCASE("with ids") {
    for (uint64_t id : {1, 2})
      groups.push_back(here->spawn_group<counter>({}, group_id{id}).value());
  }
  SUBCASE("of a catalog") {
    for (auto* name : {"a/1", "b/1"})
      groups.push_back(ask(catalog, in_catalog::open{name}).value());
  }
  for (auto& group : groups) {
    at.push_back("127.0.0.1:"
                 + std::to_string(*publish_group(group, 0, "127.0.0.1")));
  }
  remote_group<counter> mixed{client.sys, at};
  await([&] {
    auto result = ask(*mixed, add{1});
    return !result && result.error().code == errc::invalid_argument;
  });
  check_refused(ask(*mixed, add{1}), errc::invalid_argument, "another group");
}

TEST_CASE_FIXTURE(lone_node,
                  "a client takes a file that comes after its start") {
  ::net::test_authority ours;
  auto texts = ours.certificate(1, {"127.0.0.1"});
  auto files = write("member", texts);
  publish(remote_port_options{.tls = {files.certificate, files.key, ""}});
  remote_catalog<counter> early{
    client.sys, at,
    remote_client_options{.tls = {"", "", home.path + "/late"}}};
  CHECK(!ask(*early, in_catalog::list{}));
  write("late", texts.authority);
  await([&] { return ask(*early, in_catalog::list{}); });
}

TEST_CASE_FIXTURE(lone_node, "a client checks the host name of its member") {
  ::net::test_authority ours;
  auto files = write("member", ours.certificate(1, {"other.test"}));
  remote_client_options trusting{.tls = {"", "", files.authority}};
  publish(remote_port_options{.tls = {files.certificate, files.key, ""}});
  check_refused(dial(trusting), errc::none, "not for 127.0.0.1");
  check_refused(dial(&over_tcp), errc::none, "only connections with TLS");
  write("member", ours.certificate(1, {"127.0.0.1"}));
  {
    // Its attempts have pauses.
    remote_catalog<counter> waiting{client.sys, at, trusting};
    await([&] { return ask(*waiting, in_catalog::list{}); });
  }
  CHECK(*count(trusting) == 1);
  CHECK(!dial(remote_client_options{
    write("other", ::net::test_authority{}.certificate(0))}));
  // With an authority, the port asks for a certificate.
  publish(remote_port_options{files});
  CHECK(!dial(trusting));
  CHECK(dial(remote_client_options{write("client", ours.certificate(0))}));
  publish(&over_tcp);
  check_refused(dial(trusting), errc::none, "does not use TLS");
}

TEST_CASE_FIXTURE(lone_node,
                  "options that cannot work open no port and no connection") {
  CHECK(!publish_catalog(catalog, 0, "127.0.0.1",
                         remote_client_options{.token = "x"}));
  CHECK(!publish_catalog(catalog, 0, "127.0.0.1",
                         remote_port_options{.tokens = home.path + "/none"}));
  publish(&over_tcp);
  check_refused(count(remote_port_options{}), errc::invalid_argument,
                "remote_client_options");
  auto files = write("client", ::net::test_authority{}.certificate(0));
  files.authority.clear();
  check_refused(count(remote_client_options{files}), errc::invalid_argument,
                "authority");
}

TEST_CASE_FIXTURE(lone_node, "the protocol of CAF is used only if one side "
                             "needs it and the other allows it") {
  SUBCASE("an older client") {
    publish(&over_tcp);
    CHECK(!dial(&over_tcp)->speaks_caf);
    CHECK(*count(&only_caf) == 1);
    CHECK(*count(&over_tcp) == 2);
  }
  SUBCASE("a port with options") {
    publish(remote_port_options{});
    CHECK(!dial(&only_caf));
    CHECK(*count(&over_tcp) == 1);
  }
  SUBCASE("an older member") {
    publish(&only_caf);
    check_refused(dial(remote_client_options{}), errc::none,
                  "only CAF's protocol");
    CHECK(*count(&over_tcp) == 1);
  }
}

TEST_CASE_FIXTURE(lone_node,
                  "a client with 0.3.0 gets an actor for its group") {
  auto port = *port_for_groups::open(member.sys, 0, "127.0.0.1");
  auto id = *port.publish(*here->spawn_group<counter>({}, group_id{2}));
  auto next = *client.sys.middleman().remote_actor("127.0.0.1", port.number());
  caf::scoped_actor self{client.sys};
  auto exchange = [&](const remote_request& x) {
    remote_answer result;
    self->send(next, to_remote_text(x));
    self->receive([&](const std::string& text) {
      CHECK(from_remote_text(text, result));
      next = caf::actor_cast<caf::actor>(self->current_sender());
    });
    return result;
  };
  CHECK(exchange({.payload = to_fields(uint64_t{3})}).code == errc::no_leader);
  CHECK(exchange({.payload = to_fields(id.value)}).index == id.value);
  CHECK(exchange({.id = 1}).takes_operations);
  CHECK(exchange({.id = 2, .kind = remote_kind::operation})
          .text.starts_with("clients cannot"));
}

} // namespace catalog_test
