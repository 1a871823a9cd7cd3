// Archives of a scripted member, and what can be restored from them.

#include "kvnode/archive/archive_rules.hpp"
#include "kvnode/archive/archiver.hpp"
#include "kvnode/support/archive_fixture.hpp"
#include "kvnode/support/kv_fixture.hpp"

#include <caf/raft/data/operation.hpp>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

using raft::entry_kind;

constexpr raft::wall_time start{1'000'000'000s};

/// Begins with entry 1, and an archive with a base at that entry.
struct archived_member {
  explicit archived_member(archive::limits limits = {}) : kept(limits) {
    add(entry_kind::noop, {});
    restart();
    archive();
  }

  void add(entry_kind kind, const bytes& payload) {
    log.push_back(raft::entry::make(last() + 1, term, kind, payload));
    REQUIRE(store.apply(log.back()));
  }

  void put(std::string_view key) {
    add(entry_kind::command, encode(command{.key = key}));
  }

  void tell_time(raft::wall_time x) {
    log.push_back(raft::entry::make(last() + 1, term, x));
  }

  index_t last() const {
    return index_t{log.size()};
  }

  void restart(std::set<raft::entry_id> skipped = {}) {
    writer.emplace(settings(std::move(skipped)));
  }

  archive::settings settings(std::set<raft::entry_id> skipped = {}) {
    return {home.path, kept, std::move(skipped),
            [this](auto, const std::string& x) { said += x + '\n'; }};
  }

  void copy(archive::writer& to) {
    archive::applied_page page{cluster, last(), oldest};
    if (auto first = to.next(); first >= oldest && first <= last())
      page.content.assign(log.begin() + static_cast<long>(first.value - 1),
                          log.end());
    to.take(std::move(page), now += 1ms);
  }

  /// Brings the archive up to date.
  void archive() {
    copy(*writer);
    copy(*writer);
    if (auto path = writer->begin_base(now)) {
      write_base(*path, cluster, last(), bytes_of(store.store()));
      writer->end_base(last(), now);
    }
  }

  /// Adds a key for each letter, and archives each by itself.
  void put_each(std::string_view letters) {
    for (size_t i = 0; i < letters.size(); ++i) {
      put(letters.substr(i, 1));
      archive();
    }
  }

  archive::listing files() const {
    return archive::list(fs::path{home.path} / to_string(cluster));
  }

  /// Returns the restored keys one after the other, or "!" and the complaint.
  std::string keys_at(std::optional<moment> until = {}) const {
    try {
      auto saved = load_saved_state(home.path, until);
      std::string result;
      for (auto at = saved.store.state().live().from(""); at.get(); at.next())
        result += at.get()->name();
      return result;
    } catch (const std::runtime_error& ex) {
      return std::string{"!"} + ex.what();
    }
  }

  archive_home home;
  archive::limits kept;
  raft::cluster_id cluster{0xabc};
  raft::term_t term{1};
  raft::entries log;
  index_t oldest{1};
  replayed_store store;
  raft::wall_time now = start;
  std::string said;
  std::optional<archive::writer> writer;
};

using doctest::Contains;

doctest::String text(const std::string& x) {
  return x.c_str();
}

} // namespace

TEST_CASE_FIXTURE(archived_member, "an archive gives each of its revisions") {
  put_each("abc");
  CHECK(keys_at(index_t{1}).empty());
  CHECK(keys_at(index_t{3}) == "ab");
  CHECK(keys_at() == "abc");
  CHECK(text(keys_at(index_t{5})) == Contains{"ends with entry 4"});
  CHECK(fs::status(files().segments.at(0).path).permissions()
        == (fs::perms::owner_read | fs::perms::owner_write));
}

