#include "caf/raft/compat/local_message.hpp"

#if CAF_MAJOR_VERSION < 1

#  include <caf/detail/dynamic_message_data.hpp>
#  include <caf/make_counted.hpp>
#  include <caf/type_erased_tuple.hpp>
#  include <caf/type_erased_value.hpp>

namespace caf::raft::detail {

template struct value_functions<bool>;
template struct value_functions<int32_t>;
template struct value_functions<uint32_t>;
template struct value_functions<int64_t>;
template struct value_functions<uint64_t>;
template struct value_functions<double>;
template struct value_functions<std::string>;

namespace {

/// For objects that have a value behind them, in the same allocation.
struct with_room {
  static void* operator new(size_t size, const value_type& type) {
    return ::operator new(size + type.alignment - 1 + type.size);
  }

  static void operator delete(void* ptr, const value_type&) {
    ::operator delete(ptr);
  }

  // NOLINTNEXTLINE(misc-new-delete-overloads): the pair of the one above.
  static void operator delete(void* ptr) {
    ::operator delete(ptr);
  }
};

/// Owns a value of any type, in memory that belongs to another object.
class held_value : public type_erased_value {
public:
  /// @param room The end of an object `with_room`.
  held_value(void* room, const value_source& x) : type_(*x.type) {
    auto space = type_.alignment - 1 + type_.size;
    value_ = std::align(type_.alignment, type_.size, room, space);
    if (x.may_move)
      type_.move(value_, const_cast<void*>(x.value));
    else
      type_.copy(value_, x.value);
  }

  held_value(const held_value&) = delete;
  held_value& operator=(const held_value&) = delete;

  ~held_value() override {
    type_.destroy(value_);
  }

  void* get_mutable() final {
    return value_;
  }

  const void* get() const final {
    return value_;
  }

  rtti_pair type() const final {
    auto [number, info] = type_.tag;
    return {number, number == 0 ? info : nullptr};
  }

  caf::error load(deserializer& source) final {
    return type_.format ? type_.format->load(source, value_) : caf::error{};
  }

  caf::error save(serializer& sink) const final {
    return type_.format ? type_.format->save(sink, value_) : caf::error{};
  }

  std::string stringify() const final {
    return type_.format ? type_.format->print(value_) : type_.tag.info->name();
  }

  type_erased_value_ptr copy() const final;

private:
  const value_type& type_;
  void* value_;
};

/// An element of a `message`.
class lone_value final : public held_value, public with_room {
public:
  static type_erased_value_ptr make(const value_source& x) {
    return type_erased_value_ptr{new (*x.type) lone_value(x)};
  }

private:
  explicit lone_value(const value_source& x) : held_value(this + 1, x) {
    // nop
  }
};

type_erased_value_ptr held_value::copy() const {
  return lone_value::make({&type_, value_, false});
}

/// A message with one value, in one allocation.
class local_message final : public mailbox_element,
                            public type_erased_tuple,
                            public with_room {
public:
  local_message(strong_actor_ptr&& from, message_id id, const value_source& x)
    : mailbox_element(std::move(from), id, {}),
      value_(this + 1, x) {
    // nop
  }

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
    return value_.get_mutable();
  }

  caf::error load(size_t, deserializer& source) override {
    return value_.load(source);
  }

  size_t size() const noexcept override {
    return 1;
  }

  uint32_t type_token() const noexcept override {
    return add_to_type_token(make_type_token<>(), value_.type().first);
  }

  rtti_pair type(size_t) const noexcept override {
    return value_.type();
  }

  const void* get(size_t) const noexcept override {
    return value_.get();
  }

  std::string stringify(size_t) const override {
    return value_.stringify();
  }

  type_erased_value_ptr copy(size_t) const override {
    return value_.copy();
  }

  caf::error save(size_t, serializer& sink) const override {
    return value_.save(sink);
  }

private:
  held_value value_;
};

} // namespace

mailbox_element_ptr parcel_of_value(strong_actor_ptr from, message_id id,
                                    value_source x) {
  return mailbox_element_ptr{new (*x.type)
                               local_message(std::move(from), id, x)};
}

caf::message message_of_values(std::initializer_list<value_source> xs) {
  auto data = make_counted<caf::detail::dynamic_message_data>();
  for (const auto& x : xs)
    data->append(lone_value::make(x));
  return caf::message{
    caf::detail::message_data::cow_ptr{data.release(), false}};
}

} // namespace caf::raft::detail

#endif
