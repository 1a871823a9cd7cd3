#include "caf/raft/log.hpp"

#include "caf/raft/assert.hpp"

namespace caf::raft {

logger::logger(const log_sink& sink, std::string prefix)
  : logger(log_line_sink{}, std::move(prefix)) {
  if (sink)
    *sink_ = [sink](const log_line& x) { sink(x.level, x.text); };
}

logger::logger(log_line_sink sink, std::string prefix)
  : sink_(std::make_shared<log_line_sink>(std::move(sink))),
    prefix_(std::move(prefix)) {
  // nop
}

logger logger::of_group(group_id group) const {
  auto result = *this;
  result.group_ = group;
  return result;
}

void logger::say(log_level level, std::string_view text) const {
  if (!sink_ || !*sink_)
    return;
  auto line = prefix_ + std::string{text};
  try {
    (*sink_)({level, group_, line});
  } catch (...) {
    // As `fmt::print` does with a full disk. A lost line must not end a member.
    if (level <= log_level::warning)
      detail::write_last_words("caf_raft: " + line);
  }
}

} // namespace caf::raft