TEST_CASE("an archive goes on wherever a crash has cut it off") {
  for (uint64_t size = 0;; size += 7) {
    archived_member x;
    x.put_each("ab");
    auto segment = x.files().segments.at(0);
    if (size > segment.size)
      break;
    fs::resize_file(segment.path, size);
    x.restart();
    x.put_each("c");
    CHECK(x.keys_at() == "abc");
    CHECK(x.files().bases.size() == 1);
  }
}

TEST_CASE_FIXTURE(archived_member, "no flipped bit of a segment is restored") {
  put_each("ab");
  restart();
  put_each("c");
  auto segment = files().segments.at(0);
  for (uint64_t i = 0; i < segment.size; ++i) {
    flip_bit(segment.path, i);
    CHECK(text(keys_at()) == Contains{"is missing or damaged"});
    flip_bit(segment.path, i);
  }
  CHECK(keys_at() == "abc");
}

TEST_CASE_FIXTURE(archived_member, "a damaged end is named") {
  put_each("ab");
  auto segment = files().segments.at(0);
  flip_bit(segment.path, segment.size - 1);
  CHECK(keys_at() == "a");
  CHECK(text(load_saved_state(home.path, {}).findings.back())
        == Contains{"unfinished or damaged"});
}

TEST_CASE("a damaged end is named until all its entries are replaced") {
  // The last block has the entries 2 to 6. Another segment has 2 to `repaired`.
  for (size_t repaired = 2; repaired <= 6; ++repaired) {
    archived_member x;
    for (auto* key : {"a", "b", "c", "d", "e"})
      x.put(key);
    x.archive();
    auto segment = x.files().segments.at(0);
    std::ofstream{segment.path.parent_path()
                  / archive::name_of("log", index_t{2}, x.now + 1s)}
      << raft::as_text(archive::encode_block(
           x.cluster, {&x.log[1], &x.log[repaired - 1] + 1}, x.now));
    for (uint64_t i = 0; i < segment.size; i += 3) {
      CAPTURE(repaired);
      CAPTURE(i);
      flip_bit(segment.path, i);
      auto said = load_saved_state(x.home.path, {}).findings.back();
      CHECK((said.find("unfinished or damaged") != said.npos)
            == (repaired < 6));
      flip_bit(segment.path, i);
    }
  }
}

TEST_CASE("an end that a crash has cut off is not named after its repair") {
  for (uint64_t size = 1;; ++size) {
    CAPTURE(size);
    archived_member x;
    x.put_each("a");
    auto segment = x.files().segments.at(0);
    if (size == segment.size)
      return;
    fs::resize_file(segment.path, size);
    x.restart();
    x.archive();
    REQUIRE(x.keys_at() == "a");
    CHECK(load_saved_state(x.home.path, {}).findings.size() == 1);
  }
}

TEST_CASE_FIXTURE(archived_member, "damage before the end is no early end") {
  put_each("a");
  auto first_block = files().segments.at(0).size;
  put_each("bc");
  auto segment = files().segments.at(0);
  for (auto i = first_block; i < 2 * first_block; ++i) {
    flip_bit(segment.path, i);
    CHECK(text(keys_at()) == Contains{"entry 3 is damaged"});
    CHECK(keys_at(index_t{2}) == "a");
    flip_bit(segment.path, i);
  }
}

TEST_CASE_FIXTURE(archived_member, "an unreadable segment fails a restore") {
  put_each("a");
  auto segment = files().segments.at(0).path;
  for (auto& target : {segment, segment.parent_path() / "nothing"}) {
    fs::remove(segment);
    fs::create_symlink(target, segment);
    CHECK(text(keys_at()) == Contains{"cannot read"});
  }
}

