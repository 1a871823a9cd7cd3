#pragma once

// Only compat_sim.cpp includes this file, and only with CAF's main branch. There, an
// actor system cannot be given a clock and a scheduler: it is replaced as a whole.

#include "caf/raft/assert.hpp"

#include <caf/actor_registry.hpp>
#include <caf/actor_system.hpp>
#include <caf/console_printer.hpp>
#include <caf/detail/actor_system_impl.hpp>
#include <caf/local_actor.hpp>
#include <caf/logger.hpp>
#include <caf/telemetry/actor_metrics.hpp>
#include <caf/telemetry/metric_registry.hpp>

#include <array>
#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <utility>

namespace caf::raft::testing::caf_1 {

/// An actor system for one thread, without modules, log or detached actors.
template <class Clock, class Scheduler>
class threadless_system final : public caf::detail::actor_system_impl {
public:
  explicit threadless_system(actor_system_config& cfg) : cfg_(cfg) {
    // nop
  }

  Clock virtual_time;
  Scheduler jobs;

  // -- actors -----------------------------------------------------------------

  void launch(local_actor* actor, caf::scheduler* context,
              spawn_options options) override {
    CAF_RAFT_ASSERT(!has_detach_flag(options));
    if (!has_hide_flag(options)) {
      actor->setf(abstract_actor::is_registered_flag);
      ++running_;
    }
    actor->launch(nullptr, context);
  }

  actor_id next_actor_id() override {
    return ++last_id_;
  }

  actor_id latest_actor_id() const override {
    return last_id_;
  }

  size_t inc_running_actors_count(actor_id) override {
    return ++running_;
  }

  size_t dec_running_actors_count(actor_id) override {
    return --running_;
  }

  size_t running_actors_count() const override {
    return running_;
  }

  void await_running_actors_count_equal(size_t count, timespan) override {
    CAF_RAFT_ASSERT(running_ == count);
  }

  void stop() override {
    jobs.stop();
  }

  // -- parts ------------------------------------------------------------------

  actor_clock& clock() noexcept override {
    return virtual_time;
  }

  caf::scheduler& scheduler() override {
    return jobs;
  }

  actor_system_config& config() override {
    return cfg_;
  }

  const actor_system_config& config() const override {
    return cfg_;
  }

  telemetry::metric_registry& metrics() noexcept override {
    return metrics_;
  }

  const telemetry::metric_registry& metrics() const noexcept override {
    return metrics_;
  }

  const node_id& node() const override {
    return node_;
  }

  void set_node(node_id id) override {
    node_ = std::move(id);
  }

  caf::logger& logger() override {
    // The thread goes on using it after this system has ended.
    static auto* result = new no_logger;
    return *result;
  }

  actor_registry& registry() override {
    return registry_;
  }

  std::span<std::unique_ptr<actor_system_module>> modules() override {
    return modules_;
  }

  caf::detail::global_meta_objects_guard_type
  meta_objects_guard() const noexcept override {
    return caf::detail::global_meta_objects_guard();
  }

  void do_print(term, const char* text, size_t size) override {
    std::fwrite(text, 1, size, stdout);
  }

  bool is_deterministic() const noexcept override {
    return true;
  }

  // -- what a simulation does without -------------------------------------------

  // clang-format off
  void start(actor_system&) override {}
  void thread_started(thread_owner) override {}
  void thread_terminates() override {}
  size_t detached_actors() const noexcept override { return 0; }
  caf::detail::private_thread* acquire_private_thread() override { return nullptr; }
  void release_private_thread(caf::detail::private_thread*) override {}
  caf::detail::mailbox_factory* mailbox_factory() override { return nullptr; }
  bool await_actors_before_shutdown() const override { return false; }
  void await_actors_before_shutdown(bool) override {}
  void redirect_text_output(std::unique_ptr<console_printer>) override {}
  telemetry::actor_metrics make_actor_metrics(std::string_view) override { return {}; }
  void message_rejected(abstract_actor*) override {}
  void max_throughput_reached(abstract_actor*) override {}

private:
  struct no_logger final : caf::logger {
    bool accepts(unsigned, std::string_view) override { return false; }
    void do_log(log::event_ptr&&) override {}
    void ref() const noexcept override {}
    void deref() const noexcept override {}
  };

  struct no_registry final : actor_registry {
    void erase(actor_id) override {}
    void erase(const std::string&) override {}
    name_map named_actors() const override { return {}; }
    strong_actor_ptr get_impl(actor_id) const override { return nullptr; }
    strong_actor_ptr get_impl(const std::string&) const override { return nullptr; }
    void put_impl(actor_id, strong_actor_ptr) override {}
    void put_impl(const std::string&, strong_actor_ptr) override {}
  };
  // clang-format on

  actor_system_config& cfg_;
  telemetry::metric_registry metrics_;
  node_id node_;
  no_registry registry_;
  std::array<std::unique_ptr<actor_system_module>, actor_system_module::num_ids>
    modules_;
  actor_id last_id_ = 0;
  size_t running_ = 0;
};

} // namespace caf::raft::testing::caf_1
