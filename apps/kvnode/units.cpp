#include "kvnode/units.hpp"

#include "kvnode/text.hpp"

#include <algorithm>
#include <cctype>
#include <span>

namespace kvnode {

namespace {

struct unit {
  std::string_view name;
  uint64_t factor;
};

constexpr uint64_t largest_amount = uint64_t{1} << 53;

// Both tables begin with the units for output, the largest first.

constexpr unit time_units[] = {{"d", 86'400'000}, {"h", 3'600'000},
                               {"m", 60'000},     {"s", 1000},
                               {"ms", 1},         {"min", 60'000}};

// clang-format off
constexpr unit size_units[] = {
  {"PiB", 1ULL << 50}, {"TiB", 1ULL << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10},
  {"B", 1},
  {"Pi", 1ULL << 50}, {"Ti", 1ULL << 40}, {"Gi", 1 << 30}, {"Mi", 1 << 20}, {"Ki", 1 << 10},
  {"P", 1ULL << 50}, {"T", 1ULL << 40}, {"G", 1 << 30}, {"M", 1 << 20}, {"K", 1 << 10},
  {"PB", 1'000'000'000'000'000}, {"TB", 1'000'000'000'000}, {"GB", 1'000'000'000},
  {"MB", 1'000'000}, {"kB", 1000},
};
// clang-format on

/// Removes the characters at the beginning for which `fits` holds, and returns them.
template <class Fits>
std::string_view take_while(std::string_view& from, Fits fits) {
  auto end = std::ranges::find_if_not(from,
                                      [&](unsigned char x) { return fits(x); });
  auto result = from.substr(0, static_cast<size_t>(end - from.begin()));
  from.remove_prefix(result.size());
  return result;
}

/// A number with at most three decimals, and the name of its unit.
struct amount {
  uint64_t whole = 0;
  uint64_t thousandths = 0;
  std::string_view unit_name{};

  /// Rounds down.
  std::optional<uint64_t> times(uint64_t factor) const {
    if (whole > largest_amount / factor)
      return std::nullopt;
    return whole * factor + thousandths * factor / 1000;
  }
};

std::optional<amount> take_amount(std::string_view& from) {
  auto is_digit = [](unsigned char x) { return std::isdigit(x) != 0; };
  auto whole = parse_number(take_while(from, is_digit));
  if (!whole)
    return std::nullopt;
  amount result{.whole = *whole};
  if (from.starts_with('.')) {
    from.remove_prefix(1);
    std::string decimals{take_while(from, is_digit)};
    if (decimals.empty() || decimals.size() > 3)
      return std::nullopt;
    decimals.resize(3, '0');
    result.thousandths = parse_number(decimals).value_or(0);
  }
  take_while(from, [](unsigned char x) { return x == ' '; });
  result.unit_name
    = take_while(from, [](unsigned char x) { return std::isalpha(x) != 0; });
  return result;
}

std::string with_unit(uint64_t x, std::span<const unit> units) {
  if (x == 0)
    return "0";
  auto found = std::ranges::find_if(units,
                                    [=](auto& y) { return x % y.factor == 0; });
  return std::to_string(x / found->factor).append(found->name);
}

} // namespace

std::optional<std::chrono::milliseconds>
parse_time(std::string_view text, std::chrono::milliseconds bare_unit) {
  std::optional<uint64_t> sum = 0;
  if (auto bare = parse_number(text)) {
    sum
      = amount{.whole = *bare}.times(static_cast<uint64_t>(bare_unit.count()));
  } else {
    do {
      auto next = take_amount(text);
      if (!next)
        return std::nullopt;
      // Case matters: `1M` may be meant as a month.
      auto* found = std::ranges::find(time_units, next->unit_name, &unit::name);
      if (found == std::end(time_units)
          || next->thousandths * found->factor % 1000 != 0)
        return std::nullopt;
      *sum += next->times(found->factor).value_or(largest_amount + 1);
    } while (!text.empty() && *sum <= largest_amount);
  }
  if (!sum || *sum > largest_amount)
    return std::nullopt;
  return std::chrono::milliseconds(*sum);
}

std::optional<uint64_t> parse_size(std::string_view text) {
  if (auto bare = parse_number(text))
    return amount{.whole = *bare}.times(1);
  auto size = take_amount(text);
  if (!size || !text.empty())
    return std::nullopt;
  auto lower = [](unsigned char x) { return std::tolower(x); };
  for (auto [name, factor] : size_units)
    if (std::ranges::equal(name, size->unit_name, {}, lower, lower))
      return size->times(factor);
  return std::nullopt;
}

std::string time_with_unit(std::chrono::milliseconds x) {
  return with_unit(static_cast<uint64_t>(x.count()), time_units);
}

std::string size_with_unit(uint64_t bytes) {
  return with_unit(bytes, size_units);
}

} // namespace kvnode
