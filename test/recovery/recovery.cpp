// Recovery as an application uses it, with real nodes and directories.

#include "caf/raft/recovery.hpp"

#include "caf/raft/all.hpp"
#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/support/tcp_socket.hpp"
#include "caf/raft/testing/sample_store.hpp"
#include "fixtures/scratch_directory.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <sys/stat.h>
#include <unistd.h>

using namespace caf::raft;
using namespace caf::raft::offline;
using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

constexpr group_id one{1};
constexpr group_id two{2};

std::unique_ptr<state_machine> make_store() {
  return std::make_unique<testing::sample_store>();
}

std::string free_address() {
  return tcp_listener::bind({"127.0.0.1:0"})->addresses().front();
}

struct node_config : caf::actor_system_config {
  node_config() {
    configure(*this);
  }
};

/// A node with two groups.
struct running {
  running(caf::actor_system& sys, const node_settings& cfg)
    : here(node::start(sys, cfg).value()),
      first(*here->spawn_group(make_store, {}, one)),
      second(*here->spawn_group(make_store, {}, two)) {
    // nop
  }

  std::unique_ptr<node> here;
  group_actor first;
  group_actor second;
};

outcome done_at(const group_actor& group, request_kind kind, bytes payload) {
  auto result = await_outcome(group, kind, std::move(payload));
  REQUIRE(result.code == errc::none);
  return result;
}

std::string read_at(const group_actor& group, const std::string& key) {
  auto result = done_at(group, request_kind::query, to_bytes("get " + key));
  return std::string{as_text(result.answer)};
}

struct two_members {
  node_settings of(uint64_t id) const {
    return {.id = server_id{id},
            .members = addresses,
            .data_dir = directory.path + "/" + std::to_string(id),
            .bootstrap_wait = {}};
  }

  scratch_directory directory;
  std::vector<std::string> addresses{free_address(), free_address()};
  node_config cfg;
  caf::actor_system sys{cfg};
  group_programs programs{{one, {make_store}}, {two, {make_store}}};
};

first_member alone_in(const std::string& directory) {
  return {.data_dir = directory,
          .members = {trial_address},
          .now = std::chrono::system_clock::now()};
}

} // namespace

TEST_CASE_FIXTURE(two_members,
                  "a recovery keeps all groups and their sessions") {
  namespace payload = as_client::session_payload;
  as_client::session_id session;
  auto once = [&](const group_actor& group, uint64_t number) {
    return done_at(group, request_kind::operation,
                   payload::command({session, number}, as_bytes("put a 1")));
  };
  std::vector<outcome> before;
  {
    running x{sys, of(1)};
    running y{sys, of(2)};
    session = as_client::session_id{
      done_at(y.first, request_kind::operation, payload::open(1h))
        .entry.index.value};
    before.push_back(once(y.first, 1));
    caf::scoped_actor self{sys};
    post_from_outside(
      y.first, request_snapshot{{}, 60s, caf::actor_cast<client_actor>(self)});
    self->receive([](const outcome& z) { REQUIRE(z.code == errc::none); });
    before.push_back(once(y.first, 2));
    done_at(y.second, request_kind::command, to_bytes("put b 2"));
    y.here.reset();
    auto early = examine({of(2).data_dir}).value();
    CHECK(early.found.refusal.starts_with("member 1 at " + addresses[0]));
    CHECK(recover(std::move(early), programs).error().code == errc::rejected);
    CHECK(examine({of(2).data_dir}, {server_id{1}})->found.refusal.empty());
  }
  CHECK(!examine({of(1).data_dir, of(2).data_dir})->found.refusal.empty());
  CHECK(!recover(examine({of(2).data_dir}).value(), {{one, {make_store}}}));
  auto refusal_if_emptied = [&](const std::set<server_id>& lost) {
    auto renew = [](stopped_member& x) { ++x.incarnation.value; };
    return examine_with({of(2).data_dir}, lost, renew)->found.refusal;
  };
  CHECK(refusal_if_emptied({}).starts_with("member 2 was still catching up"));
  CHECK(refusal_if_emptied({server_id{2}}).empty());
  {
    auto unlisted = examine({of(2).data_dir}).value();
    unlisted.found.members.back().clear();
    CHECK(dry_run(sys, unlisted, programs, directory.path + "/no")
            .error()
            .text.find("findings::members")
          != std::string::npos);
  }
  auto from = examine({of(2).data_dir}).value();
  CHECK(from.found.groups.at(1).is_complete);
  std::string tried;
  REQUIRE(dry_run(sys, from, programs, directory.path + "/trial",
                  [&](group_id id, auto& group) -> result_of<done> {
                    tried += read_at(group, id == one ? "a" : "b").substr(0, 5);
                    return done{};
                  }));
  CHECK(tried == "ok 1 ok 2 ");
  auto old_cluster = from.found.cluster;
  auto made = recover(std::move(from), programs).value();
  CHECK(made.cluster != old_cluster);
  CHECK(stopped_member::open(made.set_aside).value()->cluster == old_cluster);
  running y{sys, of(2)};
  CHECK(once(y.first, 1).entry == before[0].entry);
  CHECK(once(y.first, 2).entry == before[1].entry);
  CHECK(once(y.first, 3).entry.index > made.first.index);
  CHECK(read_at(y.second, "b").starts_with("ok 2"));
}