TEST_CASE_FIXTURE(archived_member,
                  "an error of one read hides no entries of a segment") {
  put_each("a");
  restart();
  put_each("b");
  auto listed = files();
  REQUIRE(listed.segments.size() == 2);
  auto examine = [&] {
    return archive::without_covered_segments(listed, cluster);
  };
  // Reading this file fails as a bad sector does.
  const fs::path bad_sector = "/proc/self/mem";
  SUBCASE("an error that may pass") {
    listed.segments[0].path = home.path;
    CHECK_THROWS_WITH(examine(), Contains{"move the file aside"});
  }
  SUBCASE("a bad sector in the last segment") {
    listed.segments[1].path = bad_sector;
    CHECK_THROWS_WITH(examine(), Contains{"move the file aside"});
  }
  SUBCASE("a bad sector in an earlier one, which may be longer") {
    listed.segments[0].path = bad_sector;
    listed.segments[0].size *= 9;
    CHECK(archive::unreplaced_end(examine(), cluster));
  }
  SUBCASE("a segment that has expired") {
    fs::remove(listed.segments[0].path);
    CHECK(archive::last_index(examine(), cluster) == last());
  }
}

TEST_CASE_FIXTURE(archived_member, "a gap is logged and never crossed") {
  put_each("a");
  put("b");
  put("c");
  oldest = last() + 1;
  copy(*writer);
  CHECK(text(said) == Contains{"lacks entries 3 to 4"});
  CHECK(writer->counts().gaps == 1);
  put("d");
  copy(*writer);
  CHECK(writer->counts().complete_at < now);
  CHECK(text(keys_at()) == Contains{"use --until 2"});
  // The next process knows that a base is missing.
  restart();
  archive();
  put_each("e");
  CHECK(writer->counts().complete_at == now);
  CHECK(keys_at(index_t{2}) == "a");
  CHECK(text(keys_at(index_t{4})) == Contains{"entry 3 is missing"});
  CHECK(keys_at() == "abcde");
}

TEST_CASE_FIXTURE(archived_member, "an older base replaces a damaged one") {
  put_each("a");
  now += kept.age / 2;
  put_each("bc");
  REQUIRE(files().bases.size() == 2);
  flip_bit(files().bases[1].path, 100);
  CHECK(keys_at() == "abc");
  flip_bit(files().bases[0].path, 100);
  CHECK(text(keys_at()) == Contains{"the base at entry 1"});
}

TEST_CASE_FIXTURE(archived_member, "times are the leader's if it tells them") {
  for (auto [key, after] : {std::pair{"a", 10s}, {"b", 20s}, {"c", 30s}}) {
    tell_time(start + after);
    put(key);
  }
  now += 1h;
  archive();
  CHECK(keys_at(start + 5s).empty());
  CHECK(keys_at(start + 20s - 1ns) == "a");
  CHECK(keys_at(start + 20s) == "ab");
  CHECK(text(keys_at(start - 1s)) == Contains{"the archive begins at"});
  CHECK(text(keys_at(start + 31s)) == Contains{"use --until 7"});
}

TEST_CASE_FIXTURE(archived_member, "other leaders' entries get a later time") {
  tell_time(start + 1s);
  SUBCASE("in another term") {
    ++term;
  }
  SUBCASE("after an operation") {
    add(entry_kind::operation,
        raft::encode_operation({raft::op::switch_version{2, 1}}));
  }
  now = start + 10s;
  put_each("a");
  now = start + 20s;
  put_each("b");
  CHECK(keys_at(start + 5s).empty());
  CHECK(keys_at(start + 15s) == "a");
}

TEST_CASE_FIXTURE(archived_member, "a late archiving hides no earlier entry") {
  put("a");
  tell_time(start + 10s);
  put("b");
  tell_time(start + 20s);
  put("c");
  now += 1h;
  archive();
  CHECK(keys_at(start + 15s) == "ab");
}

TEST_CASE("the leader's times count more than that of a base") {
  archived_member x{{.age = 4s}};
  for (auto [key, after] : {std::pair{"a", 10s}, {"b", 20s}, {"c", 30s}}) {
    x.tell_time(start + after);
    x.now += 2s;
    x.put_each(key);
  }
  REQUIRE(x.files().bases.back().index == x.last());
  CHECK(x.keys_at(start + 15s) == "a");
}

