#pragma once

#include "kvnode/service/store_service.hpp"
#include "kvnode/store/kv_store.hpp"

#include <caf/raft/http/http_counters.hpp>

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

/// A thread of a server that does nothing by itself.
class fake_thread final : public worker_part::host {
public:
  explicit fake_thread(service_settings x = {})
    : service_(std::move(x), *this) {
    // nop
  }

  server_view server() override {
    return {cfg_, statistics_, &service_};
  }

  watch_hub& watches() {
    return service_.watches();
  }

private:
  void deliver(const raft::outcome&) override {
    // nop
  }

  void repeat(raft::batched_request) override {
    // nop
  }

  bool may_wait(raft::request_id) override {
    return false;
  }

  void wake() override {
    // nop
  }

  http_settings cfg_;
  http_statistics statistics_{1};
  store_service service_;
};

/// Records what a call sends, and answers its requests at `settle`.
class fake_channel final : public call_channel {
public:
  explicit fake_channel(direct_store& to, fake_thread* thread = nullptr)
    : to_(to),
      thread_(thread != nullptr ? *thread : own_thread_) {
    // nop
  }

  /// Answers all requests, also those that the answers cause.
  void settle() {
    while (!asked_.empty())
      answer_next();
  }

  void answer_next() {
    asked_.front()();
    asked_.pop_front();
  }

  void answer(const http_answer& whole) override {
    status = whole.status;
    sent.emplace_back(whole.body());
    end = grpc_code::ok;
  }

  void begin_stream(std::string_view type) override {
    status = 200;
    content_type = type;
  }

  void send(std::string_view first, std::string_view rest) override {
    if (!end)
      sent.emplace_back(first).append(rest);
    is_full = is_full || fills_up;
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

  void request(group_request&& what, reply_handler&& then,
               raft::group_id) override {
    requests.push_back(what);
    asked_.emplace_back([=, this] {
      if (auto* tell = std::get_if<status_handler>(&then))
        return (*tell)(&report.value);
      if (auto* work = std::get_if<ask_work>(&what))
        work->run();
      auto* x = std::get_if<ask_machine>(&what);
      auto result
        = run(x != nullptr ? *x : ask_machine{raft::request_kind::barrier, {}});
      if (auto& tell = std::get<outcome_handler>(then); !end && tell)
        tell(result);
    });
  }

  void set_alarm(raft::timespan after) override {
    alarm = after;
  }

  server_view server() override {
    return thread_.server();
  }

  void send_client_away() override {
    is_sent_away = true;
  }

  void audit(const std::shared_ptr<raft::admin::audit_entry>& x) override {
    audited = x;
  }

  // Set by tests.
  bool is_full = false;
  /// Each message sets `is_full`.
  bool fills_up = false;
  raft::errc failure = raft::errc::none;
  /// If set, it answers local queries, whatever `failure` is.
  direct_store* own_copy = nullptr;
  raft::status_report report{};

  // Set by the call.
  std::vector<group_request> requests;
  unsigned status = 0;
  std::string content_type;
  std::vector<std::string> sent;
  std::optional<grpc_code> end;
  std::string end_text;
  std::optional<raft::timespan> alarm;
  bool is_sent_away = false;
  std::shared_ptr<raft::admin::audit_entry> audited;

private:
  raft::outcome run(const ask_machine& x) {
    raft::outcome result;
    result.code = failure;
    if (x.kind == raft::request_kind::local_query && own_copy != nullptr)
      result = {.id = {}, .answer = own_copy->run(x.kind, x.payload)};
    else if (failure == raft::errc::none)
      result.answer = to_.run(x.kind, x.payload);
    result.entry = {to_.term, to_.last};
    return result;
  }

  direct_store& to_;
  fake_thread own_thread_;
  fake_thread& thread_;
  std::deque<std::function<void()>> asked_;
};

} // namespace kvnode::testing
