#include "store/support/front_clients.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kvnode::testing {

using namespace std::chrono_literals;

void front_client::turn() {
  auto now = cluster_.sim.now();
  if (now < rests_until_)
    return;
  if (!call_)
    return begin();
  call_->read();
  take_();
  if (!is_over_ && !call_->has_ended() && now < deadline_)
    return;
  if (is_over_) {
    answered_ = at_;
  } else {
    ++cluster_.seen[call_->has_ended() ? "call failed" : "call given up"];
    if (call_->has_ended())
      on_failure();
    rest(100ms);
  }
  call_.reset();
}

void front_client::call(std::string_view target, std::string_view body,
                        std::function<void(const client_call&)> then) {
  auto is_http2 = draw_http2();
  open(std::make_unique<client_call>(fronts_, choose_member(), token_, target,
                                     body, is_http2),
       1s, [this, then = std::move(then)] {
         is_over_ = call_->has_ended() && call_->status() != 0
                    && call_->status() < 429;
         if (is_over_)
           then(*call_);
       });
}

void front_client::follow(std::string_view target, raft::timespan limit,
                          std::function<void(client_call&)> then,
                          std::string_view last_event) {
  auto is_http2 = draw_http2();
  open(std::make_unique<client_call>(fronts_, choose_member(), token_, target,
                                     "", is_http2, last_event),
       limit, [this, then = std::move(then)] { then(*call_); });
}

raft::timespan front_client::up_to(raft::timespan longest) {
  return longest * static_cast<int64_t>(1 + cluster_.draw(1000)) / 1000;
}

raft::server_id front_client::choose_member() {
  // After many changes of members, most of the ids are those of former ones.
  if (answered_ && cluster_.draw(2) == 0)
    return at_ = answered_;
  auto ids = cluster_.sim.ids();
  return at_ = ids[cluster_.draw(ids.size())];
}

void front_client::open(std::unique_ptr<client_call> x, raft::timespan limit,
                        std::function<void()> take) {
  call_ = std::move(x);
  take_ = std::move(take);
  deadline_ = cluster_.sim.now() + limit;
  is_over_ = false;
}

namespace {

constexpr key_range written_keys{"keys/", "keys0"};

version_t revision_of(int64_t x) {
  return version_t{static_cast<uint64_t>(x)};
}

int64_t number_of(version_t x) {
  return static_cast<int64_t>(x.value);
}

key_record record_of(const pb::KeyValue& x) {
  return {x.key(),
          x.value(),
          revision_of(x.create_revision()),
          revision_of(x.mod_revision()),
          static_cast<uint64_t>(x.version()),
          x.lease()};
}

// -- keys ---------------------------------------------------------------------

class writing_client final : public front_client {
public:
  using front_client::front_client;

private:
  void begin() override {
    if (is_calm_)
      return;
    auto choice = cluster_.draw(100);
    if (written_)
      read_back();
    else if (choice < 2)
      delete_all();
    else if (choice < 6)
      compact();
    else
      put(choice % 3 == 0);
  }

  void put(bool by_our_route) {
    key_ = fmt::format("keys/{}", cluster_.draw(20));
    auto value = std::to_string(cluster_.draw(1'000'000));
    value.resize(value.size() + cluster_.draw(1500), '.');
    auto done = [this, value](version_t revision) {
      written_ = revision;
      ++successes;
      auto found = cluster_.truth.find(key_, revision);
      if (!found || found->modified != revision || found->value != value)
        cluster_.complain(fmt::format("{} was not written at revision {}", key_,
                                      revision.value));
    };
    if (by_our_route)
      return call("PUT /kv/" + key_, value,
                  [done](auto& x) { done(x.etag()); });
    pb::PutRequest request;
    request.set_key(key_);
    request.set_value(value);
    call<pb::PutResponse>(put_method, request, up_to(2s), [done](auto& x) {
      done(revision_of(x.header().revision()));
    });
  }