TEST_CASE_FIXTURE(archived_member,
                  "a time that the log passes twice is refused") {
  for (auto after : {10s, 900s, 20s, 30s}) {
    tell_time(start + after);
    put_each("a");
  }
  CHECK(keys_at(start + 15s) == "a");
  CHECK(text(keys_at(start + 25s)) == Contains{"from --until 3 to --until 7"});
}

TEST_CASE_FIXTURE(archived_member,
                  "a time is refused if the archiver's clock has gone back") {
  now = start + 10s;
  put_each("a");
  SUBCASE("after it has archived a later entry") {
    now = start + 30s;
    put_each("b");
    now = start + 15s;
    put_each("c");
  }
  SUBCASE("before it has archived one") {
    now = start - 1h;
    put_each("bc");
  }
  SUBCASE("and it has written a base after a gap") {
    put("b");
    put("c");
    oldest = last() + 1;
    now = start - 1h;
    archive();
  }
  now = start + 40s;
  put_each("d");
  now = start + 60s;
  put_each("e");
  CHECK(text(keys_at(start + 20s)) == Contains{"from --until 2 to --until 4"});
  CHECK(keys_at(start + 50s) == "abcd");
}

TEST_CASE_FIXTURE(archived_member,
                  "a time is refused if the leader's clock has gone back") {
  for (auto after : {10s, -900s, 40s, 60s}) {
    tell_time(start + after);
    put_each("a");
  }
  CHECK(text(keys_at(start + 20s)) == Contains{"from --until 3 to --until 5"});
  CHECK(keys_at(start + 50s) == "a");
}

TEST_CASE_FIXTURE(archived_member,
                  "an entry may be archived before its base is finished") {
  now = start - 1s;
  put_each("a");
  now = start + 20s;
  put_each("b");
  CHECK(keys_at(start + 10s) == "a");
}

TEST_CASE_FIXTURE(archived_member, "skipped entries are archived empty") {
  restart({{term, index_t{3}}});
  put_each("abc");
  CHECK(keys_at() == "ac");
}

TEST_CASE_FIXTURE(archived_member, "segments that come late hide no entries") {
  put_each("ab");
  restart();
  put_each("c");
  auto late = files().segments;
  for (auto& x : late)
    fs::rename(x.path, x.path.string() + ".part");
  restart();
  put_each("de");
  SUBCASE("while the log has the entries") {
  }
  SUBCASE("after a snapshot") {
    oldest = last() + 1;
  }
  for (auto& x : late)
    fs::rename(x.path.string() + ".part", x.path);
  CHECK(keys_at() == "abcde");
  for (auto* key : {"f", "g"}) {
    now += 3s;
    put_each(key);
  }
  CHECK(keys_at() == "abcdefg");
  // So the next writer and the rules for removals see all entries, too.
  CHECK(archive::last_index(files(), cluster) == last());
}

TEST_CASE_FIXTURE(archived_member,
                  "a segment follows an empty one of any time") {
  put_each("a");
  auto first = files().segments.at(0).path;
  REQUIRE(std::ofstream{
    first.replace_filename(archive::name_of("log", last() + 1, now + 1h))});
  restart();
  put_each("bc");
  CHECK(archive::last_index(files(), cluster) == last());
}

