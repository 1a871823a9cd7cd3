#include "caf/raft/core/messages.hpp"

#include <algorithm>
#include <array>

namespace caf::raft::core {

namespace {

/// In the order of `message`.
constexpr std::array message_names{
  "request_vote",           "vote_result",      "append_entries",
  "append_result",          "heartbeat",        "heartbeat_result",
  "commit_notice",          "timeout_now",      "propose",
  "propose_result",         "read_index",       "read_index_result",
  "request_transfer",       "transfer_result",  "shutdown_notice",
  "shutdown_notice_result", "install_snapshot", "install_result",
  "request_change",         "change_result",    "removal_notice",
};

static_assert(message_names.size() == std::variant_size_v<message>);

} // namespace

bool settles_requests(const message& msg) {
  return is_one_of<propose_result, read_index_result, transfer_result,
                   change_result, shutdown_notice, shutdown_notice_result>(msg);
}

const member_identity& sender_of(const message& msg) {
  return std::visit([](auto& x) -> const member_identity& { return x.from; },
                    msg);
}

term_t term_of(const message& msg) {
  return std::visit([](auto& x) { return x.term; }, msg);
}

const char* name_of(const message& msg) {
  return message_names[msg.index()];
}

lane lane_of(const message& msg) {
  if (is_one_of<request_vote, vote_result, heartbeat, heartbeat_result>(msg))
    return lane::urgent;
  if (is_one_of<append_entries, raft::propose, shutdown_notice_result,
                removal_notice>(msg))
    return lane::entries;
  return is_one_of<install_snapshot>(msg) ? lane::chunks : lane::small;
}

time_point expiry_of(const message& msg, time_point now) {
  auto* commands = std::get_if<raft::propose>(&msg);
  if (commands == nullptr)
    return time_point::max();
  timespan longest{};
  for (auto& x : commands->proposals)
    longest = std::max(longest, x.time_left);
  return now + longest;
}

bool is_name_of_message(std::string_view name) {
  return std::find(message_names.begin(), message_names.end(), name)
         != message_names.end();
}

} // namespace caf::raft::core
