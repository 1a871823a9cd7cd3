#include "kvctl/system/descriptors.hpp"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace kvctl {

namespace {

/// Returns whether to repeat a call that has failed, and waits until it can succeed.
bool is_worth_repeating(int fd, short events) {
  pollfd wanted{fd, events, 0};
  return (errno == EAGAIN && ::poll(&wanted, 1, -1) >= 0) || errno == EINTR;
}

} // namespace

ssize_t read_some(int fd, std::span<char> to) {
  for (;;) {
    auto n = ::read(fd, to.data(), to.size());
    if (n >= 0 || !is_worth_repeating(fd, POLLIN))
      return n;
  }
}

bool write_all(int fd, std::string_view text) {
  while (!text.empty()) {
    auto n = ::write(fd, text.data(), text.size());
    if (n >= 0)
      text.remove_prefix(static_cast<size_t>(n));
    else if (!is_worth_repeating(fd, POLLOUT))
      return false;
  }
  return true;
}

descriptor_reader::int_type descriptor_reader::underflow() {
  auto n = read_some(fd_, chunk_);
  if (n < 0)
    throw std::system_error{errno, std::generic_category()};
  setg(chunk_.data(), chunk_.data(), chunk_.data() + n);
  return n == 0 ? traits_type::eof() : traits_type::to_int_type(chunk_[0]);
}

} // namespace kvctl
