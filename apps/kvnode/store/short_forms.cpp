#include "kvnode/store/short_forms.hpp"

#include <string>
#include <variant>

namespace kvnode {

namespace {

template <class Part>
const Part* only_part(const std::vector<transaction_part>& branch) {
  return branch.size() == 1 ? std::get_if<Part>(&branch.front()) : nullptr;
}

bool is_just(key_range keys, std::string_view key) {
  return keys.end.empty() && keys.key == key;
}

/// Whether it reads the newest keys in their order, without filters.
bool is_plain(const read_keys& x) {
  return !x.revision && x.sort_by == key_field::key && !x.descending
         && !x.count_only && !x.min_modified && !x.max_modified
         && !x.min_created && !x.max_created;
}

const read_keys* only_plain_read(const transaction& x) {
  auto* read = only_part<read_keys>(x.success);
  return read != nullptr && x.comparisons.empty() && x.failure.empty()
             && is_plain(*read) && !read->keys_only
           ? read
           : nullptr;
}

std::optional<condition> condition_of(const transaction& x,
                                      std::string_view key) {
  using enum key_comparison::relation_t;
  if (x.comparisons.empty() && x.failure.empty())
    return condition{};
  auto* current = only_part<read_keys>(x.failure);
  if (x.comparisons.size() != 1 || current == nullptr
      || !is_just(current->keys, key) || !is_plain(*current)
      || !current->keys_only)
    return std::nullopt;
  auto& only = x.comparisons.front();
  if (!is_just(only.keys, key) || only.field != key_field::modified)
    return std::nullopt;
  if (only.relation == greater && only.number == 0)
    return condition{condition::kind_t::present, {}};
  if (only.relation != equal)
    return std::nullopt;
  return condition{only.number == 0 ? condition::kind_t::absent
                                    : condition::kind_t::version,
                   version_t{static_cast<uint64_t>(only.number)}};
}

std::optional<command> unconditional_command(const transaction& x) {
  if (auto* put = only_part<put_key>(x.success);
      put != nullptr && put->lease == 0 && put->own_lease_seconds == 0
      && !put->wants_previous && !put->keeps_value && !put->keeps_lease)
    return command{.key = put->key, .value = raft::as_bytes(put->value)};
  if (auto* erase = only_part<delete_keys>(x.success);
      erase != nullptr && erase->keys.end.empty() && !erase->wants_previous)
    return command{.op = command::op_t::del, .key = erase->keys.key};
  return std::nullopt;
}

void fill_brief(part_result& to, const answer& from) {
  if (from.kind == answer::kind_t::done) {
    to.revision = from.version;
    to.count = from.version ? 0 : 1;
  } else if (from.kind == answer::kind_t::found || from.version) {
    to.records.push_back(
      {.value = raft::as_text(from.value), .modified = from.version});
  }
  for (auto& x : from.items)
    to.records.push_back(
      {.key = x.key, .value = raft::as_text(x.value), .modified = x.version});
  if (!from.next.empty())
    to.records.push_back({.key = from.next});
}

} // namespace

std::optional<raft::bytes> short_write(const transaction& x) {
  auto result = unconditional_command(x);
  auto only = result ? condition_of(x, result->key) : std::nullopt;
  if (!only)
    return std::nullopt;
  result->only = *only;
  return encode(*result);
}

std::optional<std::string_view> only_key_read(const transaction& x) {
  auto* read = only_plain_read(x);
  if (read == nullptr || !read->keys.end.empty())
    return std::nullopt;
  return read->keys.key;
}

raft::bytes short_read(std::string_view key) {
  return encode(query{.key = key});
}

std::optional<raft::bytes> short_page(const transaction& x) {
  auto* read = only_plain_read(x);
  if (read == nullptr || read->page_bytes == 0 || read->limit == 0
      || read->keys.end.empty())
    return std::nullopt;
  // The last record of the limit is the one that names the next page.
  query page{.op = query::op_t::list,
             .start = read->keys.key,
             .limit = static_cast<uint32_t>(read->limit - 1)};
  std::string prefix;
  if (!read->keys.is_open()) {
    prefix = read->keys.end;
    --prefix.back();
  }
  page.prefix = prefix;
  // An empty range: no key with this prefix comes so late.
  if (!read->keys.contains(read->keys.key)) {
    page.prefix = "a";
    page.start = "b";
  }
  return encode(page);
}

raft::result_of<store_result> decode_brief_result(raft::bytes_view from) {
  auto decoded = decode_answer(from);
  if (!decoded)
    return decoded.error();
  if (decoded->kind == answer::kind_t::no_space)
    return store_result{.error = store_error::no_space};
  if (decoded->kind == answer::kind_t::busy)
    return store_result{.error = store_error::busy};
  if (decoded->kind == answer::kind_t::user_needed)
    return store_result{.error = store_error::user_needed};
  if (decoded->kind == answer::kind_t::value_damaged)
    return store_result{.error = store_error::value_damaged};
  store_result result;
  result.transaction.succeeded = decoded->kind
                                 != answer::kind_t::precondition_failed;
  fill_brief(result.transaction.parts.emplace_back(), *decoded);
  result.revision = result.transaction.parts.front().revision;
  return result;
}

} // namespace kvnode
