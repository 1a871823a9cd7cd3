#pragma once

#include "kvnode/requests/call.hpp"
#include "kvnode/store/kv_store.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kvnode::testing {

/// A store that applies each command as the next entry.
struct direct_store {
  /// As `kept_for_watches`.
  static constexpr uint64_t kept_bytes = 1000;

  direct_store() {
    store.upgrade_state({.index = ++last, .term = term, .version = 2});
    store.enter_version(2);
  }

  raft::bytes run(raft::request_kind kind, const raft::bytes& payload) {
    if (kind != raft::request_kind::command)
      return payload.empty() ? raft::bytes{} : store.query(payload);
    return store.apply_entry({.index = ++last, .term = term, .version = 2},
                             payload);
  }

  std::shared_ptr<kv_content> content
    = std::make_shared<kv_content>(kept_bytes);
  kv_store store{content};
  raft::index_t last{};
  raft::term_t term{1};
};

/// Records what a call sends, and answers its requests at `settle`.
class fake_channel final : public call_channel {
public:
  explicit fake_channel(direct_store& to, watch_hub* watches = nullptr)
    : to_(to),
      watches_(watches) {
    // nop
  }

  /// Answers all requests, also those that the answers cause.
  void settle() {
    for (; !asked_.empty(); asked_.pop_front())
      asked_.front()();
  }

  void answer(const http_answer& whole) override {
    status = whole.status;
    sent.emplace_back(whole.body());
    end = grpc_code::ok;
  }

  void begin_stream(std::string_view) override {
    status = 200;
  }

  void send(std::string_view first, std::string_view rest) override {
    if (!end)
      sent.emplace_back(first).append(rest);
  }

  bool has_room() const override {
    return !is_full;
  }

  void finish(grpc_code code, std::string_view text) override {
    if (end)
      return;
    end = code;
    end_text = text;
  }

  void ask(raft::request_kind kind, raft::bytes payload,
           const raft::read_as::mode&,
           std::function<void(const raft::outcome&)> then) override {
    asked_.emplace_back([=, this] {
      raft::outcome result;
      result.code = failure;
      auto is_local = kind == raft::request_kind::local_query;
      if (is_local && own_copy != nullptr)
        result = {.id = {}, .answer = own_copy->run(kind, payload)};
      else if (failure == raft::errc::none)
        result.answer = to_.run(kind, payload);
      result.entry = {to_.term, to_.last};
      if (!end && then)
        then(result);
    });
  }

  void
  ask_status(std::function<void(const raft::status_report&)> then) override {
    asked_.emplace_back([=, this] { then(report); });
  }

  void ask_to_lead(raft::server_id,
                   std::function<void(const raft::outcome&)> then) override {
    ask(raft::request_kind::barrier, {}, {}, std::move(then));
  }

  void set_alarm(raft::timespan after) override {
    alarm = after;
  }

  watch_hub& watches() override {
    return *watches_;
  }

  // Set by tests.
  bool is_full = false;
  raft::errc failure = raft::errc::none;
  /// If set, it answers local queries, whatever `failure` is.
  direct_store* own_copy = nullptr;
  raft::status_report report{};

  // Set by the call.
  unsigned status = 0;
  std::vector<std::string> sent;
  std::optional<grpc_code> end;
  std::string end_text;
  std::optional<raft::timespan> alarm;

private:
  direct_store& to_;
  watch_hub* watches_;
  std::deque<std::function<void()>> asked_;
};

} // namespace kvnode::testing
