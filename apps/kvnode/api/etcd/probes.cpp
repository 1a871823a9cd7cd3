#include "kvnode/api/etcd/probes.hpp"

#include "kvnode/api/etcd/shared_paths.hpp"

#include <caf/raft/admin/health.hpp>
#include <caf/raft/http/http_counters.hpp>

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

namespace kvnode::etcd {

namespace {

// -- the checks ---------------------------------------------------------------

/// Takes the reason why a check has failed; empty if it has passed.
using check_result = std::function<void(std::string_view)>;

constexpr std::string_view no_status = "this member has not answered in time";

/// Reads nothing: a restart would not help a member that loads a large snapshot, or
/// waits for a majority.
void check_life(call_channel& to, const server_facts&,
                const check_result& then) {
  to.ask(ask_status{}, [then](const raft::status* x) {
    then(x != nullptr ? "" : no_status);
  });
}

void check_state(call_channel&, const server_facts& facts,
                 const check_result& then) {
  then(facts.corruption());
}

template <class Mode>
void check_read(call_channel& to, const server_facts& facts,
                const check_result& then) {
  transaction any_key{.success = {read_keys{.keys = {{"\0", 1}}}}};
  ask_store(to, admit(facts, {}, any_key, {.mode = Mode{}, .is_brief = true}),
            [then](const store_reply& x) {
              then(x.code == raft::errc::none ? "" : error_of(x.code).text);
            });
}

void check_vote(call_channel& to, const server_facts&,
                const check_result& then) {
  to.ask(ask_status{}, [then](const raft::status* x) {
    if (x == nullptr)
      return then(no_status);
    if (!x->waiting_for.empty())
      return then("this member has not joined, or not caught up");
    auto learns = x->role == raft::role_name::learner
                  || raft::admin::awaits_its_vote(*x);
    then(learns ? "this member is a learner" : "");
  });
}

struct probe_check {
  std::string_view path;
  void (*run)(call_channel&, const server_facts&, const check_result&);

  std::string_view name() const {
    return path.substr(path.rfind('/') + 1);
  }
};

constexpr probe_check all_checks[] = {
  {"/livez/serializable_read", check_life},
  {"/readyz/data_corruption", check_state},
  {"/readyz/non_learner", check_vote},
  {"/readyz/serializable_read", check_read<raft::read_as::local>},
  {"/readyz/linearizable_read", check_read<raft::read_as::linearizable>},
};

// -- running them -------------------------------------------------------------

struct probe_run {
  std::vector<probe_check> checks{};
  bool is_verbose = false;
  size_t done = 0;
  std::string lines{};
  bool has_failed = false;

  void note(std::string_view name, std::string_view problem) {
    has_failed = has_failed || !problem.empty();
    lines += problem.empty() ? fmt::format("[+]{} ok\n", name)
                             : fmt::format("[-]{} failed: {}\n", name, problem);
  }

  http_answer answer() const {
    if (!has_failed)
      return text_answer(is_verbose ? lines + "ok\n" : "ok\n");
    auto result = text_answer(lines);
    result.status = 503;
    return result;
  }
};

void run_checks(call_channel& to, const server_facts& facts, probe_run run) {
  if (run.done == run.checks.size())
    return to.answer(run.answer());
  auto next = run.checks[run.done++];
  next.run(to, facts,
           [&to, &facts, run, next](std::string_view problem) mutable {
             run.note(next.name(), problem);
             run_checks(to, facts, std::move(run));
           });
}

plan plan_check(const probe_check& one, const routed_request& x,
                const server_facts& facts) {
  probe_run run{{one}, x.query.find("verbose").has_value()};
  return key_or_probe(
    plan_read([&facts, run](call_channel& to) { run_checks(to, facts, run); }),
    x.request, facts);
}

/// The parameter may be repeated.
bool is_excluded(const probe_check& one, std::string_view target) {
  auto all = fmt::format("&{}&", target.substr(target.find('?') + 1));
  return all.find(fmt::format("&exclude={}&", one.name())) != all.npos;
}

plan plan_readiness(const routed_request& x, const server_facts& facts) {
  probe_run run{.is_verbose = x.query.find("verbose").has_value()};
  for (const auto& one : all_checks)
    if (one.path.starts_with("/readyz") && !is_excluded(one, x.request.target))
      run.checks.push_back(one);
  return plan_read([&facts, run](call_channel& to) mutable {
    if (to.server().statistics.is_stopping)
      run.note("shutdown", "this member is shutting down");
    run_checks(to, facts, std::move(run));
  });
}

plan plan_liveness(const server_facts& facts) {
  return plan_read([&facts](call_channel& to) {
    check_life(to, facts, [&to](std::string_view problem) {
      auto result = json_answer(fmt::format(
        R"({{"health":"{}","reason":"{}"}})", problem.empty(), problem));
      result.status = problem.empty() ? 200 : 503;
      to.answer(result);
    });
  });
}

} // namespace

void add_probes(route_options& to,
                const std::shared_ptr<const server_facts>& facts) {
  for (auto& row : to.other_rows) {
    if (row.path == "/health")
      row.handle = [facts, ours = row.handle](const routed_request& x) {
        return x.query.find("serializable") == "true" ? plan_liveness(*facts)
                                                      : ours(x);
      };
    if (row.path == "/readyz")
      row.handle = [facts, ours = row.handle](const routed_request& x) {
        return x.query.find("exclude") ? plan_readiness(x, *facts) : ours(x);
      };
  }
  for (const auto& one : all_checks)
    to.other_rows.push_back({.path = one.path,
                             .allowed = routing::reading,
                             .roles = routing::for_all,
                             .handle =
                               [facts, &one](const routed_request& x) {
                                 return plan_check(one, x, *facts);
                               },
                             .shares_path = true});
}

} // namespace kvnode::etcd
