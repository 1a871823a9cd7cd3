#include "page.hpp"

#include <csignal>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <utility>

using namespace caf::raft::testing;

run_page::run_page(std::string path, timeline::axis_t axis,
                   page_heading heading)
  : path_(std::move(path)),
    heading_(std::move(heading)),
    builder_(axis) {
  if (path_.empty())
    return;
  // Fail before the run, not after it.
  if (!std::ofstream{path_})
    throw std::runtime_error("cannot write " + path_);
  current = this;
  std::signal(SIGABRT, on_abort);
}

run_page::~run_page() {
  finish();
}

bool run_page::finish() {
  if (std::exchange(current, nullptr) == nullptr)
    return true;
  std::signal(SIGABRT, SIG_DFL);
  return write();
}

event_handler run_page::handler(event_handler next) {
  if (path_.empty())
    return next;
  return [this, next = std::move(next)](const run_event& x) {
    last_ = x.when;
    builder_.add(x);
    if (next)
      next(x);
  };
}

/// Writes the page before the process ends. The only thread has called abort,
/// so nobody else changes the data.
void run_page::on_abort(int) {
  if (current == nullptr)
    return;
  current->builder_.add(
    {current->last_, run_failed{"a failed assertion ended the process"}});
  current->write();
}

bool run_page::write() const {
  std::ofstream out{path_, std::ios::binary};
  write_page(out, builder_.finish(), heading_);
  out.flush();
  if (!out)
    std::cerr << "cannot write " << path_ << '\n';
  return out.good();
}
