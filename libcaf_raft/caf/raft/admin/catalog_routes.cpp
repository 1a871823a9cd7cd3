#include "caf/raft/admin/catalog_routes.hpp"

#include "caf/raft/admin/catalog_views.hpp"
#include "caf/raft/backup.hpp"
#include "caf/raft/entry_ids.hpp"
#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/failures.hpp"
#include "caf/raft/http/request_fields.hpp"

#include <fmt/format.h>

#include <sstream>

namespace caf::raft::admin {

namespace {

http_answer without_catalog() {
  return error_answer(404, "not_found", "this node has no catalog");
}

// -- changes ------------------------------------------------------------------

struct catalog_call {
  const application_request& request;
  const running_groups& groups;
  in_catalog::any_handle catalog;

  std::string text(std::string_view parameter) const {
    return std::string{request.query.find(parameter).value_or("")};
  }

  /// Sends a request whose answer says nothing new.
  template <class Request>
  result_of<json> send(const Request& x) const {
    if (auto ok = ask(catalog, x); !ok)
      return ok.error();
    return json::object();
  }

  result_of<bool> flag(std::string_view parameter) const {
    return parse_flag(request.query, parameter);
  }
};

failure expected_parameter(const char* form) {
  return {errc::invalid_argument, std::string{"expected ?"} + form};
}

result_of<json> add_node(const catalog_call& x) {
  auto address = parse_address(x.text("address"));
  if (!address)
    return address.error();
  auto plan = ask(x.catalog, in_catalog::get_overview{});
  if (!plan)
    return plan.error();
  for (auto& y : plan->nodes)
    if (y.is_retiring && y.address == *address)
      return failure{
        errc::rejected,
        fmt::format("node {0} has this address, and is being retired. To "
                    "put a new machine there, start it with the id {0}, "
                    "and run kvctl catalog retire {0} --cancel",
                    y.id.value)};
  auto is_learner = x.flag("learner");
  if (!is_learner)
    return is_learner.error();
  auto members = ask(x.catalog,
                     change{.members = {{{}, *address, !*is_learner}}});
  if (!members)
    return members.error();
  for (auto& y : members->members)
    if (y.address == *address)
      return json{{"id", y.id.value}};
  return failure{errc::rejected, "the node was removed again"};
}

result_of<json> retire_node(const catalog_call& x) {
  auto id = parse_number(x.text("node"));
  if (!id)
    return expected_parameter("node=ID");
  auto cancels = x.flag("cancel");
  if (!cancels)
    return cancels.error();
  return x.send(in_catalog::retire_node{server_id{*id}, *cancels});
}

result_of<json> move_group(const catalog_call& x) {
  in_catalog::move_group wanted{x.text("name")};
  std::istringstream nodes{x.text("nodes")};
  for (std::string word; std::getline(nodes, word, ',');) {
    auto id = parse_number(word);
    if (!id)
      return expected_parameter("nodes=ID,ID,ID");
    wanted.nodes.emplace_back(*id);
  }
  return x.send(wanted);
}

result_of<json> mend_group(const catalog_call& x) {
  auto skipped = parse_entry_ids(x.text("skip"));
  if (!skipped || skipped->size() > 1)
    return expected_parameter("skip=INDEX@TERM");
  return x.send(in_catalog::mend_group{
    x.text("name"), skipped->empty() ? entry_id{} : *skipped->begin()});
}

result_of<json> drop_versions(const catalog_call& x) {
  auto version = parse_number(x.text("below"));
  if (!version)
    return expected_parameter("below=VERSION");
  auto plan = ask(x.catalog, in_catalog::get_overview{});
  auto result = plan ? x.send(in_catalog::drop_versions{*version})
                     : plan.error();
  if (result && plan->backup_version<*version&& * version> 1)
    (*result)["warning"] = fmt::format(
      "no backup is known that can be restored without the versions below {}. "
      "Take one before you remove them from the program",
      *version);
  return result;
}

result_of<json> recover_group(const catalog_call& x) {
  auto is_meant = x.flag("yes");
  if (!is_meant)
    return is_meant.error();
  auto evidence = ask(x.catalog,
                      in_catalog::recover_here{x.text("name"), !*is_meant});
  if (!evidence)
    return evidence.error();
  return json{{"evidence", *evidence}, {"recovered", *is_meant}};
}

result_of<json> restore_group(const catalog_call& x) {
  auto replaces = x.flag("replace");
  if (!replaces)
    return replaces.error();
  auto is_taken = in_backup::restore_record(x.groups, x.request.body,
                                            *replaces);
  if (!is_taken)
    return is_taken.error();
  return json{{"taken", *is_taken}};
}

result_of<json> await_load(const catalog_call& x) {
  auto is_loaded
    = in_backup::restore_target_at(x.groups, false).has_loaded(x.text("name"));
  if (!is_loaded)
    return is_loaded.error();
  return json{{"loaded", *is_loaded}};
}

failure unreadable_step() {
  return {errc::invalid_argument, "the body is no step of a restore"};
}

result_of<json> begin_restore(const catalog_call& x) {
  in_catalog::begin_restore step;
  if (!from_fields(as_bytes(x.request.body), step) || step.names.empty())
    return unreadable_step();
  if (auto ok = in_backup::restore_target_at(x.groups, false).begin(step); !ok)
    return ok.error();
  return json::object();
}

result_of<json> resume_messages(const catalog_call& x) {
  in_catalog::end_restore step;
  if (!x.request.body.empty() && !from_fields(as_bytes(x.request.body), step))
    return unreadable_step();
  auto gives_up = x.flag("without-missing");
  if (!gives_up)
    return gives_up.error();
  step.gives_up_missing = *gives_up;
  auto doubts = in_backup::restore_target_at(x.groups, false).end(step);
  if (!doubts)
    return doubts.error();
  return json{{"in_doubt", *doubts}};
}

// -- reads --------------------------------------------------------------------

/// Sends a backup as fast as its client reads it.
class backup_call : public call {
public:
  backup_call(call_channel& to, actor_system& sys, const running_groups& of,
              std::function<bool()> is_allowed,
              std::shared_ptr<audit_entry> audit)
    : to_(to),
      source_(sys, of),
      is_allowed_(std::move(is_allowed)),
      audit_(std::move(audit)) {
    // nop
  }

