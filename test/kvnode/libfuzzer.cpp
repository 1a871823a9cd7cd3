// The program of scripts/fuzz. FUZZ_TARGET names a target, and FUZZ_CORPUS the directory
// for its samples. Without a target, it lists all.

#include "kvnode/fuzz/fuzz_targets.hpp"

#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <iostream>

namespace {

bool (*take_input)(std::string_view) = nullptr;

} // namespace

// NOLINTBEGIN(readability-identifier-naming): libFuzzer has chosen the names.
extern "C" int LLVMFuzzerInitialize(int*, char***) {
  const char* wanted = std::getenv("FUZZ_TARGET");
  const char* corpus = std::getenv("FUZZ_CORPUS");
  for (auto& x : kvnode::testing::fuzz_targets()) {
    if (wanted == nullptr)
      std::cout << x.name << '\n';
    if (wanted == nullptr || x.name != wanted)
      continue;
    take_input = x.take;
    for (size_t i = 0; corpus != nullptr && i < x.samples.size(); ++i)
      std::ofstream{corpus + ("/sample-" + std::to_string(i))} << x.samples[i];
  }
  if (take_input == nullptr)
    std::exit(wanted == nullptr ? EXIT_SUCCESS : EXIT_FAILURE);
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  take_input({reinterpret_cast<const char*>(data), size});
  return 0;
}
// NOLINTEND(readability-identifier-naming)
