// Pages of the log, which is read from the disk while the role changes it.

#include "fixtures/server_fixture.hpp"

using namespace net;

namespace {

/// A follower with three entries, two of them committed, that was asked for all.
struct paging_server : server_fixture {
  entries all;
  collector<log_page> pages{sys.system()};

  paging_server() : server_fixture(settings{.snapshot_keep_entries = 0}) {
    begin();
    for (uint64_t i = 1; i <= 3; ++i)
      all.push_back(entry::make(index_t{i}, term_t{1}, entry_kind::noop, {}));
    arrive(append_entries{
      member_of(2), term_t{1}, tenure_id{99}, {}, index_t{2}, all});
    tell(server,
         get_log{request_id{1}, index_t{}, 100, pages.as<log_page_receiver>()});
  }

  void answer_read(uint64_t first, const result_of<entries>& content) {
    auto reads = reader.take<read_log>();
    REQUIRE(reads.size() == 1);
    CHECK(reads[0].first == index_t{first});
    tell(server, log_read{reads[0].id, reads[0].first, content});
  }

  log_page only_page() {
    CHECK(reader.take<read_log>().empty());
    auto got = pages.take<log_page>();
    REQUIRE(got.size() == 1);
    CHECK(got[0].code == errc::none);
    CHECK(got[0].last_index == index_t{3});
    return got[0];
  }

  failure no_entry{errc::compacted, "there is no such entry"};
};

} // namespace

TEST_CASE_FIXTURE(paging_server, "a page goes on after a short read") {
  store_all();
  answer_read(1, entries{all[0]});
  answer_read(2, entries{all[1], all[2]});
  CHECK(only_page().content.size() == 3);
}

TEST_CASE_FIXTURE(paging_server, "a page ends with the last written entry") {
  answer_read(1, entries{all[0]});
  answer_read(2, no_entry);
  CHECK(only_page().content.size() == 1);
}

TEST_CASE_FIXTURE(paging_server, "a page is empty while nothing is written") {
  answer_read(1, no_entry);
  CHECK(only_page().content.empty());
}

TEST_CASE_FIXTURE(paging_server,
                  "a page begins after entries that were just compacted") {
  store_all();
  auto head = std::make_shared<snapshot_head>();
  head->last = all[1].id();
  head->members = initial_of_three();
  tell(server, chunk_received{head, 1, true});
  follow(3, 2);
  answer_read(1, no_entry);
  answer_read(3, entries{all[2]});
  auto page = only_page();
  CHECK(page.first_index == index_t{3});
  CHECK(page.content.size() == 1);
}

TEST_CASE_FIXTURE(
  server_fixture,
  "a removed member does not call compacted entries unwritten") {
  begin();
  follow(2, 1);
  know_removed(1);
  run_for(10s);
  reader.take<read_log>();
  collector<log_page> pages{sys.system()};
  tell(server, get_log{{}, index_t{}, 100, pages.as<log_page_receiver>()});
  auto read = reader.take<read_log>().at(0);
  tell(server, log_read{read.id, read.first, failure{errc::compacted, "gone"}});
  CHECK(pages.take<log_page>().at(0).code == errc::compacted);
}
