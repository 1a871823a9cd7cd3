#include "caf/raft/compat/handlers.hpp"

#include "caf/raft/compat/actor_api.hpp"
#include "caf/raft/compat/message_count.hpp"
#include "caf/raft/compat/waiting_actor.hpp"

#include <caf/detail/behavior_impl.hpp>

#if CAF_MAJOR_VERSION < 1
#  include <caf/others.hpp>
#endif

#include <algorithm>
#include <utility>

namespace caf::raft::detail {

namespace {

using caf::detail::behavior_impl;
using caf::detail::invoke_result_visitor;

#if CAF_MAJOR_VERSION >= 1

using match_result = bool;
constexpr match_result matched = true;
constexpr match_result unmatched = false;

bool has_tag(const caf::message& xs, size_t place, value_tag tag) {
  return xs.type_at(place) == tag;
}

const void* value_at(const caf::message& xs, size_t place) {
  return xs.cdata().at(place);
}

const handler* find_handler(std::span<const handler> table,
                            const caf::message& xs) {
  auto found = std::ranges::find(table, xs.type_at(0), &handler::tag);
  return found == table.end() ? nullptr : &*found;
}

void call_handler(const handler& x, void* state, caf::message& xs) {
  x.call(state,
         x.only_reads ? const_cast<void*>(value_at(xs, 0)) : xs.data().at(0));
}

#else

using match_result = match_case::result;
constexpr match_result matched = match_case::match;
constexpr match_result unmatched = match_case::no_match;

bool has_tag(const type_erased_tuple& xs, size_t place, value_tag tag) {
  auto [number, info] = xs.type(place);
  return number == tag.number && (number != 0 || *info == *tag.info);
}

const void* value_at(const type_erased_tuple& xs, size_t place) {
  return xs.get(place);
}

const handler* find_handler(std::span<const handler> table,
                            const type_erased_tuple& xs) {
  // Comparing addresses is faster than comparing names. It fails for CAF's own
  // types, and for those from another shared library.
  const auto* info = xs.type(0).second;
  for (const auto& x : table)
    if (x.tag.info == info)
      return &x;
  for (const auto& x : table)
    if (has_tag(xs, 0, x.tag))
      return &x;
  return nullptr;
}

void call_handler(const handler& x, void* state, type_erased_tuple& xs) {
  if (x.only_reads)
    x.call(state, const_cast<void*>(xs.get(0)));
  else if (xs.shared())
    x.call(state, caf::message::copy(xs).content().get_mutable(0));
  else
    x.call(state, xs.get_mutable(0));
}

#endif

class table_behavior final : public behavior_impl {
public:
  table_behavior(void* state, std::span<const handler> table)
    : state_(state),
      table_(table) {
    // nop
  }

  match_result invoke(invoke_result_visitor& answer,
                      any_message::content& xs) override {
    const auto* found = xs.size() == 1 ? find_handler(table_, xs) : nullptr;
    if (found == nullptr)
      return unmatched;
    ++handled_messages;
    call_handler(*found, state_, xs);
    caf::message nothing;
    answer(nothing);
    return matched;
  }

private:
  void* state_;
  std::span<const handler> table_;
};

class chained_behavior final : public behavior_impl {
public:
  chained_behavior(std::function<bool(const any_message&)> first, behavior rest)
    : first_(std::move(first)),
      rest_(std::move(rest)) {
    // nop
  }

  match_result invoke(invoke_result_visitor& answer,
                      any_message::content& xs) override {
    return first_(any_message{xs})
             ? matched
             : rest_.as_behavior_impl()->invoke(answer, xs);
  }

private:
  std::function<bool(const any_message&)> first_;
  behavior rest_;
};

} // namespace

behavior behavior_with(void* state, std::span<const handler> table) {
  return behavior{
    behavior::impl_ptr{make_counted<table_behavior>(state, table)}};
}

const void* any_message::get_if(size_t place, value_tag tag) const {
  return has_tag(values_, place, tag) ? value_at(values_, place) : nullptr;
}

behavior behavior_before(std::function<bool(const any_message&)> first,
                         behavior rest) {
  return behavior{behavior::impl_ptr{
    make_counted<chained_behavior>(std::move(first), std::move(rest))}};
}

expected<caf::message> await_answer(const actor& to, caf::message request) {
  expected<caf::message> result{caf::message{}};
  auto fail = [&](const caf::error& why) { result = why; };
  waiting_actor waiter{to.home_system()};
  auto& self = waiter.self;
#if CAF_MAJOR_VERSION >= 1
  self->mail(std::move(request))
    .request(to, infinite)
    .receive([&](caf::message& x) { result = std::move(x); }, fail);
#else
  auto keep = [&](message_view& x) -> caf::result<caf::message> {
    result = x.move_content_to_message();
    return caf::message{};
  };
  self->request(to, infinite, std::move(request)).receive(fail, others >> keep);
#endif
  return result;
}

} // namespace caf::raft::detail
