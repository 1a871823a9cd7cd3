#include "kvnode/requests/routes.hpp"

#include "kvnode/requests/audit.hpp"
#include "kvnode/requests/backup_route.hpp"
#include "kvnode/requests/comparison_routes.hpp"
#include "kvnode/requests/console.hpp"
#include "kvnode/requests/key_routes.hpp"
#include "kvnode/requests/member_routes.hpp"
#include "kvnode/requests/request_fields.hpp"
#include "kvnode/requests/store_routes.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/net/plain_text.hpp>

#include <boost/algorithm/string/predicate.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <vector>

namespace kvnode {

namespace {

// -- errors -------------------------------------------------------------------

plan refuse(unsigned status, std::string_view code, std::string_view message) {
  return {error_answer(status, code, message)};
}

plan not_allowed(std::string_view allow, std::string_view message) {
  auto answer = error_answer(405, "method_not_allowed", message);
  answer.allow = allow;
  return {std::move(answer)};
}

plan refuse_page() {
  return refuse(403, "forbidden",
                "pages of other origins cannot change anything here; "
                "kvnode's --allow-origin accepts them");
}

constexpr auto bad_encoding
  = "a % in the path is not followed by two hexadecimal digits";

// -- the member and its group -------------------------------------------------

plan status(const routed_request& x) {
  plan result{ask_status{.connections = true}, answer_kind::status};
  result.then.history = x.access.history;
  return result;
}

plan metrics(const routed_request&) {
  return {ask_status{}, answer_kind::metrics};
}

/// Returns the member that has to exist for a change; null if there is none.
std::shared_ptr<const raft::wanted_member> subject_of(const raft::change& x) {
  using kind = raft::change_kind;
  if (x.kind == kind::add || x.kind == kind::set)
    return nullptr;
  return std::make_shared<raft::wanted_member>(x.members.front());
}

plan change(raft::result_of<ask_change> wanted,
            answer_kind kind = answer_kind::change) {
  if (!wanted)
    return bad_request(wanted.error().text);
  auto only_at = wanted->change.only_at;
  auto member = kind == answer_kind::change ? subject_of(wanted->change)
                                            : nullptr;
  auto audit = wanted->change.dry_run ? nullptr
                                      : audit_action(action_of(wanted->change));
  plan result{std::move(*wanted), kind};
  result.then.audit = std::move(audit);
  result.then.only_at = only_at;
  result.then.member = std::move(member);
  return result;
}

/// Replaces the whole configuration. If the list has a wildcard address or port
/// 0, the status is read first: only members that already have such an address
/// may keep it.
plan change_all(raft::result_of<ask_change> wanted) {
  auto todo = change(wanted);
  if (!wanted || check_addresses(wanted->change, {}))
    return todo;
  plan result{ask_status{}, answer_kind::status};
  result.then.audit = todo.then.audit;
  result.then.next_by_status = [=](const raft::status& current) -> plan {
    auto& members = current.members.value;
    auto ok = check_addresses(
      wanted->change, members ? members->members : std::vector<raft::member>{});
    if (!ok)
      return bad_request(ok.error().text);
    return todo;
  };
  return result;
}

plan members(const routed_request& x) {
  switch (x.request.method) {
    case http_method::post:
      return change(parse_new_member(x.request, x.query));
    case http_method::put:
      return change_all(parse_all_members(x.request, x.query));
    default:
      return with_tags({ask_status{.connections = true}, answer_kind::members},
                       x.request);
  }
}

/// `/members/ID`, or, as CKite has it, `/members/HOST:PORT`.
plan one_member(const routed_request& x) {
  auto member = percent_decoded(x.rest);
  if (!member)
    return bad_request(bad_encoding);
  if (x.request.method == http_method::del)
    return change(parse_removal(x.request, *member, x.query));
  if (member->find(':') != member->npos)
    return change(parse_new_address(x.request, *member, x.query));
  return change(parse_member_change(x.request, *member, x.query));
}

plan change_cluster(const routed_request& x) {
  auto list = percent_decoded(x.rest);
  if (!list)
    return bad_request(bad_encoding);
  return change_all(parse_cluster_list(*list));
}

/// Whether the member's I/O thread answers. Does not depend on the disk or on
/// others, since a restart would help neither.
plan live(const routed_request&) {
  return {ask_status{}, answer_kind::live};
}

/// Whether the member should get requests of clients.
plan ready(const routed_request& x) {
  plan result{ask_status{}, answer_kind::health};
  result.then.verbose = x.query.find("verbose").has_value();
  return result;
}

plan health(const routed_request& x) {
  return x.query.find("live") ? live(x) : ready(x);
}

plan explanation(const routed_request& x) {
  plan result{ask_status{.connections = true}, answer_kind::explanation};
  result.then.as_text = prefers_text(x.request.accept.value_or(""));
  return result;
}

plan log(const routed_request& x) {
  auto from = parse_number(x.query, "from", 0);
  if (!from)
    return bad_request(from.error().text);
  auto limit = parse_page_limit(x.query);
  if (!limit)
    return bad_request(limit.error().text);
  return {ask_log{raft::index_t{*from}, *limit}, answer_kind::log};
}

plan leadership(const routed_request& x) {
  static constexpr auto expected = R"(expected {"to":ID})";
  raft::server_id to;
  if (!x.request.body.empty()) {
    if (x.request.body.size() > 1024)
      return bad_request(expected);
    auto json = nlohmann::json::parse(raft::plain_text(x.request.body), nullptr,
                                      false);
    if (!json.is_object())
      return bad_request(expected);
    if (auto i = json.find("to"); i != json.end()) {
      if (!i->is_number_unsigned() || i->get<uint64_t>() == 0)
        return bad_request(expected);
      to = raft::server_id{i->get<uint64_t>()};
    }
  }
  plan result{ask_leadership{to}, answer_kind::leadership};
  result.then.to = to;
  result.then.audit = audit_action(action_of(to));
  return result;
}

plan snapshot(const routed_request&) {
  plan result{ask_snapshot{}, answer_kind::snapshot};
  result.then.audit = audit_action("take a snapshot");
  return result;
}

/// The options and the recent log. A GET of this path reads a key.
plan support(const routed_request& x) {
  if (!x.options->support)
    return refuse(404, "not_found", "this member keeps no log");
  plan result{json_answer(x.options->support())};
  result.then.audit = audit_action("read the log and the options");
  return result;
}

/// The console and its files. Programs get 404, as before there was one.
plan console(const routed_request& x) {
  auto& from = x.request;
  auto reads = from.method == http_method::get
               || from.method == http_method::head;
  auto mark = from.target.find('?');
  auto* file = console_file(
    mark == from.target.npos ? "" : from.target.substr(mark + 1));
  auto is_browser = from.accept
                    && from.accept->find("text/html") != from.accept->npos;
  if (file == nullptr && is_browser)
    file = console_file("page.html");
  auto answer = reads && file != nullptr
                  ? *file
                  : error_answer(404, "not_found",
                                 "only browsers get a page here");
  answer.depends_on_accept = true;
  return {std::move(answer)};
}

// -- the dialects -------------------------------------------------------------

/// Adds or removes a member, unless a key has the same name: an id that was
/// removed by mistake can never be used again.
plan change_member(const routed_request& x) {
  auto adds = x.request.method == http_method::post;
  auto todo = change(adds ? parse_example_member(x.request, x.rest)
                          : parse_removal(x.request, x.rest, x.query),
                     answer_kind::plain_change);
  if (!std::holds_alternative<ask_change>(todo.first))
    return todo;
  auto id = std::string{x.rest};
  auto result = with_version_of(id, [=](version_t current) -> plan {
    if (!current)
      return todo;
    return refuse(
      409, "rejected",
      adds ? fmt::format("{0} is also a key; nothing was done. Use PUT "
                         "/kv/{0} to write the key or POST "
                         "/members to add a member",
                         id)
           : fmt::format("{0} is also a key; nothing was done. Use "
                         "DELETE /kv/{0} to delete the key or "
                         "DELETE /members/{0} to remove the member",
                         id));
  });
  result.then.audit = todo.then.audit;
  return result;
}

/// raftexample's bare paths: GET and PUT address keys, POST and DELETE members.
plan bare(const routed_request& x) {
  if (x.request.method != http_method::post
      && x.request.method != http_method::del)
    return by_key(x);
  if (is_member_id(x.rest))
    return change_member(x);
  return bad_request(
    "POST and DELETE on a bare path expect the id of a member. "
    "Use DELETE /kv/KEY to delete a key");
}

// -- the table ----------------------------------------------------------------

constexpr unsigned bit(http_method x) {
  return 1u << static_cast<unsigned>(x);
}

struct methods {
  unsigned bits;
  std::string_view names;
};

constexpr methods reading{bit(http_method::get) | bit(http_method::head),
                          "GET, HEAD, OPTIONS"};
constexpr methods getting{bit(http_method::get), "GET, OPTIONS"};
constexpr methods posting{bit(http_method::post), "POST, OPTIONS"};
constexpr methods changing{reading.bits | posting.bits | bit(http_method::put),
                           "GET, HEAD, POST, PUT, OPTIONS"};
constexpr methods naming{posting.bits | bit(http_method::del),
                         "POST, DELETE, OPTIONS"};
constexpr methods all{reading.bits | posting.bits | bit(http_method::put)
                        | bit(http_method::del),
                      "GET, HEAD, PUT, POST, DELETE, OPTIONS"};

/// The roles that a token needs, by method.
struct needed_roles {
  token_role get;
  token_role put;
  token_role post;
  token_role del;

