// The Watch stream.

#include "kvnode/api/etcd/waiting_methods.hpp"
#include "kvnode/text.hpp"
#include "kvnode/watch/watch_hub.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/http/protocol_session.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <utility>
#include <vector>

namespace kvnode::etcd {

namespace {

/// The id in responses that are for no watch, or for all.
constexpr int64_t no_watch = -1;

constexpr std::string_view denied_reason
  = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

constexpr size_t fragment_bytes = 2 << 20;

/// A client that asks for fragments is ready for large responses.
constexpr size_t fragmented_batch_bytes = 16 << 20;

/// Bounds the requests that wait for this member to catch up.
constexpr size_t most_waiting_bytes = 8 << 20;
constexpr size_t bytes_per_request = 256;

// -- events -------------------------------------------------------------------

/// Appends a response with only this event: messages merge when they are joined.
void encode_event(std::string& to, const key_change& x,
                  const watch_topic& topic) {
  pb::WatchResponse response;
  auto& event = *response.add_events();
  event.set_type(x.is_delete() ? pb::Event::DELETE : pb::Event::PUT);
  fill_record(*event.mutable_kv(), x.now);
  if (topic.wants_previous && x.before.writes != 0)
    fill_record(*event.mutable_prev_kv(), x.before);
  response.AppendToString(&to);
}

// Events are too many for libprotobuf's JSON, which takes 10 µs and more for each.

template <class Number>
void append_field(std::string& to, std::string_view name, Number x) {
  if (x != 0)
    append_format(to, R"("{}":"{}",)", name, x);
}

/// Replaces the comma after the last field.
void close_object(std::string& to) {
  if (to.back() == ',')
    to.pop_back();
  to += "},";
}

void append_record(std::string& to, std::string_view name,
                   const key_record& x) {
  append_format(to, R"("{}":{{"key":"{}",)", name, base64(x.key));
  append_field(to, "create_revision", x.created.value);
  append_field(to, "mod_revision", x.modified.value);
  append_field(to, "version", x.writes);
  if (!x.value.empty())
    to.append(R"("value":")").append(base64(x.value)).append("\",");
  append_field(to, "lease", x.lease);
  close_object(to);
}

/// Appends an object and a comma.
void encode_json_event(std::string& to, const key_change& x,
                       const watch_topic& topic) {
  to += x.is_delete() ? R"({"type":"DELETE",)" : "{";
  append_record(to, "kv", x.now);
  if (topic.wants_previous && x.before.writes != 0)
    append_record(to, "prev_kv", x.before);
  close_object(to);
}

std::string json_response(const pb::WatchResponse& head, event_batch events) {
  std::string result = R"({"result":{"header":{)";
  append_field(result, "cluster_id", head.header().cluster_id());
  append_field(result, "member_id", head.header().member_id());
  append_field(result, "revision", head.header().revision());
  append_field(result, "raft_term", head.header().raft_term());
  close_object(result);
  append_field(result, "watch_id", head.watch_id());
  if (head.fragment())
    result += R"("fragment":true,)";
  constexpr size_t rest = 32;
  result.reserve(result.size() + bytes_of(events).size() + rest);
  result.append(R"("events":[)").append(bytes_of(events));
  result.back() = ']';
  result += "}}\n";
  return result;
}

/// Returns as many events as fit into a fragment, and at least one.
event_batch first_fragment(event_batch events) {
  size_t count = 1;
  while (count < events.size()
         && bytes_of(events.first(count + 1)).size() < fragment_bytes)
    ++count;
  return events.first(count);
}

watch_topic topic_of(const pb::WatchCreateRequest& x, bool is_json) {
  auto lacks = [&](auto filter) {
    return std::ranges::find(x.filters(), filter) == x.filters().end();
  };
  watch_topic result{
    .key = x.key().empty() ? std::string(1, '\0') : x.key(),
    .end = x.range_end(),
    .encode = is_json ? encode_json_event : encode_event,
    .wants_puts = lacks(pb::WatchCreateRequest::NOPUT),
    .wants_deletes = lacks(pb::WatchCreateRequest::NODELETE),
    .wants_previous = x.prev_kv(),
  };
  if (x.fragment())
    result.batch_bytes = fragmented_batch_bytes;
  return result;
}

void refuse_watch(rpc& stream, version_t revision, std::string_view reason) {
  pb::WatchResponse x;
  stream.fill(*x.mutable_header(), revision);
  x.set_watch_id(no_watch);
  x.set_created(true);
  x.set_canceled(true);
  x.set_cancel_reason(std::string{reason});
  stream.reply(x);
}

class refused_stream final : public rpc {
public:
  refused_stream(rpc_start start, rpc_error error)
    : rpc(std::move(start)),
      error_(std::move(error)) {
    // nop
  }

