#include "caf/raft/export_metrics.hpp"

#include "caf/raft/compat/metric_registry.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/interfaces/actors.hpp"

#include <utility>
#include <vector>

namespace caf::raft {

namespace {

class metrics_exporter {
public:
  using handle = receiver_of<status_report, stopped, wake>;
  static constexpr const char* name = "raft.metrics_exporter";

  metrics_exporter(scheduled_actor* self, status_source group,
                   timespan interval)
    : self_(self),
      group_(std::move(group)),
      interval_(std::min(interval, longest_wait)),
      writer_(self->system()) {
    // This also keeps the actor alive as long as the group.
    group_->attach_functor([to = me_] { post_from_outside(to, stopped{}); });
    on(wake{});
  }

  void on(wake) {
    post(self_, group_, get_status{request_id{1}, me_});
  }

  void on(const status_report& x) {
    writer_.write(metrics_of(std::vector<status>{x.value}));
    wake_at(self_, now(self_) + interval_, wake{});
  }

  /// Nobody reads the status of an ended group, so its gauges must not look as
  /// if it still led.
  void on(stopped) {
    writer_.write({});
    self_->quit();
  }

private:
  scheduled_actor* self_;
  handle me_ = actor_cast<handle>(self_);
  status_source group_;
  timespan interval_;
  detail::metric_writer writer_;
};

} // namespace

actor export_metrics(const status_source& group, timespan interval) {
  if (!detail::has_metric_registry)
    return {};
  return actor_cast<actor>(spawn_at<metrics_exporter>(
    group.home_system(), placement::scheduled, group, interval));
}

} // namespace caf::raft
