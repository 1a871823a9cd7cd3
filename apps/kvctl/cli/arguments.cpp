#include "kvctl/cli/arguments.hpp"

#include "kvnode/text.hpp"
#include "kvnode/units.hpp"

#include <fmt/format.h>

namespace kvctl {

constexpr size_t max_key_size = 4096;

constexpr std::chrono::seconds max_ttl{9'000'000'000};

void refuse(const char* name, std::string_view value,
            std::string_view expected) {
  throw bad_argument{
    fmt::format("{}: '{}' is not valid. Expected {}", name, value, expected)};
}

uint64_t number_in(const arguments& args, const char* name, uint64_t least) {
  if (!args.has(name))
    return 0;
  auto result = kvnode::parse_number(args.text(name));
  if (!result || *result < least)
    refuse(name, args.text(name),
           fmt::format("a whole number from {} to {}", least, UINT64_MAX));
  return *result;
}

uint64_t ttl_in(const arguments& args, const char* name, bool up_to_a_day) {
  if (!args.has(name))
    return 0;
  constexpr std::chrono::seconds second{1};
  auto time = kvnode::parse_time(args.text(name), second);
  if (!time || *time < second || (*time % second).count() != 0
      || *time > (up_to_a_day ? one_day : max_ttl))
    refuse(name, args.text(name),
           fmt::format("whole seconds with a unit, such as 30s, 5m or 2h{}",
                       up_to_a_day ? ", up to a day" : ""));
  return static_cast<uint64_t>(*time / second);
}

std::string consistency_in(const arguments& args) {
  auto name = args.text("--consistency", "linearizable");
  auto mode = kvnode::parse_read_mode(name);
  if (!mode)
    refuse("--consistency", name,
           "linearizable, lease, at-least:VERSION, at-most:TIME or local");
  if (mode->kind != caf::raft::read_as::kind::at_most)
    return name;
  return fmt::format("at-most:{}", mode->age / std::chrono::milliseconds{1});
}

void check_key(const arguments& args, const char* name) {
  auto size = args.text(name).size();
  if (!args.is_set("--prefix") && (size == 0 || size > max_key_size))
    throw bad_argument{fmt::format("{}: it has {} bytes. Expected 1 to {}",
                                   name, size, max_key_size)};
}

void check_lease(const arguments& args, const char* name) {
  auto id = args.text(name);
  if (kvnode::parse_number(id.substr(id.starts_with('-') ? 1 : 0)).value_or(0)
      == 0)
    refuse(name, id,
           "the id of a lease as a decimal number. printf %d 0xID converts one "
           "of etcdctl");
}

void check_member_id(const arguments& args, const char* name) {
  if (args.has(name) && kvnode::parse_number(args.text(name)).value_or(0) == 0)
    refuse(name, args.text(name), "the id of a member");
}

} // namespace kvctl