  void on_end_of_input() override {
    fail(error_);
  }

private:
  void on_request(std::string_view bytes) override {
    pb::WatchRequest request;
    if (parse(bytes, request) && request.has_create_request())
      refuse_watch(*this, {},
                   fmt::format("rpc error: code = {} desc = {}",
                               name_of(error_.code), error_.text));
    fail(error_);
  }

  rpc_error error_;
};

// -- the stream ---------------------------------------------------------------

class watch_stream final : public rpc {
public:
  explicit watch_stream(rpc_start start) : rpc(std::move(start)) {
    start_.channel.announce_events();
  }

  /// Watches take turns, since a busy one may fill all the room.
  void on_room() override {
    if (owes_progress_)
      send_due_progress();
    std::vector<watcher*> held;
    for (auto id : std::exchange(held_, {}))
      if (auto i = watchers_.find(id); i != watchers_.end())
        held.push_back(&i->second);
    std::ranges::stable_sort(held, {}, &watcher::last_batch);
    if (!held.empty())
      held.front()->is_favoured = true;
    for (auto* x : held)
      x->place->resume();
  }

  /// Clients go on at another member, or at this one after its start.
  void on_stop() override {
    for (auto& [id, x] : watchers_)
      if (takes_progress(x) && x.progress() > x.told)
        send_progress(x);
    rpc::on_stop();
  }

private:
  struct watcher final : watch_sink {
    watcher(watch_stream& stream, int64_t id) : stream(stream), id(id) {
      // nop
    }

    bool has_room() const override {
      auto result = is_favoured || stream.start_.channel.has_room();
      if (!result)
        stream.held_.push_back(id);
      return result;
    }

    /// Watches that rest at different times would never be level.
    bool is_urgent() const override {
      return stream.wanted_progress_ != version_t{};
    }

    void on_events(event_batch events) override {
      if (stream.may({key, end}, false))
        stream.send_events(*this, events);
      else if (!stream.end_for_login())
        stream.cancel(id, {}, denied_reason);
    }

    void on_compacted(version_t oldest) override {
      stream.cancel(id, oldest);
    }

    void on_progress() override {
      stream.answer_progress();
    }

    /// Returns zero while this member is behind the start: a client resumes after
    /// the progress that it has heard of.
    version_t progress() const {
      auto result = place->reached();
      return result.value + 1 < first.value ? version_t{} : result;
    }

    watch_stream& stream;
    int64_t id;
    /// As in `key_range`.
    std::string key{};
    std::string end{};
    version_t first{};
    /// After a break, a client that only looks at events and progress resumes after this.
    version_t told{};
    /// The watch with the lowest number has waited longest.
    uint64_t last_batch = 0;
    /// It has waited longest, and gets a batch even if the hub serves another watch first.
    bool is_favoured = false;
    bool wants_fragments = false;
    bool wants_progress = false;
    raft::timespan quiet_for{};
    std::unique_ptr<watch> place{};
  };

  struct waiting_request {
    pb::WatchRequest message{};
    size_t bytes = 0;
  };

  watch_hub& hub() const {
    return watches_of(start_.channel);
  }

  pb::WatchResponse response(int64_t id, version_t revision) const {
    pb::WatchResponse result;
    fill(*result.mutable_header(), revision);
    result.set_watch_id(id);
    return result;
  }

  /// If users have been enabled, a client that had no need to log in gets the chance. After
  /// this code it opens another stream and resumes its watches; after a refusal it gives up.
  bool end_for_login() {
    auto result = !start_.token && start_.facts.needs_token();
    if (result)
      fail({grpc_code::unavailable, "users have been enabled"});
    return result;
  }

