#include "kvnode/api/http/watch_routes.hpp"

#include "kvnode/api/http/json_fields.hpp"
#include "kvnode/api/http/key_fields.hpp"
#include "kvnode/api/http/store_plan.hpp"

#include <caf/raft/http/failures.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace kvnode {

namespace {

/// Also keeps proxies from closing the connection.
constexpr auto progress_period = std::chrono::seconds(5);

void set_record(json& to, const key_record& from, const watch_topic& topic) {
  set_text(to, "key", from.key);
  if (from.writes == 0) {
    to["version"] = from.modified.value;
    return;
  }
  if (topic.wants_values)
    to["value"] = base64(from.value);
  set_numbers(to, from);
}

void encode_change(std::string& to, const key_change& x,
                   const watch_topic& topic) {
  json view{{"type", x.is_delete() ? "delete" : "put"}};
  set_record(view, x.now, topic);
  if (topic.wants_previous && x.before.writes != 0)
    set_record(view["previous"], x.before, topic);
  to += dump(view);
}

/// The right to a watch, which may be withdrawn while it lasts.
struct watch_permit {
  bool holds() {
    if (token && token->user == 0 && !follow_file())
      return false;
    const auto* own = token ? &*token : nullptr;
    return may_use(rights_of(own), {key, end}, false, facts->changes.get())
           || facts->is_needless(own);
  }

  bool follow_file() {
    auto tokens = file->current();
    if (tokens == accepted_by)
      return true;
    auto found
      = std::find_if(tokens->rbegin(), tokens->rend(),
                     [this](auto& x) { return x.hash == token->hash; });
    if (found == tokens->rend())
      return false;
    token = *found;
    accepted_by = std::move(tokens);
    return true;
  }

  const token_file* file = nullptr;
  const server_facts* facts = nullptr;
  /// None if the client has needed none.
  std::optional<token_entry> token{};
  /// As in `key_range`.
  std::string key{};
  std::string end{};
  std::shared_ptr<const token_list> accepted_by{};
};

struct watch_start {
  /// Zero: after now.
  version_t first;
  /// The client says that it has seen the revision before.
  bool is_resumed = false;
};

class event_stream final : public call, private watch_sink {
public:
  event_stream(call_channel& channel, watch_topic topic, watch_start start,
               watch_permit permit)
    : channel_(channel),
      topic_(std::move(topic)),
      first_(start.first),
      is_resumed_(start.is_resumed),
      permit_(std::move(permit)) {
    channel.announce_events();
  }

  void on_message(std::string_view) override {
    auto is_user = permit_.token && permit_.token->user != 0;
    auto needs_no_leader = first_ && !is_user
                           && watches_of(channel_).present().has_history;
    if (needs_no_leader && is_reached(first_.value - 1))
      return begin();
    // "Now" is after all writes that any member has answered.
    after_barrier([this, needs_no_leader](const raft::outcome& x) {
      if (x.code == raft::errc::none && has_seen_more())
        return channel_.answer(
          error_answer(410, "compacted",
                       "Last-Event-ID is a revision of another cluster; read "
                       "the keys again"));
      // A browser does not come back after an error. `on_alarm` asks again.
      if (x.code == raft::errc::none || needs_no_leader)
        return begin();
      channel_.answer(failure_answer(x.code, request_effect::reads, x.text));
    });
  }

  void on_room() override {
    if (watch_)
      watch_->resume();
  }

  /// A member that is cut off would seem to have no news, so it ends the stream.
  void on_alarm() override {
    if (!may_go_on())
      return on_stop();
    if (!std::exchange(is_quiet_, true) || !has_room())
      return channel_.set_alarm(progress_period);
    after_barrier([this](const raft::outcome& x) {
      if (x.code != raft::errc::none)
        return on_stop();
      if (has_seen_more())
        return on_compacted(watches_of(channel_).present().compacted);
      auto revision = std::max(watch_->reached(), first_ - 1).value;
      if (!is_reached(revision))
        revision = watches_of(channel_).present().newest.value;
      channel_.send(fmt::format("{}event: progress\n"
                                "data: {{\"revision\":{}}}\n\n",
                                id_line(std::max(revision, first_.value - 1)),
                                revision));
      channel_.set_alarm(progress_period);
    });
  }

  void on_stop() override {
    if (watch_)
      channel_.finish(grpc_code::unavailable, {});
    else
      channel_.answer(error_answer(503, "stopping", "the member is stopping"));
  }

private:
  bool may_go_on() {
    return permit_.holds() && !permit_.facts->has_diverged();
  }

  void after_barrier(std::function<void(const raft::outcome&)> then) {
    channel_.ask(raft::request_kind::barrier, {}, {}, std::move(then));
  }

  /// Returns whether the client is ahead of this member. If it still is after a barrier, it
  /// has watched another cluster, as before a restore, and would miss all changes here.
  bool has_seen_more() const {
    auto present = watches_of(channel_).present();
    return is_resumed_ && present.has_history && first_ - 1 > present.newest;
  }

