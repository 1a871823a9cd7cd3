#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>

/// Suppresses a leak in CAF 0.17.6: 200 bytes for each listening socket whose
/// broker ends before the I/O loop has seen the socket.
// NOLINTNEXTLINE(readability-identifier-naming): the sanitizer looks for it.
extern "C" const char* __lsan_default_suppressions();

extern "C" const char* __lsan_default_suppressions() {
  return "leak:caf::io::network::default_multiplexer::new_doorman\n";
}
