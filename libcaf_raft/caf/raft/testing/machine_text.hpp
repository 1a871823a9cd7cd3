#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/testing/describe.hpp"
#include "caf/raft/typed_machine.hpp"

#include <functional>
#include <span>
#include <string>
#include <tuple>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>

namespace caf::raft::testing {

/// Formats the commands, queries and answers of a state machine, for example as
/// `acquire{2}`.
struct machine_text {
  using function = std::function<std::string(bytes_view)>;
  /// Formats an answer. The first argument is the command or query.
  using answer_function = std::function<std::string(bytes_view, bytes_view)>;

  function command = [](bytes_view x) { return describe(x); };
  function query = command;
  answer_function answer_to_command = [](bytes_view, bytes_view x) {
    return describe(x);
  };
  answer_function answer_to_query = answer_to_command;
};

namespace detail {

/// The name of a type without namespaces and template arguments.
std::string short_name(const std::type_info& type);

std::string number_text(double x);

template <class T>
std::string value_text(T& x);

/// An archive for `fields` that joins the members of a type with commas.
class member_texts {
public:
  template <class... Ts>
  void operator()(Ts&... xs) {
    (add(value_text(xs)), ...);
  }

  std::string joined;

private:
  void add(const std::string& text) {
    joined += (joined.empty() ? "" : ", ") + text;
  }
};

template <class T>
std::string value_text(T& x) {
  using raft::detail::field_kind;
  constexpr auto kind = raft::detail::kind_of<T>();
  if constexpr (kind == field_kind::boolean) {
    return x ? "true" : "false";
  } else if constexpr (std::is_enum_v<T>) {
    return std::to_string(static_cast<std::underlying_type_t<T>>(x));
  } else if constexpr (kind == field_kind::number) {
    return std::to_string(x);
  } else if constexpr (kind == field_kind::floating) {
    return number_text(x);
  } else if constexpr (kind == field_kind::raw) {
    return '"' + describe(std::as_bytes(std::span{x})) + '"';
  } else if constexpr (kind == field_kind::container) {
    member_texts all;
    for (auto& element : x) {
      // A copy, since the keys of a container are constant.
      typename raft::detail::element_of<T>::type copy = element;
      all(copy);
    }
    return '[' + all.joined + ']';
  } else if constexpr (kind == field_kind::optional) {
    return x ? value_text(*x) : "none";
  } else if constexpr (kind == field_kind::variant) {
    return std::visit([](auto& value) { return value_text(value); }, x);
  } else if constexpr (kind == field_kind::converted) {
    typename stored_as<T>::type stored = stored_as<T>::write(x);
    return value_text(stored);
  } else {
    using raft::detail::is_a;
    constexpr auto has_name = !is_a<T, std::pair> && !is_a<T, std::tuple>;
    member_texts all;
    raft::detail::list_members(all, x);
    return (has_name ? short_name(typeid(T)) : "") + '{' + all.joined + '}';
  }
}

/// Formats an encoded value. A type with a codec of its own is shown as bytes,
/// unless it has `fields`, too.
template <class T>
std::string encoded_text(bytes_view from) {
  if constexpr (uses_fields<codec<T>> || has_fields<member_texts, T>) {
    T value{};
    if (codec<T>::decode(from, value))
      return value_text(value);
  }
  return describe(from);
}

/// Calls `f` with the type that the first byte selects from `List`.
template <class List, class F>
std::string text_at_place(bytes_view encoded, F f) {
  std::string result;
  auto use = [&](auto type) { result = f(type); };
  if (encoded.empty() || !List::visit(std::to_integer<size_t>(encoded[0]), use))
    return describe(encoded);
  return result;
}

} // namespace detail

template <class Machine>
machine_text text_of_machine() {
  using machine = typed_machine<Machine>;
  using commands = typename machine::commands;
  using queries = typename machine::queries;
  auto text = [](bytes_view encoded) {
    return [encoded]<class T>(std::type_identity<T>) {
      return detail::encoded_text<T>(encoded.subspan(1));
    };
  };
  machine_text result;
  result.command = [text](bytes_view command) {
    return detail::text_at_place<commands>(command, text(command));
  };
  result.query = [text](bytes_view query) {
    return detail::text_at_place<queries>(query, text(query));
  };
  result.answer_to_command = [](bytes_view command, bytes_view answer) {
    return detail::text_at_place<commands>(
      command, [answer]<class C>(std::type_identity<C>) {
        using type = typename machine::template applied_type<C>;
        return detail::encoded_text<type>(answer);
      });
  };
  result.answer_to_query = [](bytes_view query, bytes_view answer) {
    return detail::text_at_place<queries>(
      query, [answer]<class Q>(std::type_identity<Q>) {
        using type = typename machine::template answer_type<Q>;
        return detail::encoded_text<type>(answer);
      });
  };
  return result;
}

} // namespace caf::raft::testing
