#pragma once

#include "caf/raft/testing/timeline_page.hpp"

#include <string>

/// Collects the events of a run and writes them as an HTML page, even if a
/// failed assertion ends the process. Only one can exist at a time.
class run_page {
public:
  /// @param path The file to write. If it is empty, nothing is collected.
  run_page(std::string path, caf::raft::testing::timeline::axis_t axis,
           caf::raft::testing::page_heading heading);

  run_page(const run_page&) = delete;

  run_page& operator=(const run_page&) = delete;

  /// Writes the page, unless `finish` has.
  ~run_page();

  /// Writes the page. Returns false, and says so, if that fails.
  bool finish();

  /// Returns a handler that collects events and forwards them to `next`.
  caf::raft::testing::event_handler
  handler(caf::raft::testing::event_handler next = {});

private:
  static void on_abort(int);

  bool write() const;

  static inline run_page* current = nullptr;

  std::string path_;
  caf::raft::testing::page_heading heading_;
  caf::raft::testing::timeline_builder builder_;
  caf::raft::timespan last_{};
};
