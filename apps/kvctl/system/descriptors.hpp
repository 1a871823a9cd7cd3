#pragma once

// Reads and writes that wait even if the caller of kvctl has made a pipe non-blocking.

#include <sys/types.h>

#include <array>
#include <span>
#include <streambuf>
#include <string_view>

namespace kvctl {

/// @returns The number of bytes; zero at the end. If negative, `errno` has the reason.
ssize_t read_some(int fd, std::span<char> to);

/// @returns False if that fails; `errno` has the reason.
bool write_all(int fd, std::string_view text);

/// Lets a stream read a descriptor. After a failure, the stream is `bad`.
class descriptor_reader : public std::streambuf {
public:
  explicit descriptor_reader(int fd) : fd_(fd) {
    // nop
  }

private:
  int_type underflow() override;

  int fd_;
  std::array<char, 64 << 10> chunk_{};
};

} // namespace kvctl