TEST_CASE("merged archives give all entries, or name the damage") {
  // One archive has the entries 2 to `good`. The other one has 4 to 9, but 5 is damaged.
  for (size_t good = 3; good <= 9; ++good)
    for (auto has_gap : {false, true}) {
      CAPTURE(good);
      CAPTURE(has_gap);
      archived_member x;
      auto keys = std::string{"abcdefgh"};
      x.put_each(keys.substr(0, good - 1));
      for (auto i = good - 1; i < keys.size(); ++i)
        x.put(keys.substr(i, 1));
      auto folder = fs::path{x.home.path} / to_string(x.cluster);
      std::string other;
      for (size_t i = 4; i <= 9; ++i) {
        auto block = archive::encode_block(x.cluster, {x.log[i - 1]}, x.now);
        other += raft::as_text(block);
        if (i == 5)
          other[other.size() - block.size()] ^= 1;
      }
      std::ofstream{folder / archive::name_of("log", index_t{4}, x.now)}
        << other;
      if (has_gap)
        REQUIRE(
          std::ofstream{folder / archive::name_of("gap", index_t{4}, x.now)});
      auto readable = std::max<size_t>(good, 4);
      CHECK(x.keys_at(index_t{readable}) == keys.substr(0, readable - 1));
      CHECK(text(x.keys_at())
            == Contains{
              text(good == 9 ? keys : fmt::format("--until {}", readable))});
    }
}

TEST_CASE_FIXTURE(archived_member,
                  "damage counts until all after it is replaced") {
  put_each("a");
  auto first_block = files().segments.at(0).size;
  put_each("bcd");
  auto segment = files().segments.at(0).path;
  flip_bit(segment, first_block);
  std::ofstream{
    segment.replace_filename(archive::name_of("log", index_t{3}, now))}
    << raft::as_text(archive::encode_block(cluster, {log[2]}, now));
  CHECK(text(keys_at()) == Contains{"--until 3"});
  write_base(segment.replace_filename(archive::name_of("base", last(), now)),
             cluster, last(), bytes_of(store.store()));
  CHECK(keys_at() == "abcd");
}

TEST_CASE_FIXTURE(archived_member, "the folder of a cluster may be a link") {
  put_each("a");
  auto link = fs::path{home.path} / to_string(cluster);
  auto moved = fs::path{home.path} / "elsewhere";
  fs::rename(link, moved);
  fs::create_directory_symlink(moved, link);
  CHECK(keys_at() == "a");
  CHECK(find_archives(link / "").size() == 1);
  fs::remove_all(moved);
  CHECK(text(keys_at()) == Contains{"leads nowhere"});
}

TEST_CASE_FIXTURE(archived_member, "clusters do not mix") {
  put_each("a");
  auto first = fs::path{home.path} / to_string(cluster);
  auto link = fs::path{home.path} / "latest";
  fs::create_directory_symlink(first, link);
  CHECK(keys_at() == "a");
  ++cluster;
  restart();
  put_each("bc");
  CHECK(text(keys_at()) == Contains{"several clusters"});
  fs::remove(files().bases.at(0).path);
  CHECK(text(keys_at()) == Contains{"without a base"});
  CHECK(load_saved_state(first, {}).store.state().live().size() == 1);
  auto foreign = files().segments.at(0).path;
  fs::copy(foreign, first / archive::name_of("log", index_t{4}, now));
  CHECK_THROWS(load_saved_state(first, index_t{4}));
}

TEST_CASE_FIXTURE(archived_member, "another history does not continue it") {
  put_each("ab");
  log.pop_back();
  restart();
  put_each("xy");
  CHECK(text(said) == Contains{"has another entry 3 than this member"});
  CHECK(keys_at() == "ab");
}

TEST_CASE_FIXTURE(archived_member, "another history gives it no base") {
  put_each("ab");
  log.pop_back();
  restart();
  put("x");
  now += kept.age / 2;
  copy(*writer);
  CHECK(!writer->begin_base(now));
}

TEST_CASE_FIXTURE(archived_member, "a log that begins at its end is no gap") {
  put_each("a");
  oldest = last() + 1;
  restart();
  put_each("b");
  CHECK(writer->counts().gaps == 0);
  CHECK(keys_at() == "ab");
}

