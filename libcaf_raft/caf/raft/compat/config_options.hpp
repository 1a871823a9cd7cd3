#pragma once

// Only node/options.cpp includes this file.

#include <caf/config.hpp>
#include <caf/config_option_set.hpp>
#include <caf/make_config_option.hpp>

#include <cstring>

namespace caf::raft::detail {

#if CAF_MAJOR_VERSION < 1

/// The functions for options of a type. CAF has such an object, too: a static
/// variable of a template, which programs share with the library of CAF. If g++
/// has compiled one and clang the other, each initializes only a part of it.
template <class T>
const config_option::meta_state* option_functions() {
  using trait = select_config_value_access_t<T>;
  static const config_option::meta_state result{
    caf::detail::check_impl<T>, caf::detail::store_impl<T>,
    caf::detail::get_impl<T>, caf::detail::parse_impl_delegate<T>,
    trait::type_name()};
  return &result;
}

#endif

/// Adds options of one category, each with the variable that it sets.
struct option_adder {
  template <class T>
  option_adder& add(T& variable, const char* name, const char* description) {
    return add_for(&variable, name, description);
  }

  /// @param variable Null: the value is only in the content of the configuration.
  template <class T>
  option_adder&
  add_for(T* variable, const char* name, const char* description) {
#if CAF_MAJOR_VERSION < 1
    auto text = [](const char* x) { return string_view{x, std::strlen(x)}; };
    to.add(config_option{text(category), text(name), text(description),
                         option_functions<T>(), variable});
#else
    if (variable == nullptr)
      to.add<T>(category, name, description);
    else
      to.add(*variable, category, name, description);
#endif
    return *this;
  }

  config_option_set& to;
  const char* category;
};

} // namespace caf::raft::detail
