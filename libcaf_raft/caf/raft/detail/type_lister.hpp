#pragma once

#include "caf/raft/detail/field_kinds.hpp"
#include "caf/raft/detail/members.hpp"
#include "caf/raft/detail/type_tree.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace caf::raft::detail {

/// Returns a text that ends with the name of the type.
template <class T>
const char* signature_of() {
  return __PRETTY_FUNCTION__;
}

/// The part of `type_lister` that is the same for all types.
class type_listing {
public:
  /// @param to Gets a part for each call of `add`.
  explicit type_listing(type_tree& to);

  ~type_listing();

protected:
  /// Adds a part for a type, and lets `describe` fill it in.
  /// @param is_named Whether all compilers have the same name for the type.
  void add_part(const char* signature, bool is_named,
                void (*describe)(type_listing&, void*), void* value);

  /// Adds a part that has only a kind.
  void add_plain(std::string_view kind);

  /// The type that is being described.
  type_tree* at_;

private:
  /// The signatures of that type and of those that contain it.
  std::vector<std::string_view> open_;
};

/// A new object, which may be too large for the stack. `std::unique_ptr` takes long
/// to compile.
template <class T>
struct on_heap {
  ~on_heap() {
    delete value;
  }

  T* value;
};

constexpr size_t max_bytes_on_stack = 16 << 10;

/// Describes how fields.hpp encodes types.
/// @tparam Reader `field_reader`: the `fields` of an application need not take
///                other archives, and must accept new objects with this one.
template <class Reader>
class type_lister : public type_listing {
public:
  using type_listing::type_listing;

  template <class T>
  void add(T& x) {
    auto describe = [](type_listing& self, void* value) {
      static_cast<type_lister&>(self).describe(*static_cast<T*>(value));
    };
    add_part(signature_of<T>(),
             std::is_enum_v<T> || kind_of<T>() == field_kind::record, describe,
             const_cast<std::remove_const_t<T>*>(std::addressof(x)));
  }

  /// Adds what a `fields` has passed to its archive, and ends that function by
  /// an exception: the rest of it may rely on values that were read.
  /// @param record The object of that `fields`.
  template <class... Ts>
  void add_members(bytes_view record, Ts&... xs) {
    [[maybe_unused]] auto is_member = [&](const void* x) {
      return !std::less<const void*>{}(x, record.data())
             && !std::less<const void*>{}(record.data() + record.size(), x);
    };
    // Anything else, such as a count, is part of an encoding of its own.
    if ((is_member(std::addressof(xs)) && ...)) {
      at_->kind = "struct";
      (add(xs), ...);
    }
    throw listed{};
  }

  /// Adds a type by a new object of it.
  template <class T>
  void add_new() {
    if constexpr (std::default_initializable<T>)
      add(*on_heap<T>{new T()}.value);
    else
      add_plain(type_tree::any);
  }

private:
  struct listed {};

  template <class T>
  void describe(T& x) {
    constexpr auto kind = kind_of<T>();
    if constexpr (kind == field_kind::boolean) {
      at_->kind = "bool";
    } else if constexpr (kind == field_kind::number) {
      at_->kind = "integer";
    } else if constexpr (kind == field_kind::floating) {
      at_->kind = sizeof(T) == sizeof(float) ? "float" : "double";
    } else if constexpr (kind == field_kind::raw) {
      at_->kind = "string";
    } else if constexpr (kind == field_kind::container
                         || kind == field_kind::optional) {
      at_->kind = kind == field_kind::optional ? "optional" : "list";
      add_new<typename element_of<T>::type>();
    } else if constexpr (kind == field_kind::variant) {
      describe_variant(x);
    } else if constexpr (kind == field_kind::converted) {
      typename stored_as<T>::type stored = stored_as<T>::write(x);
      describe(stored);
      if constexpr (is_a<T, std::chrono::duration>)
        add_plain(std::to_string(T::period::num) + "s_by_"
                  + std::to_string(T::period::den));
    } else if constexpr (kind == field_kind::record) {
      describe_record(x);
    }
  }

  void describe(std::monostate&) {
    at_->kind = "nothing";
  }

  template <class... Ts>
  void describe_variant(std::variant<Ts...>&) {
    at_->kind = "variant";
    (add_new<Ts>(), ...);
    name_by_types(at_->parts);
  }

  template <class T>
  void describe_record(T& x) {
    Reader members{*this, std::as_bytes(std::span{std::addressof(x), 1})};
    // Nothing could stop such a function.
    if constexpr (requires { requires noexcept(fields(members, x)); })
      return;
    try {
      list_members(members, x);
      at_->kind = "struct";
    } catch (const listed&) {
      name_by_types(at_->parts);
    }
    if constexpr (plain_struct<T> && !has_fields<Reader, T>)
      name_members<T>(std::make_index_sequence<count_members<T>()>{});
  }

  template <class T, size_t... Is>
  void name_members(std::index_sequence<Is...>) {
    ((at_->parts[Is].name = last_name(member_signature<T, Is>())), ...);
  }
};

/// The description of a state machine (type_tree.hpp) while it is made.
struct machine_description {
  machine_description();
  ~machine_description();

  /// Adds a value whose encoding is not known to a section.
  static void add_unknown(type_tree& section);

  /// @param machine The `signature_of` the state machine.
  std::string text(const char* machine);

  type_tree commands;
  type_tree state;
  type_tree queries;
  type_tree results;
  type_tree answers;
};

} // namespace caf::raft::detail
