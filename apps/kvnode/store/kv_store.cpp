#include "kvnode/store/kv_store.hpp"

#include "kvnode/store/kv_loader.hpp"
#include "kvnode/store/kv_view.hpp"

#include <algorithm>
#include <stdexcept>

namespace kvnode {

namespace {

/// @param current The version of the key; zero: there is no such key.
bool holds(const condition& only, version_t current) {
  switch (only.kind) {
    case condition::kind_t::always:
      return true;
    case condition::kind_t::absent:
      return !current;
    case condition::kind_t::present:
      return static_cast<bool>(current);
    case condition::kind_t::version:
      return current && current == only.version;
  }
  return false;
}

/// Releases memory if the previous value was much larger.
void trim(raft::bytes& xs) {
  if (xs.capacity() > 2 * xs.size() + 64)
    xs.shrink_to_fit();
}

answer refusal(answer::kind_t kind, version_t current) {
  answer result;
  result.kind = kind;
  result.version = current;
  return result;
}

} // namespace

kv_store::kv_store(std::shared_ptr<kv_content> content, bool has_own_thread,
                   std::function<raft::time_point()>)
  : content_(std::move(content)),
    has_own_thread_(has_own_thread) {
  auto empty = std::make_shared<kv_state>();
  content_->swap(empty);
}

raft::bytes kv_store::apply(raft::index_t index, raft::bytes_view payload) {
  auto cmd = decode_command(payload);
  if (!cmd)
    throw std::runtime_error{"invalid kvnode command: " + cmd.error().text};
  auto part = kv_state::part_of(cmd->key);
  auto& known = state().parts[part];
  auto at = known.find(cmd->key);
  auto current = at == known.end() ? version_t{} : at->second.version;
  if (!holds(cmd->only, current))
    return encode(refusal(answer::kind_t::precondition_failed, current));
  if (cmd->op == command::op_t::put)
    return encode(put(index, *cmd, part, at));
  if (!current)
    return encode(refusal(answer::kind_t::not_found, current));
  return encode(erase(part, at));
}

answer kv_store::put(raft::index_t index, const command& cmd, size_t part,
                     records::iterator at) {
  auto guard = content_->lock(part);
  auto& known = state().parts[part];
  auto is_new = at == known.end();
  before_write(cmd.key, is_new ? nullptr : &at->second);
  if (is_new) {
    at = known.emplace(std::string{cmd.key}, kv_record{}).first;
    state().order.insert(at->first);
  }
  auto& to = at->second;
  to.version = index;
  to.value.assign(cmd.value.begin(), cmd.value.end());
  trim(to.value);
  return {.kind = answer::kind_t::done, .version = index};
}

answer kv_store::erase(size_t part, records::iterator at) {
  auto guard = content_->lock(part);
  before_write(at->first, &at->second);
  state().order.erase(at->first);
  state().parts[part].erase(at);
  return answer{};
}

void kv_store::before_write(std::string_view key, kv_record* old) {
  if (auto* view = state().open_view)
    view->before_write(key, old);
}

std::unique_ptr<raft::state_view> kv_store::view() {
  return std::make_unique<kv_view>(content_->state());
}

std::unique_ptr<raft::state_loader> kv_store::loader() {
  return std::make_unique<kv_loader>(*content_);
}

raft::bytes kv_store::query(raft::bytes_view payload) {
  auto asked = decode_query(payload);
  if (!asked)
    return {};
  return asked->op == query::op_t::get ? content_->get(asked->key)
                                       : encode(list(*asked));
}

answer kv_store::list(const kvnode::query& wanted) const {
  answer result;
  result.kind = answer::kind_t::page;
  size_t taken = 0;
  auto& order = state().order;
  for (auto i = order.lower_bound(std::max(wanted.prefix, wanted.start));
       i != order.end() && i->starts_with(wanted.prefix); ++i) {
    auto& found = state().part_with(*i).find(*i)->second;
    taken += i->size() + found.value.size();
    if (result.items.size() == wanted.limit
        || (taken > max_page_bytes && !result.items.empty())) {
      result.next = *i;
      break;
    }
    result.items.push_back({*i, found.version, found.value});
  }
  return result;
}

} // namespace kvnode
