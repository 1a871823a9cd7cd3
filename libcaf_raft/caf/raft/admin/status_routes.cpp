#include "caf/raft/admin/status_routes.hpp"

#include "caf/raft/admin/explanation.hpp"
#include "caf/raft/admin/group_choice.hpp"
#include "caf/raft/admin/health.hpp"
#include "caf/raft/admin/json.hpp"
#include "caf/raft/admin/json_views.hpp"
#include "caf/raft/admin/metrics_text.hpp"
#include "caf/raft/http/failures.hpp"
#include "caf/raft/http/http_settings.hpp"
#include "caf/raft/http/request_fields.hpp"
#include "caf/raft/running_groups.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace caf::raft::admin {

namespace {

constexpr ask_status soon{.is_urgent = true};
constexpr ask_status soon_with_connections{.connections = true,
                                           .is_urgent = true};

http_answer no_answer_in_time() {
  return failure_answer(errc::outcome_unknown, request_effect::reads);
}

/// @param show Takes the status, which may be null, and the `server_view`.
template <class Show>
plan plan_status_or_timeout(const routed_request& x, ask_status how,
                            const Show& show) {
  // Lets the console of one member show the others. Pages of other origins cannot do
  // that, since they do not know the cluster's id.
  std::string named{find_origin(x.request, x.options.origins) == nullptr
                      ? x.query.find("cluster").value_or("")
                      : ""};
  return plan_read([how, show, named](call_channel& to) {
    to.ask(how, [&to, show, named](const status* own) {
      auto result = show(own, to.server());
      if (own != nullptr && own->cluster
          && named == raft::to_string(own->cluster))
        result.header = "Access-Control-Allow-Origin: *\r\n";
      to.answer(result);
    });
  });
}

/// The same for a function that needs the status.
template <class Show>
plan plan_status(const routed_request& x, ask_status how, const Show& show) {
  return plan_status_or_timeout(
    x, how, [show](const status* own, server_view server) {
      return own != nullptr ? show(*own, server) : no_answer_in_time();
    });
}

/// Without the members that have not answered in time.
using status_map = std::map<group_id, status>;

/// Asks the members of several groups, and waits for all of them.
void ask_each(call_channel& to, const std::vector<running_group>& groups,
              ask_status how, const std::function<void(status_map&)>& then) {
  struct progress {
    size_t left;
    std::function<void(status_map&)> then;
    status_map found{};
  };
  auto all = std::make_shared<progress>(progress{groups.size(), then});
  if (groups.empty())
    then(all->found);
  for (auto& x : groups) {
    auto note = [all, id = x.id](const status* own) {
      if (own != nullptr)
        all->found.emplace(id, *own);
      if (--all->left == 0)
        all->then(all->found);
    };
    to.ask(how, note, x.id);
  }
}

http_numbers numbers_of(server_view server) {
  auto& all = server.statistics;
  http_numbers result{all.answers(), all.totals().connections,
                      server.cfg.max_connections, all.unread_bytes};
  if (server.cfg.open_grpc)
    result.calls = all.calls();
  result.http2_connections = all.http2_connections;
  result.max_http2_connections = std::min(server.cfg.max_http2_connections,
                                          server.cfg.max_connections);
  return result;
}

/// Hundreds of lines for each group take too long for a thread that serves clients.
void write_metrics(call_channel& to, const operations& of, status_map& found,
                   const std::shared_ptr<void>& place) {
  struct scrape {
    std::vector<status> members;
    std::vector<metric> more;
    std::string text;
  };
  auto work = std::make_shared<scrape>();
  for (auto& [id, x] : found)
    work->members.push_back(std::move(x));
  for (auto& x : of.reporters)
    if (x.metrics)
      x.metrics(work->members, work->more);
  if (!of.groups)
    work->more.push_back(health_metric(work->members.front(), of.reporters));
  if (of.server_metrics)
    of.server_metrics(to.server().statistics, work->more);
  auto write = [work, &of, http = numbers_of(to.server())] {
    auto all = of.groups ? metrics_of(work->members)
                         : metrics_of(work->members.front());
    all.insert(all.end(), work->more.begin(), work->more.end());
    work->text = metrics_text(all, http, of.metric_prefix);
  };
  to.ask(ask_work{write}, [&to, work, place](const outcome& x) {
    to.answer(x.code == errc::none ? metrics_answer(work->text)
                                   : no_answer_in_time());
  });
}

json group_view(const running_group& group, const status_map& found,
                const operations& of) {
  json result{{"id", group.id.value}, {"name", text_or_null(group.name)}};
  auto i = found.find(group.id);
  if (i == found.end()) {
    result["problem"] = "this member has not answered in time";
    return result;
  }
  auto& own = i->second;
  result["role"] = raft::to_string(own.role);
  result["term"] = own.term.value;
  result["leader"] = own.leader ? json(own.leader.value) : json(nullptr);
  result["commit_index"] = own.commit_index.value;
  result["applied_index"] = own.applied_index.value;
  auto& voters = result["voters"] = json::array();
  if (own.members.value)
    for (auto id : own.members.value->voters)
      voters.push_back(id.value);
  if (auto& x = own.symptoms; x.outbox.has_sent || x.outbox.is_held) {
    result["backlog"] = x.outbox.messages;
    result["backlog_stalled"] = !x.stalled_receivers.empty()
                                || x.outbox.full_backlogs > 0;
  }
  auto verdict = ailment_of(own, of.reporters);
  result["problem"] = verdict ? json(verdict->text) : json(nullptr);
  return result;
}

} // namespace

