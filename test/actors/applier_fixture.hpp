#pragma once

#include "net_node.hpp"

#include "caf/raft/detail/whole_state.hpp"
#include "caf/raft/server/applier_actor.hpp"
#include "caf/raft/timer_table.hpp"

#include <doctest/doctest.h>

#include <set>
#include <stdexcept>

namespace net {

/// Counts the applied commands, and answers each with `answer_size` bytes. Throws
/// if one is not empty.
class counting_machine : public state_machine {
public:
  explicit counting_machine(size_t& count, size_t answer_size = 0,
                            in_machine::timer_table* timers = nullptr)
    : count_(count),
      answer_size_(answer_size),
      timers_(timers) {
    // nop
  }

  bytes apply(index_t, bytes_view command) override {
    if (!command.empty())
      throw std::runtime_error{"a bug"};
    ++count_;
    return bytes(answer_size_);
  }

  bytes query(bytes_view) override {
    return {};
  }

  std::unique_ptr<state_loader> loader() override {
    return std::make_unique<whole_loader>([](bytes_view) {});
  }

  in_machine::timer_table* table_of_timers() override {
    return timers_;
  }

private:
  size_t& count_;
  size_t answer_size_;
  in_machine::timer_table* timers_;
};

/// Notes the times of its commands.
class timed_machine : public counting_machine {
public:
  timed_machine(size_t& count, std::vector<int64_t>& times)
    : counting_machine(count),
      times_(times) {
    // nop
  }

  bytes apply_entry(const entry_info& entry, bytes_view command) override {
    times_.push_back(entry.time.time_since_epoch().count());
    return apply(entry.index, command);
  }

  std::unique_ptr<state_view> view() override {
    return std::make_unique<whole_view>(bytes(5));
  }

  std::unique_ptr<state_loader> loader() override {
    return std::make_unique<whole_loader>([](bytes_view) {});
  }

private:
  std::vector<int64_t>& times_;
};

/// Keeps its state on disk itself, up to some entry.
class durable_machine : public counting_machine {
public:
  durable_machine(size_t& count, index_t has)
    : counting_machine(count),
      has_(has) {
    // nop
  }

  index_t applied_index() const override {
    return has_;
  }

  std::unique_ptr<state_view> view() override {
    return std::make_unique<whole_view>(bytes(5));
  }

  in_machine::versions runnable_versions() const override {
    return {.oldest = 1, .newest = 2};
  }

  /// Counts like a command.
  void upgrade_state(const entry_info& entry) override {
    apply(entry.index, {});
  }

private:
  index_t has_;
};

/// An applier actor. The test stands in for the server, the log and the
/// snapshotter.
struct applier_fixture : virtual_process {
  size_t applied = 0;
  in_machine::timer_table timers;
  /// How many entries were sent to the applier.
  size_t released = 0;
  collector<entries_applied, queries_answered, snapshot_taken, snapshot_loaded,
            version_changed>
    server{sys.system()};
  collector<read_log> reader{sys.system()};
  collector<begin_snapshot, write_chunk, read_chunk> snapshotter{sys.system()};
  applier_actor applier;
  std::vector<failure> failures;

  /// @param begins Whether it gets `start_applying`.
  /// @param has The last entry that the state machine has on disk; 0 if it
  /// keeps nothing there.
  /// @param answer_size The size of each answer of the state machine.
  /// @param times Gets the times of the commands, if it is not null.
  explicit applier_fixture(bool begins = true, index_t has = {},
                           size_t answer_size = 0,
                           std::vector<int64_t>* times = nullptr,
                           std::set<entry_id> skipped = {}) {
    server_setup setup;
    setup.group = group_id{1};
    setup.me = member_of(1);
    setup.make_machine = [this, has, answer_size,
                          times]() -> std::unique_ptr<state_machine> {
      if (times != nullptr)
        return std::make_unique<timed_machine>(applied, *times);
      if (has)
        return std::make_unique<durable_machine>(applied, has);
      return std::make_unique<counting_machine>(applied, answer_size, &timers);
    };
    setup.skipped = std::move(skipped);
    setup.fatal = [this](const failure& x) { failures.push_back(x); };
    setup.reader = reader.as<log_reader_actor>();
    setup.snapshotter = snapshotter.as<snapshotter_actor>();
    applier = spawn_at<applier_state>(sys.system(), placement::scheduled,
                                      std::make_shared<server_setup>(setup),
                                      server.as<server_actor>());
    run();
    if (begins)
      tell(applier, start_applying{});
  }

  bool refuses_local_query() {
    tell(applier, run_queries{{{request_id{1}, {}, true}}});
    auto answers = server.take<queries_answered>();
    REQUIRE(answers.size() == 1);
    return answers[0].answers.at(0).too_early;
  }
};

} // namespace net
