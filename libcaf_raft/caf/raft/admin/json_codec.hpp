#pragma once

// The JSON of the types that fields.hpp supports (docs/library/json.md). The codec of each
// kind has `shape`, `read` and `write`. The latter takes a mutable value, as `fields` does.

#include "caf/raft/admin/json_values.hpp"
#include "caf/raft/fields.hpp"

#include <limits>

namespace caf::raft::admin {

/// Stands for any archive of `json_fields`.
struct json_archive {
  template <class T>
  void operator()(std::string_view, T&) const {
    // nop
  }
};

/// A type that names its members itself.
template <class T>
concept has_json_fields = requires(json_archive& ar, T& x) {
  json_fields(ar, x);
};

/// Converts to `T`, or else only to its bases.
template <class T, bool ToItself>
struct json_argument {
  template <class U>
  requires(std::is_base_of_v<U, T>&& std::is_same_v<U, T> == ToItself)
  operator U&() const;
};

/// A derived type whose members the `json_fields` of its base would leave out.
template <class T>
constexpr bool names_only_its_base() {
  if constexpr (!has_json_fields<json_argument<
                  T, false>> || has_json_fields<json_argument<T, true>>)
    return false;
  else if constexpr (std::is_aggregate_v<T>)
    return detail::count_members<T>() > 1;
  else
    return true;
}

/// Marks a type that has the JSON of its `stored_as`.
struct json_converted {};

template <class T>
constexpr auto json_kind_of() {
  if constexpr (has_json_fields<T>)
    return json_kind::record; // NOLINT(bugprone-branch-clone)
  else if constexpr (std::is_same_v<T, std::monostate>)
    return json_kind::null;
  else if constexpr (std::is_same_v<T, bool>)
    return json_kind::boolean;
  else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>)
    return json_kind::integer;
  else if constexpr (std::is_same_v<T, std::string>)
    return json_kind::string;
  else if constexpr (requires { typename stored_as<T>::type; })
    return json_converted{};
  else if constexpr (std::is_floating_point_v<T>)
    return json_kind::number;
  else if constexpr (detail::kind_of<T>() == detail::field_kind::raw)
    return json_kind::binary;
  else if constexpr (detail::is_a<T, std::optional>)
    return json_kind::optional;
  else if constexpr (detail::is_a<T, std::variant>)
    return json_kind::variant;
  else if constexpr (detail::tuple_like<T>)
    return json_kind::tuple;
  else if constexpr (detail::keyed<T>)
    return detail::keyed_map<
             T> && std::is_same_v<typename T::key_type, std::string>
             ? json_kind::map
             : json_kind::set;
  else if constexpr (detail::is_array<T> || detail::sequence<T>)
    return json_kind::list;
  else
    return json_kind::record;
}

/// The codec of a `json_converted` type. The others follow.
template <class T, auto Kind = json_kind_of<T>()>
struct json_codec {
  using stored = typename stored_as<T>::type;

  static json_shape shape() {
    return json_codec<stored>::shape();
  }

  static void read(const json_input& in, T& x) {
    stored value = stored_as<T>::write(x);
    json_codec<stored>::read(in, value);
    if (!stored_as<T>::read(value, x))
      in.place.fail("this value is not valid");
  }

  static void write(const json_output& out, T& x) {
    stored value = stored_as<T>::write(x);
    json_codec<stored>::write(out, value);
  }
};

template <class T>
const json_shape& shape_of() {
  static const json_shape result = json_codec<T>::shape();
  return result;
}

/// Fields that the input lacks keep their values.
/// @throws json_error
template <class T>
void read_json(const json_input& in, T& x) {
  json_codec<T>::read(in, x);
}

/// @throws json_error
template <class T>
void write_json(const json_output& out, T& x) {
  json_codec<T>::write(out, x);
}

template <class T>
std::string json_name_of() {
  if constexpr (requires { std::string{T::json_name}; })
    return std::string{T::json_name};
  else
    return detail::last_name(detail::signature_of<T>());
}

// -- single values ------------------------------------------------------------

template <class T>
struct json_codec<T, json_kind::null> {
  static json_shape shape() {
    return {json_kind::null};
  }

  static void read(const json_input& in, T&) {
    if (!in.is_null())
      in.place.fail("expected null");
  }

  static void write(const json_output& out, T) {
    out.to += "null";
  }
};

template <class T>
struct json_codec<T, json_kind::boolean> {
  static json_shape shape() {
    return {json_kind::boolean};
  }

  static void read(const json_input& in, T& x) {
    x = in.boolean();
  }

