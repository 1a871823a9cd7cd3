// The route that compares the states of the members (docs/operate/comparing.md).

#include "kvnode/api/http/comparison_view.hpp"
#include "kvnode/api/http/store_plan.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/http/guards.hpp>

#include <chrono>
#include <memory>

namespace kvnode {

namespace {

/// Waits for the verdict of its own comparison, or of a later one that has replaced it.
class comparison_call final : public call {
public:
  comparison_call(call_channel& channel, admitted_request request,
                  const comparison_table& table)
    : channel_(channel),
      request_(std::move(request)),
      table_(table) {
    // nop
  }

  void on_message(std::string_view) override {
    loads_ = table_.progress().loads;
    ask_store(channel_, request_, [this](const store_reply& x) {
      if (has_failed(x))
        return channel_.answer(store_failure(x, request_.kind));
      entry_ = x.entry;
      on_alarm();
    });
  }

  void on_alarm() override {
    channel_.ask(ask_status{}, [this](const raft::status* x) {
      auto verdict = table_.news().verdict;
      if (x != nullptr && verdict.entry >= entry_)
        channel_.answer(json_answer(dump(comparison_view(verdict, *x))));
      else if (x == nullptr || ++looks_ * pause > most_time)
        channel_.answer(
          error_answer(504, "timeout", "the comparison has no verdict yet"));
      // The snapshot may have skipped the verdict.
      else if (table_.progress().loads != loads_)
        on_message({});
      else
        channel_.set_alarm(pause);
    });
  }

  void on_stop() override {
    channel_.answer(
      error_answer(504, "outcome_unknown",
                   "this member is shutting down; the comparison may go on"));
  }

private:
  static constexpr std::chrono::milliseconds pause{25};
  static constexpr std::chrono::minutes most_time{10};

  call_channel& channel_;
  admitted_request request_;
  const comparison_table& table_;
  raft::index_t entry_{};
  uint64_t loads_ = 0;
  int64_t looks_ = 0;
};

/// Begins a comparison, and answers with its verdict.
plan compare_members(const kv_request& x) {
  auto* table = x.facts.comparisons.get();
  if (table == nullptr)
    return store_refusal(store_error::not_switched);
  store_step step{x.facts, x.token, compare_states{}, {}};
  if (step.refusal)
    return *step.refusal;
  plan result;
  result.open = [table, request = step.request](call_channel& channel) {
    return std::make_unique<comparison_call>(channel, request, *table);
  };
  result.may_write = true;
  result.audit = audit_action("compare the states");
  refuse_if_conditional(result, x.request);
  return result;
}

} // namespace

kv_routes comparison_routes() {
  using namespace routing;
  static constexpr kv_route rows[] = {
    {"/compare", posting, admins, compare_members, false},
  };
  return rows;
}

} // namespace kvnode
