#include "kvnode/options/option_variables.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

namespace kvnode {

namespace {

bool is_given(const std::vector<std::string>& arguments,
              const std::string& option) {
  return std::any_of(arguments.begin(), arguments.end(), [&](auto& x) {
    return x == option || x.starts_with(option + "=");
  });
}

/// Replaces a word that consists of letters and dashes.
void replace_word(std::string& text, const std::string& from,
                  const std::string& to) {
  auto goes_on = [&](size_t at) {
    return at < text.size()
           && (std::isalnum(static_cast<unsigned char>(text[at])) != 0
               || text[at] == '-');
  };
  for (auto at = text.find(from); at != text.npos; at = text.find(from, at)) {
    if (goes_on(at + from.size())) {
      at += from.size();
    } else {
      text.replace(at, from.size(), to);
      at += to.size();
    }
  }
}

} // namespace

option_variables::option_variables(const CLI::App& app,
                                   const std::vector<std::string>& arguments,
                                   const environment& variables) {
  // These only print something, whatever the variables are.
  auto asks = is_given(arguments, "--help") || is_given(arguments, "-h")
              || is_given(arguments, "--version");
  if (!variables || asks)
    return;
  for (auto* x : app.get_options()) {
    auto option = x->get_name();
    auto is_option = x->get_configurable() || x == app.get_config_ptr();
    if (!is_option || is_given(arguments, option))
      continue;
    auto name = variable_for(option);
    auto* value = variable_value(variables, option);
    if (value == nullptr)
      continue;
    found_.push_back({option, name});
    arguments_.push_back(option + "=" + value);
  }
}

std::string option_variables::with_names(std::string message) const {
  for (auto& x : found_)
    replace_word(message, x.option, x.name);
  return message;
}

} // namespace kvnode