TEST_CASE_FIXTURE(archived_member, "one of two members writes a directory") {
  archive::writer other{settings()};
  copy(other);
  CHECK(!other.next());
  CHECK(text(said) == Contains{"another member writes"});
  put_each("a");
  writer.reset();
  put("b");
  now += 3s;
  copy(other);
  copy(other);
  CHECK(keys_at() == "ab");
}

TEST_CASE_FIXTURE(archived_member, "a member that stands by checks the files") {
  put_each("a");
  archive::writer other{settings()};
  auto age_after_a_minute = [&] {
    for (int i = 0; i < 60; ++i)
      other.take({cluster, last(), oldest}, now += 1s);
    return now - other.counts().complete_at;
  };
  CHECK(age_after_a_minute() <= 30s);
  put("b");
  CHECK(age_after_a_minute() >= 1min);
  copy(*writer);
  CHECK(age_after_a_minute() <= 30s);
}

TEST_CASE_FIXTURE(archived_member, "a writer that is cut off gives way") {
  put_each("a");
  archive::writer other{settings()};
  archive::applied_page stuck{cluster, last(), oldest, {}, true};
  put("b");
  auto wait = [&](int seconds) {
    for (int i = 0; i < seconds; ++i) {
      writer->take(stuck, now += 1s);
      copy(other);
    }
  };
  wait(4);
  CHECK(keys_at() == "a");
  SUBCASE("to another member") {
    wait(8);
    CHECK(keys_at() == "ab");
  }
  SUBCASE("and goes on when it is back") {
    for (int i = 0; i < 8; ++i)
      writer->take(stuck, now += 1s);
    CHECK(!writer->next());
    put_each("c");
    CHECK(keys_at() == "abc");
  }
}

TEST_CASE_FIXTURE(archived_member,
                  "bases that fail are a finding until one is written") {
  put_each("a");
  for (auto i = 0; i < 2; ++i) {
    CHECK_FALSE(archive::archive_finding(writer->counts()));
    writer->end_base(raft::failure{raft::errc::no_space, "no room"}, now);
    put_each("b");
  }
  CHECK(archive::archive_finding(writer->counts()));
  now += 24h * 30;
  put_each("c");
  CHECK_FALSE(archive::archive_finding(writer->counts()));
}

TEST_CASE_FIXTURE(archived_member, "an archive begins again after a failure") {
  put_each("a");
  fs::remove_all(home.path);
  std::ofstream{home.path} << "no directory";
  auto before = now;
  for (auto key : {"b", "c", "d"}) {
    now += 3s;
    put_each(key);
  }
  CHECK(text(said) == Contains{"the archive is not written"});
  CHECK(writer->counts().complete_at <= before);
  CHECK(archive::archive_finding(writer->counts()).value().text.find(home.path)
        != std::string::npos);
  fs::remove(home.path);
  now += 3s;
  put_each("ef");
  CHECK_FALSE(archive::archive_finding(writer->counts()));
  CHECK(keys_at() == "abcdef");
}

TEST_CASE_FIXTURE(archived_member,
                  "an archive goes on in a copy of its files") {
  put_each("a");
  auto segment = files().segments.at(0).path;
  auto other = segment.parent_path() / "copy";
  fs::copy_file(segment, other);
  fs::rename(other, segment);
  for (const auto* key : {"b", "c"}) {
    now += 3s;
    put_each(key);
  }
  CHECK(writer->counts().gaps == 0);
  CHECK(keys_at() == "abc");
}

