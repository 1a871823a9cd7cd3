#include "kvnode/api/http/reporters.hpp"

#include "kvnode/api/http/comparison_view.hpp"

#include <chrono>
#include <iterator>
#include <vector>

namespace kvnode {

namespace {

using findings = std::vector<raft::finding>;
using metrics = std::vector<raft::metric>;
using members = std::vector<raft::status>;

template <class T>
void append_all(std::vector<T>& to, std::vector<T> more) {
  std::ranges::move(more, std::back_inserter(to));
}

json backup_view(const backup_report& from) {
  if (from.schedule.directory.empty())
    return nullptr;
  json result{{"every_ms", from.schedule.every.count()},
              {"newest", nullptr},
              {"problem", text_or_null(on_one_line(from.problem))}};
  if (auto& x = from.newest)
    result["newest"]
      = {{"file", on_one_line(x->path)},
         {"age_ms", (from.now - x->time) / std::chrono::milliseconds(1)},
         {"revision", x->revision},
         {"bytes", x->bytes}};
  return result;
}

void set_revisions(json& to, const change_source* from) {
  auto known = from != nullptr ? from->present() : change_source::bounds{};
  to["revision"] = known.has_history ? json(known.newest.value) : json{};
  to["compacted"] = known.has_history ? json(known.compacted.value) : json{};
  to["keys"] = known.keys;
}

metrics history_metrics(const server_facts& facts) {
  auto known = facts.changes ? facts.changes->present()
                             : change_source::bounds{};
  auto& watches = *facts.watches;
  return {
    single_metric("kvnode_store_revision", "The newest revision.",
                  known.newest.value),
    single_metric("kvnode_store_compacted_revision",
                  "The history before this revision is compacted.",
                  known.compacted.value),
    single_metric("kvnode_watches", "Open watches, also those of locks.",
                  watches.open.load()),
    single_metric("kvnode_watches_behind",
                  "Watches with events that are not sent yet.",
                  watches.behind.load()),
    single_metric("kvnode_watch_lag_revisions",
                  "The revisions by which these are behind, added up.",
                  watches.lag.load()),
    single_metric("kvnode_watches_canceled_total",
                  "Watches that were ended since their revision was compacted.",
                  watches.canceled.load(), raft::metric_kind::counter)};
}

void name_recovery(const raft::status&, findings& all) {
  for (auto& x : all)
    if (x.code == "no_majority")
      x.advice += " If they are lost for good, stop the others: kvnode recover "
                  "makes a new cluster of their data.";
    else if (x.code == "no_cluster" || x.code == "vote_missing")
      x.advice
        += " If most voters have lost their data, stop all: kvnode recover "
           "takes what is left, also from the folders damaged-N.";
}

} // namespace

reporter store_reporter(const std::shared_ptr<const server_facts>& facts) {
  return {
    .status = [facts](const raft::status&,
                      json& to) { set_revisions(to, facts->changes.get()); },
    .findings = name_recovery,
    .metrics
    = [facts](const members&,
              metrics& to) { append_all(to, history_metrics(*facts)); },
    .health = [facts](const raft::status&,
                      auto& verdict) { facts->check_health(verdict); },
  };
}

reporter comparison_reporter(const std::function<comparison_news()>& news) {
  reporter result;
  result.status = [news](const raft::status& member, json& to) {
    to["comparison"] = comparison_view(news().verdict, member);
  };
  result.findings = [news](const raft::status&, findings& to) {
    append_all(to, comparison_findings(news()));
  };
  result.metrics = [news](const members& all, metrics& to) {
    append_all(to, comparison_metrics(news(), all.front()));
  };
  return result;
}

reporter capacity_reporter(const std::function<capacity_report()>& report) {
  reporter result;
  result.status = [report](const raft::status&, json& to) {
    auto x = report();
    to["capacity"] = {{"data_bytes", x.store.data_bytes},
                      {"history_bytes", x.store.history_bytes},
                      {"limit", x.limit()},
                      {"key_memory", x.store.memory_bytes},
                      {"key_memory_limit", x.key_memory_limit()},
                      {"value_files", x.disk.values},
                      {"full", x.is_full()},
                      {"max_data", x.own.max_data},
                      {"disk_limit", x.own.by_disk},
                      {"disk_free", x.disk.free},
                      {"memory", x.used_memory},
                      {"memory_limit", x.usable_memory}};
  };
  result.findings = [report](const raft::status&, findings& to) {
    append_all(to, findings_of(report()));
  };
  result.metrics = [report](const members&, metrics& to) {
    add_metrics(to, report());
  };
  return result;
}

reporter backup_reporter(const std::function<backup_report()>& report) {
  reporter result;
  result.status = [report](const raft::status&, json& to) {
    to["backup"] = backup_view(report());
  };
  result.findings = [report](const raft::status&, findings& to) {
    if (auto found = backup_finding(report()))
      to.push_back(std::move(*found));
  };
  result.metrics = [report](const members&, metrics& to) {
    append_all(to, backup_metrics(report()));
  };
  return result;
}

} // namespace kvnode
