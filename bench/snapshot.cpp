// Measures how long a snapshot of N keys delays writes, and how long it takes
// to load. Uses only the store of kvnode, without disk and network.

#include "lib/figures.hpp"

#include "kvnode/store/kv_store.hpp"

#include <CLI/CLI.hpp>

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <random>
#include <stdexcept>

using namespace bench;
using namespace kvnode;

namespace {

constexpr size_t value_bytes = 256;
constexpr size_t piece_bytes = 256 << 10;

struct snapshot_options : options {
  size_t keys = 1'000'000;
};

using steady = std::chrono::steady_clock;

double ms_since(steady::time_point start) {
  return std::chrono::duration<double, std::milli>(steady::now() - start)
    .count();
}

/// The resident memory of this process.
double resident_mib() {
  std::ifstream in{"/proc/self/statm"};
  size_t all = 0;
  size_t resident = 0;
  in >> all >> resident;
  return static_cast<double>(resident)
         * static_cast<double>(sysconf(_SC_PAGESIZE)) / (1 << 20);
}

/// A store with its keys, and the writes to it.
class load {
public:
  explicit load(size_t keys) : keys_(keys) {
    for (size_t i = 0; i < keys; ++i)
      put(i);
  }

  /// Overwrites random keys.
  /// @returns The average time of a write in microseconds.
  double overwrite(size_t count) {
    std::vector<raft::bytes> commands;
    commands.reserve(count);
    for (size_t i = 0; i < count; ++i)
      commands.push_back(command_for(rng_() % keys_));
    auto start = steady::now();
    for (auto& x : commands)
      store.apply(++last_, x);
    return 1000 * ms_since(start) / static_cast<double>(count);
  }

  kv_store store;

private:
  raft::bytes command_for(size_t i) {
    auto key = fmt::format("key-{:012}", i * 7919 % keys_);
    return encode(command{command::op_t::put, key, raft::as_bytes(value_), {}});
  }

  void put(size_t i) {
    store.apply(++last_, command_for(i));
  }

  size_t keys_;
  std::string value_ = std::string(value_bytes, 'v');
  raft::index_t last_;
  std::mt19937_64 rng_{1};
};

using pieces = std::vector<raft::bytes>;

/// Reads a view to its end, and measures the longest read.
pieces read_all(raft::state_view& from, figures& got) {
  pieces result;
  auto start = steady::now();
  double longest = 0;
  for (bool more = true; more;) {
    auto& piece = result.emplace_back();
    piece.reserve(piece_bytes + 512);
    auto before = steady::now();
    more = from.read(piece, piece_bytes);
    longest = std::max(longest, ms_since(before));
  }
  got.add("read_all_ms", ms_since(start));
  got.add("longest_read_ms", longest);
  return result;
}

void load_all(const pieces& from, size_t keys, figures& got) {
  kv_store to;
  auto start = steady::now();
  auto loader = to.loader();
  for (auto& x : from)
    loader->write(x);
  auto finish = steady::now();
  loader->finish();
  got.add("finish_ms", ms_since(finish));
  got.add("load_ms", ms_since(start));
  if (to.size() != keys)
    throw std::runtime_error{"not all keys were loaded"};
  got.add("loaded_mib", resident_mib());
}

void measure(load& from, const snapshot_options& opts, figures& got) {
  auto writes = std::max<size_t>(opts.keys / 20, 1);
  got.add("apply_us", from.overwrite(writes));
  got.add("before_mib", resident_mib());
  auto begin = steady::now();
  auto view = from.store.view();
  got.add("begin_ms", ms_since(begin));
  auto all = read_all(*view, got);
  got.add("with_bytes_mib", resident_mib());
  load_all(all, opts.keys, got);
  all = {};
  view.reset();
  view = from.store.view();
  auto before = resident_mib();
  got.add("apply_with_view_us", from.overwrite(writes));
  got.add("kept_mib", resident_mib() - before);
}

void run(const snapshot_options& opts) {
  figures got;
  load from{opts.keys};
  for (size_t i = 0; i < opts.runs; ++i)
    measure(from, opts, got);
  auto line = [&](const char* label, const char* name, const char* unit) {
    fmt::print("{:44} {} {}\n", label, got.show(name), unit);
  };
  fmt::print("{} keys with values of {} bytes\n", opts.keys, value_bytes);
  line("opening a view", "begin_ms", "ms");
  line("longest read of 256 KiB", "longest_read_ms", "ms");
  line("reading the snapshot", "read_all_ms", "ms");
  line("loading the snapshot", "load_ms", "ms");
  line("  its last step, the swap", "finish_ms", "ms");
  line("a write without an open view", "apply_us", "us");
  line("a write with an open, unread view", "apply_with_view_us", "us");
  line("memory before the snapshot", "before_mib", "MiB");
  line("memory with the snapshot", "with_bytes_mib", "MiB");
  line("memory with snapshot and second store", "loaded_mib", "MiB");
  line("memory added by writes with an open view", "kept_mib", "MiB");
  got.print_json(opts, "snapshot");
}

} // namespace

int main(int argc, char** argv) {
  snapshot_options opts;
  return bench::answer(
    argc, argv,
    "How long does a snapshot delay writes, and how long does it take to load, "
    "without disk and network?",
    [&](const options& common) {
      static_cast<options&>(opts) = common;
      if (opts.smoke)
        opts.keys = 10'000;
      run(opts);
    },
    [&](CLI::App& app) {
      app.add_option("--keys", opts.keys, "Number of keys")
        ->check(CLI::PositiveNumber);
    });
}