plan status_route(const routed_request& x, const operations& of) {
  return plan_status(
    x, soon_with_connections, [&of](const status& own, server_view server) {
      auto view = status_view(own, of.reporters, of.viewer_of(own.group));
      auto counts = server.statistics.totals();
      view["http"] = {{"connections", counts.connections},
                      {"requests", counts.requests}};
      return json_answer(dump(view));
    });
}

plan members_route(const routed_request& x, const operations&) {
  auto only = parse_read_conditions(x.request);
  if (!only)
    return bad_request(only.error().text);
  return plan_status(
    x, soon_with_connections, [only = *only](const status& own, server_view) {
      auto result = json_answer(members_json(own));
      // An uncommitted configuration may be replaced by another one at the same index.
      if (own.members.value && own.members.index <= own.commit_index)
        result.version = own.members.index;
      return only.applied_to(std::move(result));
    });
}

plan ready_route(const routed_request& x, const operations& of) {
  auto is_verbose = x.query.find("verbose").has_value();
  return plan_status_or_timeout(
    x, soon, [&of, is_verbose](const status* own, server_view server) {
      return health_answer(own, {of.reporters, server.statistics.is_stopping,
                                 is_verbose});
    });
}

plan live_route(const routed_request& x, const operations&) {
  return plan_status(x, {},
                     [](const status&, server_view) { return live_answer(); });
}

void add_unread_answers(const status&, std::vector<finding>& to) {
  to.push_back({"answers_unread", log_level::warning,
                "Answers that clients have not read fill their memory, so "
                "large reads wait or are refused.",
                "Look for clients that have stopped reading."});
}

/// Not urgent, like the metrics: both are needed most when the member is busy.
plan explain_route(const routed_request& x, const operations& of) {
  auto wants_text = prefers_text(x.request.accept.value_or(""));
  return plan_status(x, {.connections = true},
                     [&of, wants_text](const status& own, server_view server) {
                       auto all = of.reporters;
                       if (server.statistics.unread_bytes
                           > server.cfg.max_held_bytes)
                         all.push_back({.findings = add_unread_answers});
                       return explanation_answer(own, wants_text, all);
                     });
}

plan log_route(const routed_request& x, const operations& of) {
  auto from = parse_number(x.query, "from", 0);
  auto limit = parse_page_limit(x.query);
  if (!from || !limit)
    return bad_request((from ? limit : from).error().text);
  auto group = of.groups ? chosen_group(x, *of.groups) : std::nullopt;
  auto result
    = plan_read([commands = of.viewer_of(group ? group->id : group_id{}),
                 what = ask_log{index_t{*from}, *limit}](call_channel& to) {
        to.ask(what, [&to, commands](const log_page& page) {
          auto server = to.server();
          if (page.code != errc::none)
            to.answer(
              failure_answer(page.code, request_effect::reads, page.text));
          else if (server.statistics.unread_bytes > server.cfg.max_held_bytes)
            to.answer(refusal_for_unread());
          else
            to.answer(json_answer(log_json(page, commands)));
        });
      });
  result.may_be_large = true;
  return result;
}

plan metrics_route(const routed_request&, const operations& of,
                   scrape_places& places) {
  auto result = plan_read([&of, &places](call_channel& to) {
    auto groups = of.groups ? of.groups->all() : std::vector<running_group>(1);
    std::shared_ptr<void> place;
    if (groups.size() > 1 && !places.try_acquire())
      return to.answer(
        error_answer(429, "overloaded", "too many others ask for the metrics"));
    if (groups.size() > 1)
      place = {&places, [](scrape_places* x) { x->release(); }};
    ask_each(to, groups, {.connections = !of.groups},
             [&to, &of, place, has_any = !groups.empty()](status_map& found) {
               if (has_any && found.empty())
                 to.answer(no_answer_in_time());
               else
                 write_metrics(to, of, found, place);
             });
  });
  result.may_be_large = of.groups != nullptr;
  return result;
}

plan groups_route(const routed_request& x, const operations& of) {
  auto from = parse_number(x.query, "from", 0);
  auto limit = parse_page_limit(x.query);
  if (!from || !limit)
    return bad_request((from ? limit : from).error().text);
  auto page = of.groups->all();
  auto prefix = x.query.find("prefix").value_or("");
  std::erase_if(page, [&](auto& y) { return !y.name.starts_with(prefix); });
  json view{
    {"groups", json::array()}, {"total", page.size()}, {"next", nullptr}};
  std::erase_if(page, [&](auto& y) { return y.id.value < *from; });
  if (page.size() > *limit) {
    view["next"] = page[*limit].id.value;
    page.resize(*limit);
  }
  return plan_read([&of, page, view](call_channel& to) {
    ask_each(to, page, soon,
             [&to, &of, page, view = view](status_map& found) mutable {
               for (auto& y : page)
                 view["groups"].push_back(group_view(y, found, of));
               to.answer(json_answer(dump(view)));
             });
  });
}

} // namespace caf::raft::admin