TEST_CASE_FIXTURE(archived_member, "a file that is lost leads to a new base") {
  put_each("a");
  restart();
  put_each("b");
  SUBCASE("a closed segment") {
    fs::remove(files().segments.front().path);
  }
  SUBCASE("together with the lock") {
    auto segment = files().segments.front().path;
    fs::remove(segment);
    fs::remove(segment.replace_filename("lock"));
    now += 3s;
    archive();
  }
  SUBCASE("all of them") {
    fs::remove_all(files().bases.back().path.parent_path());
    now += 3s;
    archive();
  }
  SUBCASE("the open segment") {
    fs::resize_file(files().segments.back().path, 5);
  }
  SUBCASE("the base") {
    fs::resize_file(files().bases.back().path, 5);
  }
  SUBCASE("a segment that was closed before the writer has listed it") {
    auto segment = files().segments.back().path;
    add(entry_kind::noop, bytes(16 << 20));
    copy(*writer);
    fs::remove(segment);
  }
  now += 3s;
  put_each("cd");
  CHECK(writer->counts().gaps == 1);
  CHECK(keys_at() == "abcd");
}

TEST_CASE_FIXTURE(archived_member,
                  "a base stays due if the file of a gap is lost") {
  put("a");
  oldest = last() + 1;
  copy(*writer);
  fs::remove(files().gaps.back().path);
  now += 3s;
  put_each("bc");
  CHECK(keys_at() == "abc");
}

TEST_CASE_FIXTURE(archived_member,
                  "a new writer reads back what it continues") {
  for (auto* key : {"a", "b", "c"}) {
    put_each(key);
    restart();
  }
  auto segment = files().segments.at(1);
  auto base = files().bases.back();
  auto is_intact = false;
  SUBCASE("nothing has happened") {
    is_intact = true;
  }
  SUBCASE("a segment is lost") {
    fs::remove(segment.path);
  }
  SUBCASE("a segment is damaged") {
    flip_bit(segment.path, segment.size / 2);
  }
  SUBCASE("the base is empty") {
    fs::resize_file(base.path, 0);
  }
  SUBCASE("the base is damaged") {
    flip_bit(base.path, base.size - 1);
  }
  SUBCASE("the base is a backup of another entry") {
    write_base(base.path, cluster, last(), bytes_of(store.store()));
  }
  SUBCASE("the base is a backup of another cluster") {
    write_base(base.path, raft::cluster_id{1}, base.index,
               bytes_of(store.store()));
  }
  copy(*writer);
  copy(*writer);
  CHECK((writer->counts().complete_at != raft::wall_time{}) == is_intact);
  put_each("de");
  CHECK(writer->counts().gaps == (is_intact ? 0 : 1));
  CHECK(writer->counts().complete_at == now);
  CHECK(keys_at() == "abcde");
}

TEST_CASE_FIXTURE(archived_member,
                  "a gap before the newest base does not end its check") {
  put_each("abc");
  now += kept.age / 2;
  put_each("d");
  auto base = files().bases.back();
  REQUIRE(base.index == last());
  flip_bit(base.path, base.size - 1);
  flip_bit(files().segments.at(0).path, 0);
  restart();
  // The member has only its snapshot so far.
  oldest = index_t{4};
  writer->take({cluster, oldest - 1, oldest}, now);
  put_each("ef");
  CHECK(keys_at() == "abcdef");
}

TEST_CASE_FIXTURE(archived_member, "a new writer removes the parts of a base") {
  auto part
    = files().bases.at(0).path.replace_filename("unfinished-base.partial-a");
  fs::copy_file(files().bases.at(0).path, part);
  restart();
  archive();
  CHECK(!fs::exists(part));
}

TEST_CASE("an archive stays within its size") {
  archived_member x{{.bytes = 8000}};
  for (int i = 0; i < 300; ++i) {
    x.now += 3s;
    x.put_each("a");
    REQUIRE(x.files().bytes() < 8500);
  }
  CHECK(x.files().bytes() > 4000);
  CHECK(x.keys_at(x.files().bases.front().index + 1) == "a");
  CHECK(text(x.keys_at(index_t{2})) == Contains{"no base up to revision 2"});
}

