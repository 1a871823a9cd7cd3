#include "kvctl/client/watcher.hpp"

#include "kvctl/http/event_stream.hpp"
#include "kvctl/text/encoding.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>

namespace kvctl {

namespace {

/// A value of 64 MiB and the one before it have 171 MiB in base64.
constexpr size_t max_event_bytes = size_t{512} << 20;

/// The pause before a watch goes on after a break.
constexpr std::chrono::milliseconds resume_pause{100};

request watch_request(const watch_query& query) {
  return {.target = fmt::format("/kv?watch&{}={}&from={}{}{}",
                                query.is_prefix ? "prefix" : "key",
                                percent_encoded(query.key), query.from,
                                query.with_previous ? "&previous" : "",
                                query.keys_only ? "&values=false" : "")};
}

/// Reads the streams of one watch.
class watch_reader {
public:
  watch_reader(watch_query query, const options& opts, const environment& env,
               const watcher& to)
    : query_(std::move(query)),
      opts_(opts),
      env_(env),
      to_(to) {
    // nop
  }

  /// Reads one stream until it breaks or the watch ends.
  call_result read() {
    events_ = {};
    has_heard = false;
    ++streams_without_news;
    auto asked = watch_request(query_);
    asked.listen = [this](std::string_view bytes) { return take(bytes); };
    return call(asked, opts_, env_);
  }

  /// Set when the watch is over.
  std::optional<command_result> end;
  /// The last stream had an event.
  bool has_heard = false;
  /// How many streams have begun since the last change or report of progress.
  size_t streams_without_news = 0;

private:
  bool take(std::string_view bytes) {
    events_.append(bytes);
    while (auto event = events_.next()) {
      has_heard = true;
      if (!handle(*event))
        return false;
    }
    if (events_.waiting() > max_event_bytes)
      end = {outcome::invalid, "the changes of one revision have more than 512 "
                               "MiB. Use --keys-only"};
    return !end && go_on_if(to_.on_time());
  }

  bool handle(const stream_event& x) {
    auto revision = kvnode::parse_number(x.id).value_or(0);
    auto is_new = revision >= query_.from;
    if (x.name == "change" || x.name == "progress") {
      streams_without_news = 0;
      query_.from = std::max(query_.from, revision + 1);
      to_.on_progress(query_.from);
    }
    if (x.name == "change" && is_new)
      return go_on_if(to_.on_change(json::parse(x.data)));
    if (x.name == "compacted")
      end = {outcome::invalid,
             fmt::format("the changes from revision {} on are not kept any "
                         "more. Get the revision with `echo {{}} | kvctl txn`, "
                         "list the keys, and watch --from the next revision",
                         query_.from)};
    return !end;
  }

  bool go_on_if(bool is_wanted) {
    if (!is_wanted)
      end.emplace();
    return is_wanted;
  }

  watch_query query_;
  const options& opts_;
  const environment& env_;
  const watcher& to_;
  event_stream events_;
};

/// @returns The end of the watch if no member has a leader within the timeout.
std::optional<command_result> await_leader(options opts, const environment& env,
                                           const watcher& to) {
  auto until = env.now() + opts.timeout;
  while (to.on_time()) {
    auto asked = ask_revision(opts, env).end;
    if (asked.code != outcome::not_done)
      return std::nullopt;
    env.pause(resume_pause);
    opts.timeout
      = std::chrono::floor<std::chrono::milliseconds>(until - env.now());
    if (opts.timeout <= resume_pause)
      return asked;
  }
  return command_result{};
}

} // namespace

command_result follow(const watch_query& query, options opts,
                      const environment& env, const watcher& to) {
  watch_reader reader{query, opts, env, to};
  auto broken = env.now();
  while (true) {
    auto last = reader.read();
    if (reader.end)
      return *reader.end;
    if (last.end.code != outcome::done && last.end.code != outcome::not_done)
      return last.end;
    // A member that is cut off accepts a watch, too.
    if (reader.has_heard && reader.streams_without_news > 1)
      if (auto end = await_leader(opts, env, to))
        return *end;
    if (reader.has_heard)
      broken = env.now();
    if (env.now() - broken >= opts.timeout)
      return {outcome::not_done, last.end.problem.empty()
                                   ? "the answer has no events. Check "
                                     "--endpoints"
                                   : last.end.problem};
    if (!to.on_time())
      return {};
    move_to_back(opts.endpoints, last.endpoint);
    env.pause(resume_pause);
  }
}

} // namespace kvctl
