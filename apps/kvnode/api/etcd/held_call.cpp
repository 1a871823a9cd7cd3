#include "kvnode/api/etcd/held_call.hpp"

#include <caf/raft/http/protocol_session.hpp>

#include <utility>

namespace kvnode::etcd {

namespace {

class refused_call final : public rpc {
public:
  refused_call(rpc_start start, rpc_error error)
    : rpc(std::move(start)),
      error_(std::move(error)) {
    // nop
  }

  void on_end_of_input() override {
    fail(error_);
  }

private:
  void on_request(std::string_view) override {
    fail(error_);
  }

  rpc_error error_;
};

class held_call final : public call {
public:
  held_call(rpc_start start, awaited_state until,
            std::function<std::unique_ptr<call>(rpc_start)> open)
    : start_(std::move(start)),
      until_(until),
      open_(std::move(open)) {
    // nop
  }

  ~held_call() override {
    give_room_back();
  }

  held_call(const held_call&) = delete;
  held_call& operator=(const held_call&) = delete;

  void on_message(std::string_view bytes) override {
    if (real_)
      return real_->on_message(bytes);
    messages_.emplace_back(bytes);
    held_bytes_ += sizeof(std::string) + bytes.size();
    if (held_bytes_ > guaranteed_bytes && is_from_stranger() && !take_room())
      give_up(start_.facts.doubts_users() ? raft::errc::no_leader
                                          : raft::errc::overloaded);
    else if (messages_.size() == 1)
      begin_to_wait();
    else if (held_bytes_ > max_held_bytes)
      give_up(raft::errc::overloaded);
  }

  bool wants_message() const override {
    return !real_ || real_->wants_message();
  }

  void on_end_of_input() override {
    has_all_ = true;
    if (real_)
      real_->on_end_of_input();
    else if (messages_.empty())
      begin_to_wait();
  }

  void on_room() override {
    if (real_)
      real_->on_room();
  }

  void on_alarm() override {
    if (real_)
      return real_->on_alarm();
    auto present = start_.facts.changes->present();
    if (until_ == awaited_state::version_2 ? present.has_history
                                           : present.takes_senders)
      return go_on();
    if (++pauses_ < max_pauses)
      return start_.channel.set_alarm(pause);
    if (!start_.facts.has_leader)
      return give_up(raft::errc::no_leader);
    refuse(error_of(store_error::not_switched));
  }

  void on_stop() override {
    if (real_)
      return real_->on_stop();
    refuse(error_of(raft::errc::removed));
  }

  bool is_from_stranger() const override {
    return real_ ? real_->is_from_stranger()
                 : !start_.token && start_.facts.needs_token();
  }

private:
  static constexpr auto pause = std::chrono::milliseconds(20);
  static constexpr int max_pauses = std::chrono::seconds(3) / pause;
  static constexpr size_t max_held_bytes = 1 << 20;

  /// A session that is unknown so far may have just begun at another member. But anybody can
  /// make one up, so all of them share a limit.
  bool take_room() {
    auto& all = start_.facts.held_for_strangers;
    auto more = held_bytes_ - std::exchange(room_, held_bytes_);
    return (all += more) <= (size_t{8} << 20) + 2 * start_.facts.max_value;
  }

  void give_room_back() {
    start_.facts.held_for_strangers -= std::exchange(room_, 0);
  }

  void begin_to_wait() {
    if (until_ != awaited_state::caught_up)
      return start_.channel.set_alarm(pause);
    start_.channel.ask(raft::request_kind::barrier, {}, {},
                       [this](const raft::outcome& x) {
                         if (x.code != raft::errc::none)
                           return give_up(x.code, x.text);
                         start_.facts.has_passed_barrier = true;
                         go_on();
                       });
  }

  void go_on() {
    give_room_back();
    real_ = open_(start_);
    for (const auto& x : std::exchange(messages_, {}))
      real_->on_message(x);
    if (has_all_)
      real_->on_end_of_input();
  }

  void give_up(raft::errc why, std::string_view reason = {}) {
    refuse(start_.takes_stream
             ? error_for_stream(why, reason, start_.misses_leader())
             : error_of(why, reason));
  }

  void refuse(const rpc_error& x) {
    give_room_back();
    messages_.clear();
    refused_call{start_, x}.fail(x);
  }

  rpc_start start_;
  awaited_state until_;
  std::function<std::unique_ptr<call>(rpc_start)> open_;
  std::unique_ptr<call> real_;
  std::vector<std::string> messages_;
  size_t held_bytes_ = 0;
  /// The part of `server_facts::held_for_strangers`.
  size_t room_ = 0;
  int pauses_ = 0;
  bool has_all_ = false;
};

} // namespace

std::unique_ptr<call> refuse_call(rpc_start start, rpc_error error) {
  return std::make_unique<refused_call>(std::move(start), std::move(error));
}

std::unique_ptr<call>
hold_call(rpc_start start, awaited_state until,
          std::function<std::unique_ptr<call>(rpc_start)> open) {
  return std::make_unique<held_call>(std::move(start), until, std::move(open));
}

} // namespace kvnode::etcd