  static void write(const json_output& out, T x) {
    out.to += x ? "true" : "false";
  }
};

template <class T>
struct json_codec<T, json_kind::integer> {
  using integer =
    typename std::conditional_t<std::is_enum_v<T>, std::underlying_type<T>,
                                std::type_identity<T>>::type;
  using limits = std::numeric_limits<integer>;

  static json_shape shape() {
    return {.kind = json_kind::integer,
            .name = std::is_enum_v<T> ? json_name_of<T>() : "",
            .min = limits::min(),
            .max = limits::max()};
  }

  static void read(const json_input& in, T& x) {
    x = static_cast<T>(
      static_cast<integer>(in.integer(limits::min(), limits::max())));
  }

  static void write(const json_output& out, T x) {
    out.to += std::to_string(static_cast<integer>(x));
  }
};

template <class T>
struct json_codec<T, json_kind::number> {
  static json_shape shape() {
    return {json_kind::number};
  }

  static void read(const json_input& in, T& x) {
    x = static_cast<T>(in.number(std::numeric_limits<T>::max()));
  }

  static void write(const json_output& out, T x) {
    out.number(x);
  }
};

template <class T>
struct json_codec<T, json_kind::string> {
  static json_shape shape() {
    return {json_kind::string};
  }

  static void read(const json_input& in, T& x) {
    x = in.text();
  }

  static void write(const json_output& out, T& x) {
    out.text(x);
  }
};

template <class T>
struct json_codec<T, json_kind::binary> {
  static json_shape shape() {
    return {json_kind::binary};
  }

  static void read(const json_input& in, T& x) {
    if constexpr (detail::is_array<T>) {
      auto all = in.binary();
      if (all.size() != x.size())
        in.place.fail("expected " + std::to_string(x.size()) + " bytes");
      std::copy(all.begin(), all.end(), x.begin());
    } else {
      x = in.binary();
    }
  }

  static void write(const json_output& out, T& x) {
    out.binary(x);
  }
};

// -- alternatives -------------------------------------------------------------

template <class T>
struct json_codec<std::optional<T>, json_kind::optional> {
  static_assert(
    !detail::is_a<T, std::optional> && !std::is_same_v<T, std::monostate>,
    "JSON has only one null: use a variant in place of nested optionals");

  static json_shape shape() {
    return {.kind = json_kind::optional, .parts = {&shape_of<T>}};
  }

  static void read(const json_input& in, std::optional<T>& x) {
    if (in.is_null())
      x.reset();
    else
      admin::read_json(in, x.emplace());
  }

  static void write(const json_output& out, std::optional<T>& x) {
    if (x)
      admin::write_json(out, *x);
    else
      out.to += "null";
  }
};

template <class... Ts>
struct json_codec<std::variant<Ts...>, json_kind::variant> {
  using type = std::variant<Ts...>;

  static json_shape shape() {
    json_shape result{.kind = json_kind::variant, .parts = {&shape_of<Ts>...}};
    result.names = names_of(result.parts);
    return result;
  }

  static void read(const json_input& in, type& x) {
    auto content = in.only_field();
    auto chosen = content.position_in(shape_of<type>().names);
    auto read_chosen = [&]<size_t... Is>(std::index_sequence<Is...>) {
      ((chosen == Is ? admin::read_json(content, x.template emplace<Is>())
                     : void()),
       ...);
    };
    read_chosen(std::index_sequence_for<Ts...>{});
  }

  static void write(const json_output& out, type& x) {
    out.to += '{';
    auto content = out.field(shape_of<type>().names.at(x.index()));
    std::visit([&](auto& y) { admin::write_json(content, y); }, x);
    out.to += '}';
  }
};

// -- containers ---------------------------------------------------------------

template <class T>
struct json_codec<T, json_kind::list> {
  static json_shape shape() {
    json_shape result{.kind = json_kind::list,
                      .parts = {&shape_of<typename T::value_type>}};
    if constexpr (detail::is_array<T>)
      result.max = result.min = std::tuple_size_v<T>;
    return result;
  }

  static void read(const json_input& in, T& xs) {
    if constexpr (detail::is_array<T>) {
      in.each_element(xs.size(), [&](const json_input& x) {
        admin::read_json(x, xs[x.place.index]);
      });
    } else {
      xs.clear();
      in.each_element(SIZE_MAX, [&](const json_input& x) {
        admin::read_json(x, xs.emplace_back());
      });
    }
  }

