#include "caf/raft/http/server_timing.hpp"

#include "caf/raft/http/text.hpp"

#include <chrono>

namespace caf::raft::admin {

std::string server_timing::text(time_point now) const {
  std::string result;
  auto add = [&](std::string_view name, timespan x) {
    using milliseconds = std::chrono::duration<double, std::milli>;
    if (x.count() > 0)
      append_format(result, "{}{};dur={:.3f}", result.empty() ? "" : ", ", name,
                    milliseconds(x).count());
  };
  add("parse", taken - arrived);
  add("queue", stages.queue);
  add("forward", stages.forward);
  add("append", stages.append);
  add("quorum", stages.quorum);
  add("apply", stages.apply);
  add("total", now - arrived);
  return result;
}

} // namespace caf::raft::admin
