#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/metrics.hpp"

#if CAF_MAJOR_VERSION >= 1
#  include <caf/telemetry/metric_registry.hpp>

#  include <fmt/format.h>

#  include <algorithm>
#  include <limits>
#  include <set>
#endif

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caf::raft::detail {

#if CAF_MAJOR_VERSION >= 1

constexpr bool has_metric_registry = true;

/// Writes metrics to the registry of an actor system.
class metric_writer {
public:
  explicit metric_writer(actor_system& sys) : registry_(sys.metrics()) {
    // nop
  }

  void write(const std::vector<metric>& metrics) {
    std::set<telemetry::dbl_gauge*> present;
    for (auto& x : metrics)
      for (auto& sample : x.samples)
        if (x.kind == metric_kind::gauge)
          present.insert(set_gauge(x, sample));
        else if (x.kind == metric_kind::counter)
          set_counter(x.name, x.help, sample.labels, sample.value);
        else
          set_histogram(x, sample);
    // The registry never forgets a metric.
    for (auto* x : gauges_)
      if (present.count(x) == 0)
        x->value(std::numeric_limits<double>::quiet_NaN());
    gauges_.insert(present.begin(), present.end());
  }

private:
  using label_list = std::vector<std::pair<std::string, std::string>>;

  static constexpr std::string_view prefix = "raft";

  /// Returns the name without the prefix, which CAF puts in front of it.
  static std::string_view without_prefix(std::string_view name) {
    return name.substr(prefix.size() + 1);
  }

  static std::vector<telemetry::label_view> view_of(const label_list& labels) {
    std::vector<telemetry::label_view> result;
    for (auto& [name, value] : labels)
      result.emplace_back(name, value);
    return result;
  }

  telemetry::dbl_gauge* set_gauge(const metric& x, const metric_sample& from) {
    auto* result = registry_.gauge_instance<double>(
      prefix, without_prefix(x.name), view_of(from.labels), x.help);
    result->value(from.value);
    return result;
  }

  void set_counter(std::string_view name, std::string_view help,
                   const label_list& labels, double value) {
    // CAF appends this ending to the names of sums.
    constexpr std::string_view ending = "_total";
    auto is_sum = name.ends_with(ending);
    if (is_sum)
      name.remove_suffix(ending.size());
    auto* counter = registry_.counter_instance<double>(
      prefix, without_prefix(name), view_of(labels), help, "1", is_sum);
    counter->inc(std::max(value - counter->value(), 0.0));
  }

  /// CAF's histograms only take single observations. For Prometheus, a
  /// histogram is a set of counters with these names.
  void set_histogram(const metric& x, const metric_sample& from) {
    std::string name{x.name};
    auto count = static_cast<double>(from.count);
    auto labels = from.labels;
    labels.emplace_back("le", "+Inf");
    set_counter(name + "_bucket", x.help, labels, count);
    for (auto& [bound, below] : from.buckets) {
      labels.back().second = fmt::format("{}", bound);
      set_counter(name + "_bucket", x.help, labels, static_cast<double>(below));
    }
    set_counter(name + "_sum", x.help, from.labels, from.value);
    set_counter(name + "_count", x.help, from.labels, count);
  }

  telemetry::metric_registry& registry_;
  /// All gauges that were ever written.
  std::set<telemetry::dbl_gauge*> gauges_;
};

#else

constexpr bool has_metric_registry = false;

struct metric_writer {
  explicit metric_writer(actor_system&) {
    // nop
  }

  void write(const std::vector<metric>&) {
    // nop
  }
};

#endif

} // namespace caf::raft::detail
