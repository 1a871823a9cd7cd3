#pragma once

// Only actor_api.hpp includes this file, and only with CAF 0.17.

#include <caf/behavior.hpp>
#include <caf/detail/type_erased_value_impl.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <caf/type_erased_tuple.hpp>
#include <caf/type_erased_value.hpp>
#include <caf/type_nr.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

namespace caf::raft::detail {

/// The part of a message with one value that does not depend on its type.
class local_message : public mailbox_element, public type_erased_tuple {
public:
  type_erased_tuple& content() override {
    return *this;
  }

  const type_erased_tuple& content() const override {
    return *this;
  }

  caf::message move_content_to_message() override {
    return caf::message::copy(*this);
  }

  caf::message copy_content_to_message() const override {
    return caf::message::copy(*this);
  }

  void* get_mutable(size_t) override {
    return value_->get_mutable();
  }

  caf::error load(size_t, deserializer& source) override {
    return value_->load(source);
  }

  size_t size() const noexcept override {
    return 1;
  }

  uint32_t type_token() const noexcept override {
    return type_token_;
  }

  rtti_pair type(size_t) const noexcept override {
    return type_;
  }

  const void* get(size_t) const noexcept override {
    return value_->get();
  }

  std::string stringify(size_t) const override {
    return value_->stringify();
  }

  type_erased_value_ptr copy(size_t) const override {
    return value_->copy();
  }

  caf::error save(size_t, serializer& sink) const override {
    return value_->save(sink);
  }

protected:
  using mailbox_element::mailbox_element;

  type_erased_value* value_ = nullptr;
  rtti_pair type_;
  uint32_t type_token_ = 0;
};

/// A message to an actor in this process, with a value of type `T`. CAF's own
/// class, `mailbox_element_vals`, makes the compiler generate about a hundred
/// functions for each `T`, wherever one is sent. That was a third of our code.
template <class T>
class local_message_of final : public local_message {
public:
  template <class U>
  local_message_of(strong_actor_ptr&& from, message_id id, U&& value)
    : local_message(std::move(from), id, {}),
      stored_(std::forward<U>(value)) {
    value_ = &stored_;
    type_ = stored_.type();
    type_token_ = make_type_token<T>();
  }

private:
  caf::detail::type_erased_value_impl<T> stored_;
};

template <class T>
mailbox_element_ptr
local_parcel(strong_actor_ptr from, message_id id, T&& msg) {
  using impl = local_message_of<std::decay_t<T>>;
  return mailbox_element_ptr{
    new impl(std::move(from), id, std::forward<T>(msg))};
}

/// The behavior of an actor whose messages have one value each. CAF's own takes
/// 40 bytes of each actor for each handler, and compares the name of a message's
/// type with that of one handler after the other.
template <class State, class... Handlers>
class shared_handlers final : public caf::detail::behavior_impl {
public:
  explicit shared_handlers(State* state) : state_(state) {
    // nop
  }

  match_case::result invoke(caf::detail::invoke_result_visitor& visit,
                            type_erased_tuple& xs) override {
    static constexpr std::array types{&typeid(typename Handlers::message)...};
    static constexpr std::array calls{&call<Handlers>...};
    auto* type = xs.size() == 1 ? xs.type(0).second : nullptr;
    auto found = std::ranges::find(types, type) - types.begin();
    // CAF's own types, and those from another shared library, are not found.
    auto result = match_case::no_match;
    for (size_t i = 0; i < calls.size() && result == match_case::no_match; ++i)
      result = calls[(found + i) % calls.size()](state_, visit, xs);
    return result;
  }

private:
  template <class Handler>
  static match_case::result call(State* state,
                                 caf::detail::invoke_result_visitor& visit,
                                 type_erased_tuple& xs) {
    return trivial_match_case<Handler>{Handler{state}}.invoke(visit, xs);
  }

  State* state_;
};

} // namespace caf::raft::detail
