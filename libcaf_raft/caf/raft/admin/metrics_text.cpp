#include "caf/raft/admin/metrics_text.hpp"

#include "caf/raft/admin/reporter.hpp"

#include <prometheus/text_serializer.h>

#include <string_view>
#include <vector>

namespace caf::raft::admin {

namespace {

// -- the metrics of the HTTP server -------------------------------------------

metric build_info() {
  return {"_build_info",
          "1; the label names the version of the program.",
          metric_kind::gauge,
          {{{{"version", CAF_RAFT_VERSION}}, 1, 0, {}}}};
}

// Prometheus sees no increase in a series that begins with a burst, so the series of
// failures exist from the start.

metric request_counts(answer_counts from) {
  using enum http_method;
  for (auto method : {get, head, put, post, del})
    for (auto status : {429u, 503u, 504u})
      from.try_emplace({method, status}, 0);
  metric result{"_http_requests_total",
                "Answered requests by method and status.",
                metric_kind::counter,
                {}};
  for (auto& [key, count] : from) {
    auto& sample = result.samples.emplace_back();
    sample.labels = {{"method", std::string{name_of(key.first)}},
                     {"code", std::to_string(key.second)}};
    sample.value = static_cast<double>(count);
  }
  return result;
}

metric grpc_counts(call_counts from) {
  using enum grpc_code;
  for (auto code : {ok, unknown, deadline_exceeded, resource_exhausted,
                    internal, unavailable})
    from.try_emplace(code, 0);
  metric result{"_grpc_calls_total",
                "Ended calls of gRPC by status code.",
                metric_kind::counter,
                {}};
  for (auto& [code, count] : from) {
    auto& sample = result.samples.emplace_back();
    sample.labels = {{"code", std::to_string(static_cast<int>(code))}};
    sample.value = static_cast<double>(count);
  }
  return result;
}

/// Their names lack the prefix.
std::vector<metric> metrics_of_server(const http_numbers& from) {
  auto gauge = [](std::string_view name, std::string_view help, size_t x) {
    return single_metric(name, help, static_cast<double>(x));
  };
  std::vector result{
    build_info(), request_counts(from.answers),
    gauge("_http_connections", "Open connections.", from.connections),
    gauge("_http_max_connections",
          "Connections beyond this number are refused.", from.max_connections),
    gauge("_http_unread_bytes",
          "Memory of the answers that clients have not read.",
          from.unread_bytes)};
  if (from.calls) {
    result.push_back(gauge("_grpc_connections",
                           "Open connections that speak HTTP/2, as gRPC does.",
                           from.http2_connections));
    result.push_back(
      gauge("_grpc_max_connections",
            "Connections for HTTP/2 beyond this number are closed.",
            from.max_http2_connections));
    result.push_back(grpc_counts(*from.calls));
  }
  return result;
}

// -- as prometheus-cpp has them -----------------------------------------------

prometheus::MetricType type_of(metric_kind kind) {
  switch (kind) {
    case metric_kind::counter:
      return prometheus::MetricType::Counter;
    case metric_kind::gauge:
      return prometheus::MetricType::Gauge;
    case metric_kind::histogram:
      return prometheus::MetricType::Histogram;
  }
  return prometheus::MetricType::Untyped;
}

/// Sets all kinds of values: the serializer reads only the one of the family.
prometheus::ClientMetric converted(const metric_sample& from) {
  prometheus::ClientMetric result;
  for (auto& [name, value] : from.labels)
    result.label.push_back({name, value});
  result.counter.value = from.value;
  result.gauge.value = from.value;
  result.histogram.sample_sum = from.value;
  result.histogram.sample_count = from.count;
  for (auto& [bound, count] : from.buckets)
    result.histogram.bucket.push_back({count, bound});
  return result;
}

prometheus::MetricFamily converted(const metric& from) {
  prometheus::MetricFamily result;
  result.name = from.name;
  result.help = from.help;
  result.type = type_of(from.kind);
  for (auto& x : from.samples)
    result.metric.push_back(converted(x));
  return result;
}

} // namespace

std::string metrics_text(const std::vector<metric>& all,
                         const http_numbers& http, std::string_view prefix) {
  std::vector<prometheus::MetricFamily> families;
  families.reserve(all.size());
  for (auto& x : all)
    families.push_back(converted(x));
  for (auto& x : metrics_of_server(http))
    families.emplace_back(converted(x)).name.insert(0, prefix);
  return prometheus::TextSerializer{}.Serialize(families);
}

} // namespace caf::raft::admin