  // -- requests ---------------------------------------------------------------

  /// All streams together may wait for as many watches as the member may have.
  bool may_hold(size_t bytes) const {
    // A watch of weight 1 may have as many bytes again in its keys.
    auto requests = (waiting_bytes_.others() + bytes) / (2 * bytes_per_request);
    return bytes <= guaranteed_bytes
           || (bytes <= most_waiting_bytes
               && requests <= hub().limits().per_member);
  }

  void on_request(std::string_view bytes) override {
    waiting_request x{.bytes = bytes.size() + bytes_per_request};
    if (!parse(bytes, x.message))
      return;
    auto own = waiting_bytes_.get() + x.bytes;
    if (!may_hold(own))
      return fail({grpc_code::unavailable, "etcdserver: too many requests"});
    await_changes();
    waiting_bytes_.set(own);
    waiting_.push_back(std::move(x));
    serve_requests(0);
  }

  /// A member that lags would show a watch from "now" what was written before it,
  /// and a client that knows more a revision that has gone back. It would also go by
  /// rights that a user has lost.
  bool needs_barrier(const pb::WatchRequest& x) const {
    if (!x.has_create_request())
      return false;
    auto first = x.create_request().start_revision();
    return first == 0 || (start_.token && start_.token->user != 0)
           || std::cmp_greater(first, hub().present().newest.value + 1);
  }

  /// Serves requests in their order.
  /// @param covered So many have come before a barrier that has just passed.
  void serve_requests(size_t covered) {
    for (size_t n = 0; !waiting_.empty() && !awaits_barrier_; ++n) {
      auto& x = waiting_.front().message;
      if (n >= covered && needs_barrier(x))
        return ask_for_barrier();
      if (x.has_create_request())
        create(x.create_request());
      else if (x.has_cancel_request())
        cancel(x.cancel_request().watch_id());
      else if (x.has_progress_request())
        wanted_progress_ = std::max(hub().present().newest, version_t{1});
      waiting_bytes_.set(waiting_bytes_.get() - waiting_.front().bytes);
      waiting_.pop_front();
      answer_progress();
    }
  }

  /// After a failure, the next tick asks again: the other watches go on.
  void ask_for_barrier() {
    awaits_barrier_ = true;
    start_.channel.ask(raft::request_kind::barrier, {}, {},
                       [this, covered = waiting_.size()](auto& result) {
                         awaits_barrier_ = false;
                         if (result.code == raft::errc::none)
                           serve_requests(covered);
                       });
  }

  std::string_view refusal_of(key_range keys, int64_t id) const {
    if (!may(keys, false))
      return denied_reason;
    if (!keys.end.empty() && !keys.is_open() && keys.end <= keys.key)
      return "mvcc: watcher range is empty";
    if (id != 0 && watchers_.contains(id))
      return "mvcc: duplicate watch ID provided on the WatchStream";
    return {};
  }

  void refuse(std::string_view reason) {
    refuse_watch(*this, hub().present().newest, reason);
  }

  void create(const pb::WatchCreateRequest& x) {
    auto present = hub().present();
    auto topic = topic_of(x, start_.is_json);
    auto id = x.watch_id();
    if (end_for_login())
      return;
    if (!may({topic.key, topic.end}, false))
      audit_refusal(token_lacks_rights);
    if (auto reason = refusal_of({topic.key, topic.end}, id); !reason.empty())
      return refuse(reason);
    if (id == 0)
      do
        id = next_id_++;
      while (watchers_.contains(id));
    auto& added = watchers_.try_emplace(id, *this, id).first->second;
    added.first.value = x.start_revision() > 0
                          ? static_cast<uint64_t>(x.start_revision())
                          : present.newest.value + 1;
    added.told = added.first - 1;
    added.last_batch = batches_;
    added.key = topic.key;
    added.end = topic.end;
    added.wants_fragments = x.fragment();
    added.wants_progress = x.progress_notify();
    added.place = hub().add(std::move(topic), added.first, added,
                            start_.channel.connection());
    if (!added.place) {
      watchers_.erase(id);
      return refuse("etcdserver: too many watches");
    }
    auto created = response(id, present.newest);
    created.set_created(true);
    reply(created);
    if (x.start_revision() < 0)
      cancel(id, std::max(present.compacted, version_t{1}));
  }

