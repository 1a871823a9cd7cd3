#pragma once

#include "caf/raft/catalog/catalog_actor.hpp"
#include "caf/raft/task.hpp"

namespace caf::raft::in_catalog {

/// Runs all code of the application for a catalog: factories, `on_drop`, and replays. That
/// code may block, so it runs in `host::caller`, and the catalog stays free to report it.
/// The calls run one at a time, in order.
class application_calls {
public:
  application_calls(scheduled_actor* owner, std::shared_ptr<const host> node);

  ~application_calls();

  application_calls(const application_calls&) = delete;
  application_calls& operator=(const application_calls&) = delete;

  /// @param f May outlive the catalog's actor, so it must own all that it uses.
  /// @returns Its result; `machine_failed` with the text of its exception; or another
  ///          failure if the node has stopped.
  template <class T>
  in_actor::task<result_of<T>> run(std::function<result_of<T>(const host&)> f) {
    auto result = std::make_shared<result_of<T>>(failure{});
    auto call = run_any(
      [result, f = std::move(f)](const host& node) { *result = f(node); });
    auto ok = co_await call;
    if (!ok)
      co_return ok.error();
    co_return std::move(*result);
  }

  /// Returns how long the present call has taken so far.
  timespan blocked_for() const;

  scheduled_actor* self;

private:
  in_actor::task<result_of<done>> run_any(std::function<void(const host&)> f);

  std::shared_ptr<const host> node_;
  size_t open_calls_ = 0;
  time_point progress_at_;
};

} // namespace caf::raft::in_catalog
