// The member's end of the protocol for remote clients. The test is the client and the router.

#include "caf/raft/remote/port_connection.hpp"

#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/fields.hpp"
#include "caf/raft/remote/caf_protocol.hpp"
#include "fixtures/net_fakes.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using admin::token_role;

namespace {

struct port_host : port_connection {
  using handle = handle_with<std::string>;

  port_host(caf::scheduled_actor* self, byte_stream* carrier, const setup& env)
    : port_connection(self, *carrier, env) {
    begin();
  }

  using port_connection::on;

  void on(const std::string& x) {
    receive(as_bytes(x));
  }
};

struct recorded_stream : byte_stream {
  void out(const wire::frame_ptr& x) override {
    got.push_back(
      *wire::decode_client(x->view().subspan(wire::frame_header_size)));
  }

  void out_sealed(bytes_view, const wire::frame_ptr&) override {
    FAIL("there is no TLS");
  }

  size_t outstanding() const override {
    return unsent;
  }

  void close() override {
    is_closed = true;
  }

  std::vector<wire::client_message> got;
  size_t unsent = 0;
  bool is_closed = false;
};

struct open_port : recorded_stream, net::virtual_process {
  explicit open_port(bool has_tokens = false) {
    port_connection::setup env{router.as<receiver_of<routed_requests>>()};
    if (has_tokens)
      env.tokens = std::make_shared<admin::token_file>(admin::token_list{
        {"ada", token_role::write, admin::hash_of("secret")}});
    env.open_tunnel = [this](auto&) { return tunnel.as<byte_receiver>(); };
    port = spawn_at<port_host>(sys.system(), placement::scheduled,
                               static_cast<byte_stream*>(this), env);
  }

  void send(const wire::frame_ptr& x) {
    tell(port, std::string{as_text(x->view())});
  }

  void request(const std::vector<remote_request>& all) {
    for (auto& x : wire::encode_requests(all))
      send(x);
  }

  errc last_code() const {
    return std::get<std::vector<remote_answer>>(got.back()).at(0).code;
  }

  net::collector<routed_requests> router{sys.system()};
  net::collector<send_frame> tunnel{sys.system()};
  port_host::handle port;
};

} // namespace

TEST_CASE(
  "a token allows the requests of its role, for the names with its prefix") {
  struct row {
    token_role role;
    const char* prefix;
    remote_kind kind;
    const char* name;
    bool is_allowed;
    bytes payload{};
  };
  auto backup
    = to_fields(feed_request{.from = {}, .snapshot = snapshot_request{}});
  auto session = encode_operation({op::open_session{}});
  std::vector<row> rows{
    {token_role::read, "", remote_kind::query, "", true},
    {token_role::read, "", remote_kind::feed, "a", true},
    {token_role::read, "", remote_kind::command, "a", false},
    {token_role::read, "", remote_kind::operation, "a", false, session},
    {token_role::write, "", remote_kind::operation, "a", true, session},
    {token_role::write, "a/", remote_kind::command, "a/b", true},
    {token_role::write, "a/", remote_kind::command, "a", false},
    {token_role::write, "a/", remote_kind::probe, "b/a/", false},
    {token_role::write, "a/", remote_kind::local_query, "", false},
    {token_role::write, "", remote_kind::feed, "a", false, backup},
    {token_role::admin, "", remote_kind::feed, "a", true, backup}};
  for (auto& x : rows) {
    CAPTURE(&x - rows.data());
    admin::token_entry token{"ada", x.role, {}, x.prefix};
    CHECK(!refusal_at_port(
            {.kind = x.kind, .payload = x.payload, .name = x.name}, &token)
          == x.is_allowed);
  }
}