TEST_CASE("files that have expired are told from those that are lost") {
  archived_member x{{.bytes = 8000}};
  auto first = x.files();
  while (fs::exists(first.bases.front().path)) {
    REQUIRE_FALSE(archive::has_expired(first, x.files()));
    x.now += 3s;
    x.put_each("a");
  }
  auto later = x.files();
  CHECK(archive::has_expired(first, later));
  fs::remove(later.segments.front().path);
  fs::remove(later.bases.back().path);
  CHECK_FALSE(archive::has_expired(later, x.files()));
  CHECK_FALSE(archive::has_expired(later, {}));
}

TEST_CASE("the rules for bases and for removals") {
  auto at = [](uint64_t index, raft::timespan time, uint64_t size) {
    return archive::file{index_t{index}, start + time, std::to_string(index),
                         size};
  };
  archive::listing xs{.bases = {at(10, 0h, 10), at(20, 1h, 10), at(30, 2h, 10),
                                at(40, 3h, 10)},
                      .segments = {at(11, 0h, 50), at(22, 1h, 50),
                                   at(31, 2h, 50), at(41, 3h, 50)},
                      .gaps = {at(9, 0h, 0)}};
  auto expired = [&](archive::limits kept) {
    std::string result;
    for (auto& x : expired_files(xs, kept, start + 4h))
      result += x.path.string() + ' ';
    return result;
  };
  CHECK(expired({3h, 240}) == "9 ");
  // Base 20 needs entry 21 of the first segment.
  CHECK(expired({3h - 1s, 240}) == "9 10 ");
  CHECK(expired({3h, 239}) == "9 10 ");
  CHECK(expired({3h, 229}) == "9 10 20 11 22 ");
  CHECK(expired({1s, 1}) == "9 10 20 11 22 ");
  // The machine has booted without a time.
  auto right_time = std::exchange(xs.bases[1].time, raft::wall_time{});
  CHECK(expired({4h, 240}) == "9 ");
  xs.bases[1].time = right_time;
  auto is_due = [&](archive::limits kept, uint64_t last) {
    return is_base_due(xs, kept, index_t{last}, start + 4h);
  };
  CHECK(!is_due({5h, 204}, 50));
  CHECK(is_due({4h, 204}, 50));
  CHECK(is_due({5h, 200}, 50));
  CHECK(!is_due({4h, 204}, 40));
  xs.bases.back().size = 51;
  CHECK(!is_due({5h, 200}, 50));
  xs.gaps.push_back(at(41, 3h, 0));
  CHECK(is_due({5h, 204}, 41));
  xs.gaps.clear();
  xs.bases[1].time = xs.bases[3].time = start + 900h;
  CHECK(is_due({5h, 204}, 50));
  CHECK(expired({2h, 999}) == "");
  CHECK(expired({1h, 999}) == "10 20 11 22 ");
  // The log of lost bases stays within the limits.
  xs.bases = {at(40, 3h, 10)};
  CHECK(expired({3h, 210}) == "");
  CHECK(expired({2h, 210}) == "11 ");
  CHECK(expired({3h, 110}) == "11 22 ");
}

TEST_CASE("a moment is a revision, or a time with its zone") {
  CHECK(parse_moment("17") == moment{index_t{17}});
  for (auto x : {"2001-09-09T01:46:40.25Z", "2001-09-09 03:46:40.250+02:00",
                 "2001-09-08T22:16:40.2500000009-0330"})
    CHECK(parse_moment(x) == moment{start + 250ms});
  CHECK(exact_time(start + 250ms) == "2001-09-09T01:46:40.250000Z");
  CHECK(time_including(start + 250ms) == exact_time(start + 250ms));
  CHECK(time_including(start + 250ms + 1ns) == "2001-09-09T01:46:40.250001Z");
  for (auto x : {"", "0", "-1", "2001-09-09", "2001-09-09T01:46:40",
                 "2001-02-30T01:46:40Z", "2001-09-09T01:46:40Zx",
                 "9999-09-09T01:46:40Z", "99999999999999999999999"})
    CHECK_MESSAGE(!parse_moment(x), std::string{x});
}