  void on_message(std::string_view) override {
    on_alarm();
  }

  void on_alarm() override {
    if (is_allowed_ && !is_allowed_())
      return fail({errc::rejected, "the client has lost its right to backups"});
    if (has_begun_ && !to_.has_room())
      return;
    auto piece = source_.read();
    if (!piece)
      return fail(piece.error());
    if (!piece->empty()) {
      if (!std::exchange(has_begun_, true))
        to_.begin_stream("application/octet-stream");
      to_.send(*piece);
    }
    if (!source_.has_ended())
      return to_.set_alarm(std::chrono::milliseconds(5));
    if (auto count = source_.left_out())
      audit_->end(audit_outcome::failed,
                  fmt::format("groups left out: {}", count));
    to_.finish(grpc_code::ok, {});
  }

  void on_room() override {
    on_alarm();
  }

  void on_stop() override {
    fail({errc::no_leader, "this node is stopping"});
  }

private:
  void fail(const failure& why) {
    if (has_begun_)
      to_.break_off();
    else
      to_.answer(failure_answer(why.code, request_effect::reads, why.text));
  }

  call_channel& to_;
  in_backup::stream source_;
  /// Null without tokens.
  std::function<bool()> is_allowed_;
  std::shared_ptr<audit_entry> audit_;
  bool has_begun_ = false;
};

plan backup_route(const groups_ptr& of, const routed_request& x) {
  auto any = of->first();
  if (!any)
    return error_answer(503, "no_group", "this node runs no group");
  std::function<bool()> is_allowed;
  if (x.token != nullptr)
    is_allowed = [token = *x.token, file = x.options.tokens] {
      return file->has(token);
    };
  plan result;
  result.audit = audit_action("take a backup");
  result.open = [of, is_allowed, audit = result.audit,
                 &sys = any->member.home_system()](call_channel& to) {
    return std::make_unique<backup_call>(to, sys, *of, is_allowed, audit);
  };
  result.may_be_large = true;
  return result;
}

/// Answers from the copy of this node, so that it never waits.
plan overview_route(const groups_ptr& of, const routed_request& x) {
  if (!of->catalog())
    return without_catalog();
  auto limit = parse_number(x.query, "limit", 100);
  if (!limit)
    return bad_request(limit.error().text);
  auto known = of->overview();
  if (!known)
    return failure_answer(
      errc::no_leader, request_effect::reads,
      "this node has no plan: the catalog has no majority, or this node is "
      "starting, was removed or cannot follow it");
  return json_answer(dump(overview_json(*known, *limit)));
}

} // namespace

std::vector<application_route> catalog_changes(const groups_ptr& of) {
  auto row = [&of](const char* path,
                   result_of<json> (*serve)(const catalog_call&)) {
    auto handle = [of, serve](const application_request& x) {
      auto catalog = actor_cast<in_catalog::any_handle>(of->catalog());
      if (!catalog)
        return without_catalog();
      auto result = serve({x, *of, catalog});
      return result
               ? json_answer(dump(*result))
               : failure_answer(result.error().code, request_effect::changes,
                                result.error().text);
    };
    return application_route{path, routing::posting, routing::admins, handle};
  };
  return {row("/catalog/add", add_node),
          row("/catalog/retire", retire_node),
          row("/catalog/move", move_group),
          row("/catalog/mend", mend_group),
          row("/catalog/drop-versions", drop_versions),
          row("/catalog/recover", recover_group),
          row("/catalog/restore", restore_group),
          row("/catalog/begin-restore", begin_restore),
          row("/catalog/await-load", await_load),
          row("/catalog/resume", resume_messages)};
}

route_rows catalog_reads(const groups_ptr& of) {
  using namespace routing;
  return {{"/catalog", reading, readers, std::bind_front(overview_route, of)},
          {"/catalog/backup", getting, admins,
           std::bind_front(backup_route, of)}};
}

} // namespace caf::raft::admin