  void read_back() {
    call("GET /kv/" + key_, {},
         [this, written = std::exchange(written_, {})](auto& x) {
           auto is_stale = x.etag()
                             ? x.etag() < written
                             : !cluster_.truth.next_change({key_}, written + 1);
           if (is_stale)
             cluster_.complain(fmt::format(
               "a read misses the write of revision {}", written.value));
           rest(100ms);
         });
  }

  void delete_all() {
    pb::DeleteRangeRequest request;
    request.set_key(std::string{written_keys.key});
    request.set_range_end(std::string{written_keys.end});
    call<pb::DeleteRangeResponse>(delete_method, request, 1s, [this](auto& x) {
      cluster_.seen["large delete"] += x.deleted() >= 10 ? 1 : 0;
    });
  }

  void compact() {
    pb::RevisionRequest request;
    request.set_revision(number_of(cluster_.truth.newest()));
    cluster_.truth.allow_compaction(cluster_.truth.newest());
    call<pb::HeaderResponse>(compact_method, request, 1s, [](auto&) {});
  }

  std::string key_;
  /// Not zero while it has to be read back.
  version_t written_;
};

class listing_client final : public front_client {
public:
  using front_client::front_client;

private:
  void begin() override {
    if (is_calm_)
      return;
    if (!revision_ || revision_ < cluster_.truth.compacted()) {
      revision_ = {};
      next_key_ = written_keys.key;
      found_.clear();
    }
    pb::RangeRequest request;
    request.set_key(next_key_);
    request.set_range_end(std::string{written_keys.end});
    if (!revision_ && cluster_.draw(3) == 0)
      return call<pb::RangeStreamResponse>(range_stream_method, request, 3s,
                                           [this](auto& x) {
                                             take_streamed(x.range_response());
                                           });
    request.set_limit(limit_ = cluster_.draw(3) == 0 ? 100 : 2);
    request.set_revision(number_of(revision_));
    call<pb::RangeResponse>(range_method, request, 1s,
                            [this](auto& x) { take_page(x); });
  }

  void take_streamed(const pb::RangeResponse& part) {
    is_over_ = part.has_header();
    if (is_over_)
      return take_page(part);
    cluster_.seen["stream of several pages"] += found_.empty() ? 0 : 1;
    for (auto& x : part.kvs())
      found_.push_back(text_of(record_of(x)));
  }

  void take_page(const pb::RangeResponse& page) {
    if (!revision_)
      revision_ = revision_of(page.header().revision());
    for (auto& x : page.kvs()) {
      found_.push_back(text_of(record_of(x)));
      next_key_ = x.key() + '\0';
    }
    if (page.more()) {
      cluster_.seen["page cut short"] += page.kvs_size() < limit_ ? 1 : 0;
      return;
    }
    if (found_ != cluster_.truth.range_at(written_keys, revision_))
      cluster_.complain(
        fmt::format("the pages of revision {} are wrong", revision_.value));
    cluster_.seen["list of several pages"] += found_.size() > 2 ? 1 : 0;
    ++successes;
    revision_ = {};
    rest(1s);
  }

  /// That of the first page; zero before it.
  version_t revision_;
  int limit_ = 0;
  std::string next_key_;
  std::vector<std::string> found_;
};

// -- watches ------------------------------------------------------------------

class watching_client final : public front_client {
public:
  watching_client(store_cluster& cluster, sim_fronts& fronts,
                  std::string prefix, raft::timespan patience)
    : front_client(cluster, fronts),
      patience_(patience),
      prefix_(std::move(prefix)),
      next_(cluster.truth.newest() + 1) {
    // nop
  }

  void turn() override {
    if (auto process = process_.lock()) {
      has_had_leader_ = has_had_leader_ || process->news.has_leader;
      has_stood_still_ = has_stood_still_ || process->news.stands_still;
    }
    front_client::turn();
  }

  bool is_done() const override {
    return !cluster_.truth.next_change(keys(), next_);
  }

private:
  key_range keys() const {
    return {prefix_, end_};
  }

  /// How often the member of this call has loaded a snapshot.
  uint64_t loads() const {
    auto content = content_.lock();
    return content ? content->comparisons().progress().loads : UINT64_MAX;
  }