TEST_CASE("a new cluster begins above all earlier ones") {
  auto cfg = alone_in("");
  cfg.now = std::chrono::sys_days{2020y / 1 / 2};
  CHECK(*first_entry(cfg) == entry_id{term_t{86'400}, index_t{86'400'000'000}});
  cfg.known.term = term_t{100'000};
  CHECK(first_entry(cfg)->term == term_t{100'001});
  cfg.known.index = index_t{86'400'000'000};
  CHECK(!first_entry(cfg));
  cfg.known.index = index_t{86'409'500'000};
  CHECK(first_entry(cfg).error().text.find(" 10 s behind")
        != std::string::npos);
  cfg.known = {};
  cfg.now = {};
  CHECK(first_entry(cfg).error().text.ends_with("Correct it"));
}

TEST_CASE("a new cluster names the messages that only one group has") {
  core::ledger receiver;
  receiver.is_used = true;
  op::deliver message{group_life{1}, {index_t{5}, 1}, {}};
  message.from.address = core::hash_of(one);
  receiver.messages.received.look_up(message);
  receiver.messages.received.take(message, {});
  scratch_directory directory;
  auto made = found_cluster(
    alone_in(directory.path),
    {{one, make_store()},
     {.group = one + 1, .machine = make_store(), .ledger = save(receiver)}});
  CHECK(made.value().in_doubt.starts_with("The messages from 1 to 2 "));
}

TEST_CASE("a new cluster replaces no data, and a failure leaves none") {
  scratch_directory directory;
  auto cfg = alone_in(directory.path);
  struct without_snapshots : testing::sample_store {
    std::unique_ptr<state_view> view() override {
      return nullptr;
    }
  };
  CHECK(!found_cluster(cfg, {{one, std::make_shared<without_snapshots>()}}));
  auto mistyped = cfg;
  mistyped.members.push_back(cfg.members.front());
  CHECK(!found_cluster(mistyped, {{one, make_store()}}));
  CHECK(!stopped_member::open(directory.path));
  auto first = found_cluster(cfg, {{one, make_store()}}).value();
  CHECK(!found_cluster(cfg, {{one, make_store()}}));
  cfg.sets_aside = true;
  std::ofstream{directory.path + "/notes"} << "of the operator";
  // Only root can give a directory away.
  auto owner = geteuid() == 0 ? uid_t{65534} : geteuid();
  REQUIRE(chown(directory.path.c_str(), owner, static_cast<gid_t>(-1)) == 0);
  // The owner must not get other files by linking to them.
  fs::remove(directory.path + "/LOCK");
  fs::create_symlink("notes", directory.path + "/LOCK");
  auto second = found_cluster(cfg, {{one, make_store()}}).value();
  auto aside = *set_aside(directory.path);
  auto owner_of = [](const std::string& path) {
    struct stat info = {};
    REQUIRE(stat(path.c_str(), &info) == 0);
    return info.st_uid;
  };
  for (const auto& x : {second.set_aside, aside, aside + "/log/data.mdb"})
    CHECK(owner_of(x) == owner);
  CHECK(owner_of(directory.path + "/notes") == geteuid());
  CHECK(set_aside(directory.path)->empty());
  CHECK(fs::exists(directory.path + "/notes"));
  CHECK(stopped_member::open(second.set_aside).value()->cluster
        == first.cluster);
  CHECK(stopped_member::open(aside).value()->cluster == second.cluster);
}
