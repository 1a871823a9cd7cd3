#include "kvnode/service/admission.hpp"

#include "kvnode/store/kv_content.hpp"
#include "kvnode/store/short_forms.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace kvnode {

namespace {

/// The reserve of the disk has room for the smaller writes that are under way.
constexpr uint64_t least_promised_space = 2 << 10;

/// The log holds back values, but not the tiny entries that copy them. So a member leaves room for
/// the copies that this many members may admit at the same time.
constexpr uint64_t members_that_copy = 8;

struct value_sizes {
  size_t largest = 0;
  uint64_t sum = 0;
  /// How many puts keep their values, which copies them.
  uint64_t kept = 0;
};

void add_sizes(const transaction& x, value_sizes& to) {
  for (auto* branch : {&x.success, &x.failure})
    for (auto& part : *branch) {
      if (auto* put = std::get_if<put_key>(&part)) {
        to.largest = std::max(to.largest, put->value.size());
        to.sum += put->value.size();
        to.kept += put->keeps_value ? 1 : 0;
      } else if (auto* nested = std::get_if<transaction>(&part)) {
        add_sizes(*nested, to);
      }
    }
}

/// Returns the most that the log and the files of values grow.
uint64_t space_for(const value_sizes& x, const server_facts& facts) {
  auto copied = x.kept * facts.max_value;
  if (x.kept > 1)
    copied = std::min(copied, facts.content->usage().data_bytes);
  return 2 * x.sum + copied;
}

/// An invalid request needs no entry in the log.
/// @param space Gets `admitted_request::space`.
store_error refusal_of(const server_facts& facts, const store_rights& client,
                       const store_request& request,
                       std::shared_ptr<void>& space) {
  value_sizes sizes;
  if (auto* x = std::get_if<transaction>(&request)) {
    if (auto error = check(*x, facts.max_parts); error != store_error::none)
      return error;
    add_sizes(*x, sizes);
    if (sizes.largest > facts.max_value)
      return store_error::value_too_large;
  }
  if (!may_send(client, request))
    return store_error::denied;
  auto needed = facts.content ? space_for(sizes, facts) : 0;
  if (needed == 0)
    return store_error::none;
  // The log may still have room, but a value that cannot be applied would hold up the deletes.
  if (!facts.content->shared_state()->values->admits(needed)
      || facts.content->usage().shortage.stops_values)
    return store_error::no_space;
  if (needed >= least_promised_space)
    space = facts.content->folder()->promise(needed);
  if (sizes.kept == 0)
    return store_error::none;
  auto others = facts.copied_bytes->fetch_add(needed);
  space = {nullptr, [promised = space, all = facts.copied_bytes,
                     needed](void*) { *all -= needed; }};
  if (others > 0
      && !facts.content->shared_state()->values->admits(members_that_copy
                                                        * (others + needed))) {
    space = nullptr;
    return store_error::busy;
  }
  return store_error::none;
}

/// @returns False if the transaction has no short form.
bool shorten(const transaction& x, admitted_request& to) {
  if (auto key = only_key_read(x)) {
    to.form = admitted_request::form_t::brief;
    to.key = *key;
  } else if (auto payload = to.writes() ? short_write(x) : short_page(x)) {
    to.form = admitted_request::form_t::brief;
    to.payload = std::move(*payload);
  }
  return to.form != admitted_request::form_t::full;
}

} // namespace

admitted_request admit(const server_facts& facts, const store_rights& client,
                       const store_request& request,
                       const request_options& how) {
  admitted_request result{.kind = kind_of(request)};
  result.refusal = refusal_of(facts, client, request, result.space);
  if (result.refusal != store_error::none)
    return result;
  if (!result.writes()) {
    result.mode = how.mode;
    if (how.mode.kind == raft::read_as::kind::local)
      result.kind = raft::request_kind::local_query;
  }
  auto* x = std::get_if<transaction>(&request);
  // Short forms have no sender.
  if (x && how.is_brief && client.user.empty() && !facts.has_users()
      && shorten(*x, result))
    return result;
  if (x && how.needs_only_record && client.user.empty() && !facts.has_users()
      && facts.has_history())
    result.key = only_key_read(*x).value_or("");
  if (!result.key.empty())
    return result;
  auto is_large = x && facts.max_parts > max_transaction_parts
                  && check(*x) == store_error::too_many_parts;
  auto is_new = is_large || is_any_of<user_change>(request);
  if (facts.has_history()
      && (!is_new || facts.changes->present().takes_senders))
    result.payload = encode_for(client, request, *facts.changes,
                                is_large ? facts.max_parts : 0);
  else
    result.refusal = store_error::not_switched;
  return result;
}

} // namespace kvnode