  constexpr token_role of(http_method x) const {
    switch (x) {
      case http_method::put:
        return put;
      case http_method::post:
        return post;
      case http_method::del:
        return del;
      default:
        return get;
    }
  }
};

constexpr needed_roles for_all{token_role::none, token_role::none,
                               token_role::none, token_role::none};
constexpr needed_roles readers{token_role::read, token_role::read,
                               token_role::read, token_role::read};
constexpr needed_roles writers{token_role::write, token_role::write,
                               token_role::write, token_role::write};
constexpr needed_roles admins{token_role::admin, token_role::admin,
                              token_role::admin, token_role::admin};
/// Reading needs less than writing keys or changing the cluster.
constexpr needed_roles of_keys{token_role::read, token_role::write,
                               token_role::write, token_role::write};
constexpr needed_roles of_cluster{token_role::read, token_role::admin,
                                  token_role::admin, token_role::admin};
/// GET and PUT are for keys, POST and DELETE for members.
constexpr needed_roles of_bare_paths{token_role::read, token_role::write,
                                     token_role::admin, token_role::admin};

struct entry {
  /// A path. One that ends with a slash, other than `/`, matches all paths with
  /// that prefix.
  std::string_view path;
  methods allowed;
  needed_roles roles;
  plan (*handle)(const routed_request&);
  /// A GET that changes state: accepted with `--dialect ckite` only, since
  /// crawlers follow links.
  bool ckite_only = false;
};

constexpr entry table[] = {
  {"/kv", reading, readers, list},
  {"/kv/", all, of_keys, by_key},
  {"/status", reading, readers, status},
  {"/log", reading, readers, log},
  {"/members", changing, of_cluster, members},
  {"/members/", naming, of_cluster, one_member},
  {"/leadership", posting, admins, leadership},
  {"/snapshot", posting, admins, snapshot},
  {"/health", reading, for_all, health},
  {"/livez", reading, for_all, live},
  {"/readyz", reading, for_all, ready},
  {"/explain", reading, readers, explanation},
  {"/metrics", reading, readers, metrics},
  // Its files are the same everywhere. They ask for a token before they ask for
  // anything else.
  {"/", all, for_all, console},
  // CKite
  {"/get/", reading, readers, read},
  {"/rlog", reading, readers, log},
  {"/put/", getting, writers, write_segments, true},
  {"/changecluster/", getting, admins, change_cluster, true},
};

/// Routes that came after the first release. With all other methods their paths
/// are still the names of keys.
constexpr entry beside_keys[] = {
  {"/backup", getting, readers, get_backup},
  // One that writes needs more: see `handle`.
  {"/txn", posting, readers, run_transaction},
  {"/leases", posting, writers, new_lease},
  {"/leases/", naming, writers, one_lease},
  {"/support", posting, admins, support},
  {"/compare", posting, admins, compare_members},
};

constexpr entry bare_path{"/", all, of_bare_paths, bare};

bool fits(const entry& x, std::string_view path) {
  return x.path.size() > 1 && x.path.back() == '/' ? path.starts_with(x.path)
                                                   : path == x.path;
}

const entry& find(std::string_view path, http_method method) {
  for (auto& x : table)
    if (fits(x, path))
      return x;
  for (auto& x : beside_keys)
    if (fits(x, path) && (x.allowed.bits & bit(method)) != 0)
      return x;
  return bare_path;
}

/// Answers OPTIONS, which HAProxy uses as its default health check.
plan options_of(const methods& allowed) {
  http_answer result;
  result.status = 204;
  result.allow = allowed.names;
  return {std::move(result)};
}

/// Answers the question of a browser whether a page of another origin may send
/// a request. It may send reads that name the cluster: then it is the console of
/// another member, and anyone else does not get an answer that it can read.
plan preflight(const methods& allowed, const query_string& query,
               bool is_known_page) {
  auto result = options_of(allowed);
  auto& answer = std::get<http_answer>(result.first);
  if (is_known_page)
    answer.header
      = "Access-Control-Allow-Methods: GET, HEAD, PUT, POST, "
        "DELETE\r\n"
        "Access-Control-Allow-Headers: Authorization, Content-Type, "
        "If-Match, If-None-Match, Last-Event-ID\r\n"
        "Access-Control-Max-Age: 600\r\n";
  else if (query.find("cluster"))
    answer.header = "Access-Control-Allow-Origin: *\r\n"
                    "Access-Control-Allow-Methods: GET\r\n"
                    "Access-Control-Allow-Headers: Authorization\r\n";
  return result;
}

/// Refuses a request for its token. The audit log gets the route and not the
/// path, which may have a key or a value.
plan refuse_token(http_answer answer, const entry& found, http_method method,
                  const permission& client) {
  constexpr std::string_view names[] = {"GET",    "HEAD",    "PUT", "POST",
                                        "DELETE", "OPTIONS", "?"};
  plan result{std::move(answer)};
  result.then.audit = audit_refusal(
    fmt::format("{} {}{}", names[static_cast<size_t>(method)], found.path,
                found.path.ends_with('/') ? "*" : ""),
    client.token != nullptr ? client.token->name : "",
    client.refusal ? client.reason : token_lacks_rights);
  return result;
}

/// Makes the plan of a request, unless its page or its token may not do this.
plan handle(const entry& found, routed_request x,
            const route_options& options) {
  auto tokens = options.tokens ? options.tokens->current() : nullptr;
  auto reads = !found.ckite_only
               && (x.request.method == http_method::get
                   || x.request.method == http_method::head);
  if (!reads && is_foreign(x.request, options.origins, tokens != nullptr))
    return refuse_page();
  auto needed = found.roles.of(x.request.method);
  auto allowed = check_token(x.request, needed, tokens.get());
  auto refused = [&](http_answer& answer) {
    return refuse_token(std::move(answer), found, x.request.method, allowed);
  };
  if (allowed.refusal)
    return refused(*allowed.refusal);
  x.options = &options;
  x.access = {options.history.get(), std::move(allowed.prefix),
              options.tokens.get()};
  auto result = found.handle(x);
  if (result.then.kind == answer_kind::transaction)
    allowed = check_token(x.request, token_role::write, tokens.get());
  if (allowed.refusal)
    return refused(*allowed.refusal);
  if (!stays_within(result, x.access.prefix))
    result = refuse_keys(x.access.prefix);
  if (is_forbidden(result))
    return refused(std::get<http_answer>(result.first));
  if (result.then.audit && allowed.token != nullptr)
    result.then.audit->set_token(allowed.token->name);
  result.then.has_token = tokens != nullptr && needed != token_role::none;
  result.then.capacity = options.capacity.get();
  result.then.backups = options.backups;
  return result;
}

/// The gateway has only POSTs, which any page can send, and GETs that read.
plan unless_foreign(plan x, const http_request& request,
                    const route_options& options) {
  if (request.method == http_method::post
      && is_foreign(request, options.origins, x.then.has_token))
    return refuse_page();
  return x;
}

plan find_plan(const http_request& request, const route_options& options) {
  if (request.is_partial && request.method != http_method::get)
    return bad_request("partial writes (Content-Range) are not supported");
  auto target = request.target;
  auto mark = std::min(target.find('?'), target.size());
  // An absolute target may have no path.
  auto path = mark == 0 ? "/" : target.substr(0, mark);
  auto query
    = query_string::parse(target.substr(std::min(mark + 1, target.size())));
  if (!query)
    return bad_request("a % in the query string is not followed by two "
                       "hexadecimal digits");
  auto& found = find(path, request.method);
  if (&found == &bare_path && options.gateway)
    if (auto result = options.gateway(request))
      return unless_foreign(std::move(*result), request, options);
  if (found.ckite_only && !options.ckite)
    return not_allowed("", "a GET that changes state needs "
                           "--dialect ckite");
  if (request.method == http_method::options)
    return preflight(found.allowed, *query,
                     find_origin(request, options.origins) != nullptr);
  if ((found.allowed.bits & bit(request.method)) == 0)
    return not_allowed(found.allowed.names,
                       "this path does not support the method");
  auto result = handle(found, {request, path.substr(found.path.size()), *query},
                       options);
  result.then.comparisons = options.comparisons.get();
  result.then.timed = query->find("timing").has_value();
  result.then.cluster = query->find("cluster").value_or("");
  return result;
}

/// The same for a target that is no path. Proxies may send a whole URL, whose
/// host counts instead of the Host header (RFC 9112, 3.2.2).
plan find_plan_for_url(http_request request, const route_options& options) {
  auto url = request.target;
  if (request.method == http_method::options && url == "*")
    return options_of(all);
  if (!boost::istarts_with(url, "http://")
      && !boost::istarts_with(url, "https://"))
    return bad_request("the request target is not a path");
  url.remove_prefix(url.find("://") + 3);
  auto host = url.substr(0, url.find_first_of("/?"));
  if (host.empty() || !is_host(host))
    return bad_request("the host in the request target is not valid");
  request.host = host;
  request.target = url.substr(host.size());
  return find_plan(request, options);
}

} // namespace

plan route(const http_request& request, const route_options& options) {
  auto result = request.target.starts_with('/')
                  ? find_plan(request, options)
                  : find_plan_for_url(request, options);
  if (options.comparisons && options.comparisons->is_wrong()) [[unlikely]]
    refuse_if_for_store(result);
  if (auto* page = find_origin(request, options.origins))
    result.then.cors = page->header;
  return result;
}

bool is_forbidden(const plan& x) {
  auto* answer = std::get_if<http_answer>(&x.first);
  return answer != nullptr && (answer->status == 401 || answer->status == 403);
}

} // namespace kvnode