  void begin() override {
    pb::WatchRequest request;
    auto& create = *request.mutable_create_request();
    create.set_key(prefix_);
    create.set_range_end(end_);
    create.set_start_revision(number_of(next_));
    create.set_prev_kv(true);
    needs_leader_ = cluster_.draw(3) == 0;
    is_created_ = has_had_leader_ = has_stood_still_ = false;
    call<pb::WatchResponse>(needs_leader_ ? led_watch_method : watch_method,
                            request, up_to(patience_),
                            [this](auto& x) { take(x); });
    auto process = cluster_.process(at_);
    process_ = process;
    content_ = process ? process->content : nullptr;
    loads_ = loads();
    first_ = next_;
  }

  void on_failure() override {
    cluster_.seen["watch ended at a member that stands still"]
      += has_stood_still_ ? 1 : 0;
    if (is_created_ && !needs_leader_ && !has_stood_still_
        && fronts_.has_ample_memory() && !process_.expired()
        && cluster_.sim.is_up(at_) && !cluster_.sim.has_ended(at_))
      cluster_.complain("a watch is cut off while memory is free");
  }

  void take(const pb::WatchResponse& x) {
    if (x.created()) {
      if (needs_leader_ && !has_had_leader_)
        cluster_.complain("a watch that needs a leader begins without one");
      is_created_ = true;
      began_too_early_ = first_ < cluster_.truth.compacted();
      return;
    }
    if (x.canceled())
      return take_cancel(revision_of(x.compact_revision()));
    for (auto i = x.events().begin(); i != x.events().end();) {
      auto revision = i->kv().mod_revision();
      std::vector<std::string> changes;
      for (; i != x.events().end() && i->kv().mod_revision() == revision; ++i)
        changes.push_back(
          text_of(key_change{record_of(i->kv()), record_of(i->prev_kv())}));
      take_revision(revision_of(revision), std::move(changes));
    }
    auto header = revision_of(x.header().revision());
    if (auto missed = cluster_.truth.next_change(keys(), next_);
        missed && *missed <= header)
      cluster_.complain(
        fmt::format("a header names revision {} before the events of {}",
                    header.value, missed->value));
    next_ = std::max(next_, header + 1);
    cluster_.seen["progress of a watch"] += x.events().empty() ? 1 : 0;
    if (!is_calm_ && cluster_.draw(100) == 0)
      rest(5s);
  }

  void take_revision(version_t revision, std::vector<std::string> changes) {
    std::ranges::sort(changes);
    if (cluster_.truth.next_change(keys(), next_) != revision)
      cluster_.complain(fmt::format("a watch at revision {} gets {}",
                                    next_.value, revision.value));
    else if (changes != cluster_.truth.changes_at(keys(), revision))
      cluster_.complain(
        fmt::format("the events of revision {} are wrong", revision.value));
    next_ = revision + 1;
    ++successes;
  }

  /// A member cannot know what a snapshot has replaced.
  void take_cancel(version_t oldest) {
    auto missed = cluster_.truth.next_change(keys(), next_);
    if (!(missed && *missed < oldest) && !began_too_early_ && loads() == loads_)
      cluster_.complain(fmt::format(
        "a watch of {} at revision {} is canceled, but has missed nothing",
        prefix_, next_.value));
    ++cluster_.seen["watch canceled"];
    // As if it had listed the keys.
    next_ = cluster_.truth.newest() + 1;
    is_over_ = true;
  }

  raft::timespan patience_;
  std::string prefix_;
  std::string end_ = end_of_prefix(prefix_);
  version_t next_;
  // Of the present call.
  bool has_stood_still_ = false;
  version_t first_;
  bool began_too_early_ = false;
  bool is_created_ = false;
  bool needs_leader_ = false;
  bool has_had_leader_ = false;
  std::weak_ptr<store_process> process_;
  std::weak_ptr<kv_content> content_;
  uint64_t loads_ = 0;
};

// -- locks --------------------------------------------------------------------

/// Keeps the lease of a contender alive.
class renewing_client final : public front_client {
public:
  using front_client::front_client;