TEST_CASE_FIXTURE(open_port, "a port refuses the operations of the library") {
  send(wire::encode_hello({}));
  request({{.id = 1, .kind = remote_kind::command},
           {.id = 2,
            .kind = remote_kind::operation,
            .payload = encode_operation({op::tick{}})},
           {.id = 3, .kind = remote_kind::command}});
  auto passed = router.take<routed_requests>().at(0).all;
  REQUIRE(passed.size() == 2);
  CHECK(passed[1].id == 3);
  CHECK(last_code() == errc::invalid_argument);
}

TEST_CASE("a client that breaks the protocol loses its connection") {
  open_port it{true};
  SUBCASE("no hello") {
    it.request({{}});
  }
  SUBCASE("silence") {
    it.run_for(port_connection::time_for_hello);
  }
  SUBCASE("a wrong token") {
    it.send(wire::encode_hello({.token = "wrong"}));
  }
  SUBCASE("another version") {
    it.send(wire::encode_hello({2, "secret"}));
  }
  SUBCASE("bad bytes after the hello") {
    it.send(wire::encode_hello({.token = "secret"}));
    REQUIRE(!it.is_closed);
    it.send(wire::make_frame(wire::frame_type::client, 7));
  }
  CHECK(it.is_closed);
  it.request({{}});
  CHECK(it.router.all<routed_requests>().empty());
}

TEST_CASE("the protocol of CAF is no way round tokens") {
  for (auto has_tokens : {false, true}) {
    open_port it{has_tokens};
    it.tell(it.port, std::string(32, static_cast<char>(first_of_caf_client)));
    CHECK(it.tunnel.all<send_frame>().empty() == has_tokens);
    CHECK(it.is_closed == has_tokens);
  }
}

TEST_CASE_FIXTURE(open_port,
                  "a client that reads nothing takes limited memory") {
  send(wire::encode_hello({}));
  request(std::vector<remote_request>(port_connection::max_open + 1));
  CHECK(last_code() == errc::overloaded);
  unsent = port_connection::max_unsent + 1;
  tell(port, routed_answers{{{.kind = remote_kind::command}}});
  CHECK(last_code() == errc::none);
  tell(port, routed_answers{{{.kind = remote_kind::query}}});
  CHECK(last_code() == errc::overloaded);
  CHECK(!is_closed);
  tell(port, routed_answers{
               {{.kind = remote_kind::command, .content = bytes(unsent)}}});
  CHECK(is_closed);
}

TEST_CASE("both protocols carry all fields") {
  // The text has every field but the handle.
  auto check = []<class T>(const T& x, const wire::frame_ptr& frame) {
    auto copy
      = std::get<std::vector<T>>(
          *wire::decode_client(frame->view().subspan(wire::frame_header_size)))
          .at(0);
    CHECK(copy.handle == x.handle);
    CHECK(to_remote_text(copy) == to_remote_text(x));
    CHECK(from_remote_text(to_remote_text(x), copy));
  };
  remote_request request{1,
                         remote_kind::query,
                         to_bytes("x"),
                         2,
                         true,
                         read_as::at_most{timespan{3}},
                         group_id{4},
                         "a",
                         5};
  check(request, wire::encode_requests({&request, 1}).at(0));
  remote_answer answer{1,
                       remote_kind::probe,
                       errc::removed,
                       to_bytes("x"),
                       2,
                       3,
                       "text",
                       4,
                       true,
                       "types",
                       read_as::stamp{index_t{5}, std::nullopt,
                                      read_as::kind::local},
                       true,
                       machine_version_status{6},
                       cluster_id{7},
                       8};
  check(answer, wire::encode_answers({&answer, 1}, 4096).at(0));
}

TEST_CASE(
  "an answer that is too large does not say that its command has failed") {
  std::vector<remote_answer> all{
    {.kind = remote_kind::command, .content = bytes(4096)},
    {.kind = remote_kind::query, .content = bytes(4096)}};
  CHECK(wire::encode_answers(all, 4096).at(0)->size < 4096);
  CHECK(all[0].code == errc::outcome_unknown);
  CHECK(all[1].code == errc::too_large);
}
