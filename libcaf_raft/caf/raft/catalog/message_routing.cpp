#include "caf/raft/catalog/message_routing.hpp"

#include "caf/raft/core/ledger/messages_in_doubt.hpp"
#include "caf/raft/server/snapshot_export.hpp"

#include <fmt/format.h>

namespace caf::raft::in_catalog {

namespace {

/// Returns whether a group has exchanged messages with one that is not among these.
bool has_other_partners(const core::message_summary& x,
                        const std::set<uint64_t>& known) {
  return std::ranges::any_of(
           x.sent,
           [&](auto& y) {
             return y.first.id && !known.contains(core::hash_of(y.first));
           })
         || std::ranges::any_of(x.received, [&](auto& y) {
              return y.second.taken.entry && !known.contains(y.second.address);
            });
}

std::string earlier_doubts(const table& state) {
  std::string result;
  for (auto& x : state.doubts)
    result += "An earlier restore or recovery has reported:\n" + x;
  return result;
}

} // namespace

message_routing::message_routing(catalog_copy& catalog, local_members& members)
  : self(catalog.self),
    catalog_(catalog),
    members_(members) {
  directory_.set_catalog(actor_cast<receiver_of<find_receiver>>(self));
  if (catalog.node.types.has_outbox)
    directory_.has_senders = true;
}

// -- routes -------------------------------------------------------------------

task<result_of<done>> message_routing::note_senders() {
  if (catalog_.state.has_senders)
    co_return done{};
  report_senders command;
  auto noted = co_await catalog_.commit(command);
  if (!noted)
    co_return noted.error();
  auto result = co_await catalog_.catch_up();
  co_return result;
}

task<> message_routing::find(find_receiver request) {
  auto& state = catalog_.state;
  result_of<done> ok = done{};
  // An old copy can confirm a route, but must not change or deny one.
  if (!state.has_senders || !request.route
      || state.at(request.to.name).id != request.route)
    ok = co_await catalog_.catch_up();
  if (ok && state.runs_version_3)
    ok = co_await note_senders();
  receiver_found answer{request.id};
  if (ok)
    answer.receiver = receiver_for(request);
  else
    answer.receiver = failure{ok.error().code, "the catalog does not answer: "
                                                 + ok.error().text};
  post(self, request.reply_to, std::move(answer));
}

result_of<message_receiver>
message_routing::receiver_for(const find_receiver& request) {
  auto& state = catalog_.state;
  auto wait = [](const char* why) { return failure{errc::rejected, why}; };
  if (!state.has_senders)
    return wait("not all nodes are known to run 0.4.0 or later");
  auto& sender = request.sender_name;
  if (!sender.empty() && state.at(sender).id != request.sender)
    return wait("the sender was removed or replaced");
  if (state.awaits_restore(sender) || state.awaits_restore(request.to.name))
    return wait("a restore is not finished; see kvctl catalog");
  if (request.to.id && request.to.id < own_group)
    return directory_.find(request.to.id);
  auto found = state.at(request.to.name);
  if (!found.id && request.was_routed && !request.route && !state.has_restored)
    return wait("the sender was restored, but not the groups of the catalog");
  if (!found.id)
    return message_receiver{};
  auto& node = catalog_.node;
  if (!types_ && node.cfg.groups.check_types)
    types_ = std::make_shared<std::string>(node.types.describe_requests());
  return message_receiver{found.id, members_.handles_of(found).client, types_,
                          node.types.requests.can_decode_command,
                          node.types.versions.of_command};
}

// -- restores -----------------------------------------------------------------

bool message_routing::may_have_senders() const {
  return catalog_.state.has_senders || directory_.has_senders;
}

task<result_of<done>> message_routing::prepare_restore() {
  auto ok = co_await catalog_.catch_up();
  if (ok && directory_.has_senders)
    ok = co_await note_senders();
  // No message has a route before all nodes are updated.
  if (!ok && ok.error().code == errc::update_pending)
    co_return done{};
  co_return ok;
}

task<result_of<done>> message_routing::begin(begin_restore request) {
  for (auto x : request.versions)
    if (!catalog_.node.types.versions.has(x))
      co_return failure{
        errc::invalid_argument,
        fmt::format("this program does not run version {} of the "
                    "state machine, which a group in the file has; "
                    "no group was replaced",
                    x)};
  auto ok = co_await prepare_restore();
  if (!ok || !catalog_.state.has_senders)
    co_return ok;
  auto begun = co_await catalog_.commit(request);
  if (!begun)
    co_return begun.error();
  co_return done{};
}

task<result_of<std::string>> message_routing::end(end_restore request) {
  auto ok = co_await catalog_.catch_up();
  if (!ok)
    co_return ok.error();
  auto& state = catalog_.state;
  std::map<std::string, group_id> wanted;
  std::set<std::string> restored;
  for (auto& [name, x] : state.restoring) {
    if (!request.names.empty() && !request.names.contains(name))
      continue;
    auto id = state.at(name).id;
    if (request.keeps_groups && id && id == x.former)
      co_return fmt::format(
        "Another restore has yet to replace group {:?}, so messages still "
        "wait. If that restore has ended, repeat it with --replace, or run "
        "kvctl catalog resume.\n",
        name);
    if (id && !request.only.empty() && name != request.only)
      continue;
    wanted[name] = id;
    if (id && id != x.former && !x.is_missing)
      restored.insert(name);
  }
  if (request.has_failed && !restored.empty())
    co_return std::string{};
  result_of<std::string> doubts = std::string{};
  if (!restored.empty())
    doubts = co_await record_doubts(restored, request.only.empty());
  else if (request.names.empty() && !request.has_failed)
    doubts = earlier_doubts(state);
  if (!doubts)
    co_return doubts;
  auto result = *doubts;
  request.names.clear();
  for (auto next = wanted.begin(); next != wanted.end();) {
    auto first = next;
    std::ranges::advance(next, max_names_in_step, wanted.end());
    request.checked = {first, next};
    auto ended = co_await catalog_.commit(request);
    if (!ended)
      co_return ended.error();
  }
  for (auto& [name, id] : wanted)
    if (!state.records.contains(name) && !request.gives_up_missing)
      result += fmt::format(
        "Group {:?} is in the backup, but does not exist. "
        "Messages to it wait, and backups are incomplete; see kvctl catalog.\n",
        name);
  co_return result;
}

/// Stores the report in the catalog, since the groups can be compared only while they are paused.
task<result_of<std::string>>
message_routing::record_doubts(std::set<std::string> restored,
                               bool is_whole_backup) {
  auto doubts = co_await find_doubts(restored, is_whole_backup);
  if (!doubts)
    co_return doubts.error();
  std::string result;
  for (auto& x : *doubts) {
    catalog_.node.actors.say.warning(x);
    result += x + "\n";
  }
  if (result.empty())
    co_return result;
  // Only the catalog's leader knows how large a command may be.
  for (size_t limit = 128 << 10;; limit /= 2) {
    report_doubts report{result.substr(0, result.rfind('\n', limit) + 1)};
    if (report.text != result)
      report.text
        += fmt::format("The rest was only written to the log of node {}.\n",
                       catalog_.me().value);
    auto recorded = co_await catalog_.commit(report);
    if (recorded)
      co_return result;
    if (recorded.error().code != errc::too_large || limit == 0)
      co_return recorded.error();
  }
}

task<result_of<std::vector<std::string>>>
message_routing::find_doubts(std::set<std::string> restored,
                             bool is_whole_backup) {
  auto& state = catalog_.state;
  bytes successors;
  for (auto& name : restored) {
    named_sender x{core::hash_of(name), state.at(name).id};
    std::ranges::copy(std::as_bytes(std::span{&x, 1}),
                      std::back_inserter(successors));
  }
  op::summarize with_all{restored.size()};
  std::map<core::group_address, task<result_of<outcome>>> asked;
  for (auto& [name, x] : state.records) {
    group_actor member = members_.handles_of(x).client;
    // No replaced group has a route to a restored one.
    asked.emplace(name,
                  restored.contains(name)
                    ? commit_operation(self, member, op::summarize{})
                    : commit_operation(self, member, with_all, successors));
  }
  for (auto& x : directory_.all())
    asked.emplace(x.id, commit_operation(self, x.member, with_all, successors));
  std::map<core::group_address, core::summarized_group> groups;
  std::vector<std::string> result;
  std::set<uint64_t> known;
  for (auto& x : asked) {
    known.insert(core::hash_of(x.first));
    auto answer = co_await x.second;
    if (auto found = answer ? core::decode_summary(answer->answer)
                            : std::nullopt)
      groups[x.first] = {std::move(*found), restored.contains(x.first.name)};
    else
      result.push_back(fmt::format(
        "Group {} has not answered, so its messages are not checked.",
        to_string(x.first)));
  }
  for (auto& [name, x] : state.restoring)
    known.insert(core::hash_of(name));
  auto is_partial = !is_whole_backup || restored.size() < groups.size();
  for (auto& [address, x] : groups)
    if (is_partial && x.is_restored && has_other_partners(x.messages, known))
      result.push_back(fmt::format(
        "Group {} has exchanged messages with groups that were removed, or "
        "that this node does not run. These messages are not checked.",
        to_string(address)));
  if (state.has_removed && is_partial)
    result.emplace_back(
      "The messages of removed groups are not checked. If you have used a name "
      "again, a line with that name may be about the removed group.");
  std::ranges::move(messages_in_doubt(groups), std::back_inserter(result));
  co_return result;
}

} // namespace caf::raft::in_catalog
