#pragma once

#include <bit>
#include <cstdint>
#include <limits>
#include <type_traits>

// Floating point numbers as their IEEE 754 bits.

namespace caf::raft::detail {

template <class Float>
using ieee_word = std::conditional_t<sizeof(Float) == 4, uint32_t, uint64_t>;

/// Returns the same bits for every NaN: which one an operation returns depends
/// on the processor. Looks only at the bits, since `-ffast-math` assumes that
/// there is no NaN.
template <class Float>
constexpr ieee_word<Float> to_ieee(Float x) {
  using limits = std::numeric_limits<Float>;
  using word = ieee_word<Float>;
  static_assert(limits::is_iec559 && sizeof(Float) == sizeof(word));
  constexpr auto mantissa = (word{1} << (limits::digits - 1)) - 1;
  constexpr auto infinity = (~word{0} >> 1) & ~mantissa;
  auto bits = std::bit_cast<word>(x);
  auto magnitude = bits & (~word{0} >> 1);
  return magnitude > infinity ? infinity | (mantissa + 1) / 2 : bits;
}

/// @returns Whether these are the bits of a `Float`.
template <class Float>
constexpr bool from_ieee(uint64_t bits, Float& x) {
  auto word = static_cast<ieee_word<Float>>(bits);
  x = std::bit_cast<Float>(to_ieee(std::bit_cast<Float>(word)));
  return word == bits;
}

} // namespace caf::raft::detail
