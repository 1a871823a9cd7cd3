// The route that compares the states of the members (docs/operate/comparing.md).

#include "kvnode/api/http/comparison_view.hpp"
#include "kvnode/api/http/store_plan.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/http/failures.hpp>

#include <chrono>
#include <memory>

namespace kvnode {

namespace {

/// Waits for the verdict of its own comparison, or of a later one that has replaced it.
class comparison_call final : public call {
public:
  comparison_call(call_channel& channel, const comparison_table& table)
    : channel_(channel),
      table_(table) {
    // nop
  }

  void on_message(std::string_view) override {
    channel_.ask(raft::request_kind::command, encode_request(compare_states{}),
                 {}, [this](const raft::outcome& x) {
                   if (x.code != raft::errc::none)
                     return channel_.answer(
                       failure_answer(x.code, request_effect::changes, x.text));
                   entry_ = x.entry.index;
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
          error_answer(503, "timeout", "the comparison has no verdict yet"));
      else
        channel_.set_alarm(pause);
    });
  }

  void on_stop() override {
    channel_.answer(
      error_answer(503, "stopping", "this member is shutting down"));
  }

private:
  static constexpr std::chrono::milliseconds pause{25};
  static constexpr std::chrono::minutes most_time{10};

  call_channel& channel_;
  const comparison_table& table_;
  raft::index_t entry_{};
  int64_t looks_ = 0;
};

/// Begins a comparison, and answers with its verdict.
plan compare_members(const kv_request& x) {
  auto* table = x.facts.comparisons.get();
  if (table == nullptr || !x.facts.has_history())
    return store_refusal(store_error::not_switched);
  plan result;
  result.open = [table](call_channel& channel) {
    return std::make_unique<comparison_call>(channel, *table);
  };
  result.may_write = true;
  result.audit = audit_action("compare the states");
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