  void cancel(int64_t id, version_t compacted = {},
              std::string_view reason = {}) {
    if (watchers_.erase(id) == 0)
      return;
    auto x = response(id, hub().present().newest);
    x.set_canceled(true);
    x.set_cancel_reason(std::string{reason});
    x.set_compact_revision(static_cast<int64_t>(compacted.value));
    reply(x);
    answer_progress();
  }

  // -- events and progress ----------------------------------------------------

  void send_events(watcher& to, event_batch events) {
    shown_ = std::max(shown_, events.back().revision);
    to.quiet_for = {};
    to.last_batch = ++batches_;
    to.is_favoured = false;
    // Many clients resume after the revision in the header.
    auto head = response(to.id, to.place->reached());
    to.told = events.back().revision;
    while (!events.empty()) {
      auto part = to.wants_fragments ? first_fragment(events) : events;
      events = events.subspan(part.size());
      head.set_fragment(!events.empty());
      if (start_.is_json)
        start_.channel.send(json_response(head, part));
      else
        start_.channel.send(head.SerializeAsString(), bytes_of(part));
    }
  }

  /// Python's client fails at an empty response that it has not asked for.
  bool takes_progress(const watcher& x) const {
    return x.wants_progress || start_.library != client_library::python;
  }

  void send_progress(int64_t id, version_t revision) {
    shown_ = std::max(shown_, revision);
    reply(response(id, revision));
  }

  void send_progress(watcher& to) {
    to.quiet_for = {};
    if (auto revision = to.progress())
      send_progress(to.id, to.told = revision);
  }

  /// The answer holds for all watches, so none may be before it or after it.
  void answer_progress() {
    if (!wanted_progress_)
      return;
    auto least = std::max(wanted_progress_, shown_);
    // Otherwise a watch would resume before its start.
    for (auto& [id, x] : watchers_)
      if (x.first > least)
        least = x.first - 1;
    auto reached = hub().present().newest;
    for (auto& [id, x] : watchers_) {
      reached = std::min(reached, x.progress());
      if (reached < least)
        return x.place->report_progress();
    }
    wanted_progress_ = {};
    send_progress(no_watch, reached);
  }

  void on_tick() override {
    if (end_for_login())
      return;
    serve_requests(0);
    for (auto& [id, x] : watchers_)
      x.quiet_for += tick;
    send_due_progress();
  }

  void send_due_progress() {
    owes_progress_ = false;
    auto present = hub().present();
    auto half = (present.newest.value - present.compacted.value) / 2;
    for (auto& [id, x] : watchers_) {
      // Otherwise a quiet watch would soon resume before the history.
      auto is_due = x.wants_progress
                    || (takes_progress(x) && present.compacted
                        && x.told < present.compacted + half
                        && x.told < x.progress());
      if (!is_due || x.quiet_for < start_.facts.progress_interval)
        continue;
      owes_progress_ = !start_.channel.has_room();
      if (owes_progress_)
        return;
      send_progress(x);
    }
  }

  std::map<int64_t, watcher> watchers_;
  int64_t next_id_ = 0;
  /// The watches that wait for room.
  std::vector<int64_t> held_;
  /// Some progress was due while there was no room.
  bool owes_progress_ = false;
  uint64_t batches_ = 0;
  std::deque<waiting_request> waiting_;
  share waiting_bytes_{start_.facts.watches->waiting_bytes};
  bool awaits_barrier_ = false;
  /// The newest revision when the client asked for progress; zero: it is answered.
  version_t wanted_progress_{};
  /// The highest revision of an event or of progress so far.
  version_t shown_{};
};

} // namespace

std::unique_ptr<call> open_watch(rpc_start start) {
  return std::make_unique<watch_stream>(std::move(start));
}

std::unique_ptr<call> refuse_watches(rpc_start start, rpc_error error) {
  return std::make_unique<refused_stream>(std::move(start), std::move(error));
}

} // namespace kvnode::etcd