  static void write(const json_output& out, T& xs) {
    out.to += '[';
    size_t i = 0;
    for (auto& x : xs)
      admin::write_json(out.element(i++), x);
    out.to += ']';
  }
};

/// Also for maps whose keys are no strings.
template <class T>
struct json_codec<T, json_kind::set> {
  using element = typename detail::element_of<T>::type;

  static json_shape shape() {
    return {.kind = json_kind::set, .parts = {&shape_of<element>}};
  }

  static void read(const json_input& in, T& xs) {
    xs.clear();
    in.each_element(SIZE_MAX, [&](const json_input& x) {
      element value{};
      admin::read_json(x, value);
      if (!xs.insert(std::move(value)).second)
        x.place.fail("this key occurs twice");
    });
  }

  static void write(const json_output& out, T& xs) {
    out.to += '[';
    size_t i = 0;
    for (element x : xs)
      admin::write_json(out.element(i++), x);
    out.to += ']';
  }
};

template <class T>
struct json_codec<T, json_kind::map> {
  static json_shape shape() {
    return {.kind = json_kind::map,
            .parts = {&shape_of<typename T::mapped_type>}};
  }

  static void read(const json_input& in, T& xs) {
    xs.clear();
    in.each_field([&](const json_input& x) {
      admin::read_json(x, xs[std::string{x.place.name}]);
    });
  }

  static void write(const json_output& out, T& xs) {
    out.to += '{';
    for (auto& [name, x] : xs)
      admin::write_json(out.field(name), x);
    out.to += '}';
  }
};

// -- types with members -------------------------------------------------------

/// Calls `fun` with the position and the value of each element of a tuple.
template <class Tuple, class F>
void for_each_part(Tuple& xs, const F& fun) {
  size_t i = 0;
  std::apply([&](auto&... x) { (fun(i++, x), ...); }, xs);
}

template <template <class...> class Tuple, class... Ts>
struct json_codec<Tuple<Ts...>, json_kind::tuple> {
  static json_shape shape() {
    return {.kind = json_kind::tuple, .parts = {&shape_of<Ts>...}};
  }

  static void read(const json_input& in, Tuple<Ts...>& xs) {
    in.each_element(sizeof...(Ts), [&](const json_input& from) {
      admin::for_each_part(xs, [&](size_t i, auto& x) {
        if (i == from.place.index)
          admin::read_json(from, x);
      });
    });
  }

  static void write(const json_output& out, Tuple<Ts...>& xs) {
    out.to += '[';
    admin::for_each_part(xs, [&](size_t i, auto& x) {
      admin::write_json(out.element(i), x);
    });
    out.to += ']';
  }
};

template <class T>
struct json_codec<T, json_kind::record> {
  static_assert(
    has_json_fields<T> || detail::plain_struct<T>,
    "JSON needs the names of the members of this type: give it template "
    "<class Archive> friend void json_fields(Archive& ar, T& x), which "
    "calls ar(\"name\", x.member) for each");
  static_assert(
    !names_only_its_base<T>(),
    "a derived type with members or constructors needs json_fields of its own");

  static json_shape shape() {
    json_shape result{json_kind::record, json_name_of<T>()};
    detail::on_heap<T> sample{new T()};
    visit(*sample.value, [&]<class Member>(std::string_view name, Member&) {
      result.names.emplace_back(name);
      result.parts.push_back(&shape_of<Member>);
    });
    return result;
  }

  static void read(const json_input& in, T& x) {
    in.each_field([&](const json_input& from) {
      auto chosen = from.position_in(shape_of<T>().names);
      size_t i = 0;
      visit(x, [&](std::string_view, auto& member) {
        if (i++ == chosen)
          admin::read_json(from, member);
      });
    });
  }

  static void write(const json_output& out, T& x) {
    out.to += '{';
    visit(x, [&](std::string_view name, auto& member) {
      admin::write_json(out.field(name), member);
    });
    out.to += '}';
  }

private:
  template <class F>
  static void visit(T& x, F fun) {
    if constexpr (has_json_fields<T>) {
      json_fields(fun, x);
    } else if constexpr (detail::plain_struct<T>) {
      static const auto names
        = member_names(std::make_index_sequence<detail::count_members<T>()>{});
      auto members = detail::tied_members(x);
      admin::for_each_part(members,
                           [&](size_t i, auto& y) { fun(names[i], y); });
    }
  }

  template <size_t... Is>
  static std::vector<std::string> member_names(std::index_sequence<Is...>) {
    return {detail::last_name(detail::member_signature<T, Is>())...};
  }
};

} // namespace caf::raft::admin
