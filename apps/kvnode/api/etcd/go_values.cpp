#include "kvnode/api/etcd/go_values.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>
#include <utility>

namespace kvnode::etcd {

namespace {

constexpr std::pair<std::string_view, double> go_units[]
  = {{"ns", 1e-6}, {"us", 1e-3}, {"\u00b5s", 1e-3}, {"\u03bcs", 1e-3},
     {"ms", 1},    {"s", 1e3},   {"m", 60e3},       {"h", 3600e3}};

constexpr std::string_view decimal_characters = "0123456789.";

/// Removes the sign, and returns it as a factor.
double take_sign(std::string_view& from) {
  auto is_negative = from.starts_with('-');
  if (is_negative || from.starts_with('+'))
    from.remove_prefix(1);
  return is_negative ? -1 : 1;
}

template <class T, class... Base>
std::optional<double> parse_all(std::string_view text, Base... base) {
  T result{};
  const auto* last = text.data() + text.size();
  auto [end, error] = std::from_chars(text.data(), last, result, base...);
  if (error != std::errc{} || end != last)
    return std::nullopt;
  return static_cast<double>(result);
}

} // namespace

std::optional<double> parse_go_number(std::string_view text) {
  auto sign = take_sign(text);
  std::string digits{text};
  std::erase(digits, '_');
  if (digits.find_first_of(decimal_characters) != 0)
    return std::nullopt;
  auto result = parse_all<double>(digits);
  for (auto [prefix, base] : {std::pair{"0x", 16}, {"0o", 8}, {"0b", 2}})
    if (digits.starts_with(prefix))
      result = parse_all<uint64_t>(std::string_view{digits}.substr(2), base);
  if (!result || *result != std::floor(*result))
    return std::nullopt;
  return sign * *result;
}

std::optional<double> parse_go_time(std::string_view text) {
  auto sign = take_sign(text);
  if (text == "0")
    return 0;
  auto sum = 0.0;
  do {
    auto digits = text.substr(0, text.find_first_not_of(decimal_characters));
    text.remove_prefix(digits.size());
    auto name = text.substr(0, text.find_first_of(decimal_characters));
    text.remove_prefix(name.size());
    auto amount = parse_all<double>(digits);
    const auto* unit = std::ranges::find_if(go_units, [name](auto& x) {
      return x.first == name;
    });
    if (!amount || unit == std::end(go_units))
      return std::nullopt;
    sum += *amount * unit->second;
  } while (!text.empty());
  return sign * sum;
}

} // namespace kvnode::etcd