  /// Zero: none.
  lease_id lease = 0;

private:
  void begin() override {
    if (lease == 0)
      return;
    pb::LeaseRequest request;
    request.set_id(lease);
    call<pb::LeaseResponse>(renew_method, request, 1s,
                            [this](auto&) { rest(1s); });
  }
};

class contending_client final : public front_client {
public:
  contending_client(store_cluster& cluster, sim_fronts& fronts,
                    lease_id first_lease)
    : front_client(cluster, fronts),
      renewals_(cluster, fronts),
      lease_(first_lease) {
    // nop
  }

  void turn() override {
    if (phase_ == phase::holds && checked_ != cluster_.truth.newest())
      check_holder();
    renewals_.lease = phase_ == phase::waits || phase_ == phase::holds ? lease_
                                                                       : 0;
    renewals_.turn();
    front_client::turn();
  }

  bool is_done() const override {
    return phase_ == phase::idle && front_client::is_done();
  }

private:
  enum class phase { idle, waits, holds, releases };

  void begin() override {
    if (phase_ == phase::holds)
      phase_ = phase::releases;
    if (phase_ != phase::idle && !cluster_.truth.has_lease(lease_))
      phase_ = phase::idle;
    if (phase_ == phase::idle && !is_calm_)
      grant();
    else if (phase_ == phase::waits)
      lock();
    else if (phase_ == phase::releases)
      release();
  }

  void grant() {
    pb::LeaseGrantRequest request;
    request.set_id(++lease_);
    request.set_ttl(4);
    call<pb::LeaseResponse>(grant_method, request, 1s, [this](auto&) {
      phase_ = phase::waits;
      attempts_ = 0;
    });
  }

  void lock() {
    pb::NameRequest request;
    request.set_name("lock");
    request.set_lease(lease_);
    ++attempts_;
    // Some give up before the first answer of the store.
    auto limit = up_to(cluster_.draw(3) == 0 ? 30ms : 3000ms);
    if (lease_ % 2 == 0)
      call<pb::LockResponse>(lock_method, request, limit,
                             [this](auto& x) { hold(x.key()); });
    else
      call<pb::CampaignResponse>(campaign_method, request, limit,
                                 [this](auto& x) { hold(x.leader().key()); });
  }

  void hold(const std::string& key) {
    key_ = key;
    phase_ = phase::holds;
    ++successes;
    ++cluster_.seen[attempts_ > 1 ? "lock after a retry" : "lock at once"];
    check_holder();
    rest(cluster_.draw(4) == 0 ? 4000ms : 300ms);
  }

  void release() {
    pb::LeaseRequest request;
    request.set_id(lease_);
    call<pb::HeaderResponse>(revoke_method, request, 1s, [](auto&) {});
  }

  /// As long as its lease lives, a holder has the oldest key.
  void check_holder() {
    auto& truth = cluster_.truth;
    checked_ = truth.newest();
    if (truth.has_lease(lease_) && truth.oldest_key({"lock/", "lock0"}) != key_)
      cluster_.complain(fmt::format("{} has lost its lock at revision {}", key_,
                                    checked_.value));
  }

  renewing_client renewals_;
  lease_id lease_;
  phase phase_ = phase::idle;
  int attempts_ = 0;
  std::string key_;
  version_t checked_;
};

} // namespace

std::unique_ptr<front_client> make_writer(store_cluster& cluster,
                                          sim_fronts& fronts) {
  return std::make_unique<writing_client>(cluster, fronts);
}

std::unique_ptr<front_client> make_lister(store_cluster& cluster,
                                          sim_fronts& fronts) {
  return std::make_unique<listing_client>(cluster, fronts);
}

std::unique_ptr<front_client>
make_watcher(store_cluster& cluster, sim_fronts& fronts, std::string prefix,
             raft::timespan patience) {
  return std::make_unique<watching_client>(cluster, fronts, std::move(prefix),
                                           patience);
}

std::unique_ptr<front_client> make_contender(store_cluster& cluster,
                                             sim_fronts& fronts,
                                             lease_id first_lease) {
  return std::make_unique<contending_client>(cluster, fronts, first_lease);
}

} // namespace kvnode::testing