  bool is_reached(uint64_t revision) const {
    return revision <= watches_of(channel_).present().newest.value;
  }

  /// Leaves out the id if this member has not reached the revision. A client that resumed with
  /// such an id would seem to come from another cluster.
  std::string id_line(uint64_t revision) const {
    return is_reached(revision) ? fmt::format("id: {}\n", revision) : "";
  }

  void begin() {
    auto& hub = watches_of(channel_);
    auto present = hub.present();
    if (!present.has_history)
      return channel_.answer(store_refusal(store_error::not_switched));
    if (!permit_.holds())
      return channel_.answer(store_refusal(store_error::denied));
    if (!first_)
      first_ = present.newest + 1;
    if (first_ < present.compacted)
      return channel_.answer(error_answer(
        410, "compacted",
        fmt::format("the history begins at revision {}; read the keys again",
                    present.compacted.value)));
    watch_ = hub.add(std::move(topic_), first_, *this, channel_.connection());
    if (!watch_)
      return channel_.answer(
        error_answer(503, "overloaded", "too many watches"));
    channel_.begin_stream("text/event-stream; charset=utf-8");
    // With this id, a client that is cut off before any change misses nothing.
    channel_.send(fmt::format("{}event: ready\ndata: {{\"revision\":{}}}\n\n",
                              id_line(first_.value - 1), present.newest.value));
    channel_.set_alarm(progress_period);
  }

  bool has_room() const override {
    return channel_.has_room();
  }

  void on_events(event_batch events) override {
    if (!may_go_on())
      return on_stop();
    is_quiet_ = false;
    constexpr size_t for_frames = 128;
    std::string text;
    text.reserve(bytes_of(events).size() + events.size() + for_frames);
    for (auto i = events.begin(); i != events.end();) {
      auto revision = i->revision;
      append_format(text,
                    "id: {0}\nevent: change\n"
                    "data: {{\"revision\":{0},\"changes\":[",
                    revision.value);
      for (; i != events.end() && i->revision == revision; ++i)
        text.append(i->bytes) += ',';
      text.back() = ']';
      text += "}\n\n";
    }
    channel_.send(text);
  }

  void on_compacted(version_t oldest) override {
    channel_.send(fmt::format(
      "event: compacted\ndata: {{\"compacted\":{}}}\n\n", oldest.value));
    channel_.finish(grpc_code::out_of_range, {});
  }

  call_channel& channel_;
  watch_topic topic_;
  version_t first_;
  bool is_resumed_;
  watch_permit permit_;
  /// No change was sent since the last alarm.
  bool is_quiet_ = true;
  std::unique_ptr<watch> watch_;
};

raft::failure invalid_watch(std::string text) {
  return {raft::errc::invalid_argument, std::move(text)};
}

raft::result_of<watch_topic> parse_topic(const query_string& from) {
  auto key = from.find("key");
  auto prefix = from.find("prefix");
  auto values = parse_flag(from, "values", true);
  auto previous = parse_flag(from, "previous");
  if (key && prefix)
    return invalid_watch("key and prefix cannot be combined");
  if (key && key->empty())
    return invalid_watch("the key is empty");
  if (!values || !previous)
    return (values ? previous : values).error();
  return watch_topic{
    .key = std::string{key.value_or(prefix.value_or(""))},
    .end = key ? "" : end_of_prefix(prefix.value_or("")),
    .encode = encode_change,
    .wants_previous = *previous,
    .wants_values = *values,
  };
}

/// A browser that connects again repeats the URL, so the header comes first.
raft::result_of<watch_start> parse_start(const kv_request& x) {
  if (x.request.last_event_id.value_or("").empty()) {
    auto from = parse_number(x.query, "from", 0);
    if (!from)
      return from.error();
    return watch_start{version_t{*from}};
  }
  auto last = parse_number(*x.request.last_event_id);
  if (!last || *last == UINT64_MAX)
    return invalid_watch("Last-Event-ID: expected a revision");
  return watch_start{version_t{*last + 1}, true};
}

} // namespace

plan watch_keys(const kv_request& x) {
  auto topic = parse_topic(x.query);
  if (!topic)
    return bad_request(topic.error().text);
  auto start = parse_start(x);
  if (!start)
    return bad_request(start.error().text);
  if (!may_send(rights_of(x.token),
                transaction{.success = {read_keys{{topic->key, topic->end}}}}))
    return refuse_keys(x.prefix());
  if (x.request.method == http_method::head)
    return http_answer{};
  watch_permit permit{x.options.tokens.get(), &x.facts,
                      x.token != nullptr ? std::optional{*x.token}
                                         : std::nullopt,
                      topic->key, topic->end};
  plan result;
  result.open = [topic = *topic, start = *start, permit](call_channel& to) {
    return std::make_unique<event_stream>(to, topic, start, permit);
  };
  result.may_be_large = true;
  return result;
}

} // namespace kvnode
