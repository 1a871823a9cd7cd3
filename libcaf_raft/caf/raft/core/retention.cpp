#include "caf/raft/core/retention.hpp"

#include <algorithm>
#include <limits>

namespace caf::raft::core {

double snapshot_ratio(const settings& cfg) {
  if (cfg.snapshot_ratio != automatic_snapshot_ratio)
    return cfg.snapshot_ratio;
  // With this ratio, the snapshots of a growing state cost 1.5 times its log. A
  // higher one makes the log longer and saves hardly anything.
  constexpr double usual_ratio = 2;
  static const settings usual;
  auto is_usual = cfg.snapshot_entries == usual.snapshot_entries
                  && cfg.snapshot_bytes == usual.snapshot_bytes;
  return is_usual ? usual_ratio : 0;
}

retention::retention(uint64_t draw, const settings& cfg)
  : cfg_(cfg),
    offset_(draw % (cfg.snapshot_entries / 4 + 1)) {
  begun_after(0);
}

void retention::begun() {
  growth_ = {.snapshot_bytes = growth_.snapshot_bytes};
  earlier_ = 0;
  set_limits();
}

void retention::begun_after(uint64_t size) {
  growth_ = {};
  earlier_ = offset_;
  taken(size);
}

void retention::taken(uint64_t size) {
  growth_.snapshot_bytes = size;
  set_limits();
}

void retention::set_limits() {
  long_log_ = std::numeric_limits<uint64_t>::max();
  large_log_ = std::numeric_limits<double>::infinity();
  // The bytes come earlier by the same share as the entries.
  auto share = 1.0;
  if (auto entries = cfg_.snapshot_entries; entries > 0) {
    long_log_ = entries - earlier_;
    share -= static_cast<double>(earlier_) / static_cast<double>(entries);
  }
  auto last = static_cast<double>(growth_.snapshot_bytes);
  ratio_ = snapshot_ratio(cfg_) * share;
  least_bytes_ = ratio_ * last;
  auto most = has_checkpoints_ ? checkpoint_bytes : UINT64_MAX;
  if (auto bytes = static_cast<double>(std::min(cfg_.snapshot_bytes, most));
      bytes > 0)
    large_log_ = std::max({bytes * share, last, least_bytes_});
}

} // namespace caf::raft::core
