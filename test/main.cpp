#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>

#include "test_file.hpp"

// Only this file knows the directory, so that ccache finds the others in any checkout.
std::string test_file(std::string_view name) {
  return std::string{TEST_SOURCE_DIR "/"}.append(name);
}

/// Suppresses a leak in CAF 0.17.6: 200 bytes for each listening socket whose
/// broker ends before the I/O loop has seen the socket.
// NOLINTNEXTLINE(readability-identifier-naming): the sanitizer looks for it.
extern "C" const char* __lsan_default_suppressions();

extern "C" const char* __lsan_default_suppressions() {
  return "leak:caf::io::network::default_multiplexer::new_doorman\n";
}
