// One member gets more and more keys. Measures how many bytes it writes to the
// disk for each new byte, its write rate, and the duration of a restart.

#include "lib/figures.hpp"
#include "lib/load.hpp"
#include "lib/written_bytes.hpp"

#include "process/support/cluster.hpp"

#include <CLI/CLI.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

using namespace bench;

namespace {

constexpr size_t value_bytes = 256;

struct growth_options : options {
  std::vector<size_t> keys = {700'000, 2'500'000};
  std::vector<std::string> args;
};

/// How many bytes a process has caused to be written. Recent kernels overstate
/// this: if a page of 4 KiB changes, they add the size of all that are cached
/// together with it.
double bytes_of_process(pid_t pid) {
  std::ifstream in{"/proc/" + std::to_string(pid) + "/io"};
  std::string name;
  for (double value = 0; in >> name >> value;)
    if (name == "write_bytes:")
      return value;
  throw harness::failure{"the system does not report the bytes that a process "
                         "writes"};
}

/// A member to which new keys are written, one after the other.
class growing_member {
public:
  explicit growing_member(const growth_options& opts)
    : directory_(opts.dir.empty()
                   ? std::filesystem::temp_directory_path().string()
                   : opts.dir),
      servers_{{.members = 1, .args = opts.args, .where = opts.dir}} {
    servers_.start(1);
    servers_.await_leader();
  }

  /// Writes until there are at least `keys` keys.
  void grow_to(size_t keys) {
    double rate = 20'000;
    do {
      auto missing = static_cast<double>(keys - std::min(keys, keys_));
      auto ms = static_cast<int>(1000 * std::clamp(missing / rate, 0.2, 10.0));
      rate = run_load({.ports = {servers_.http_port(1)},
                       .connections = 256,
                       .next = [this] { return next(); },
                       .warm_up = std::chrono::milliseconds(0),
                       .span = std::chrono::milliseconds(ms)})
               .rate();
    } while (keys_ < keys);
  }

  size_t keys() const {
    return keys_;
  }

  double written() {
    auto all = bytes_on_disk(directory_);
    return all ? *all : bytes_of_process(servers_.process(1).pid());
  }

  /// Kills the member, starts it again, and waits until it serves requests.
  /// @returns The seconds since its start.
  double restart() {
    servers_.kill(1);
    auto start = harness::steady::now();
    servers_.start(1);
    harness::await(
      "the member's health",
      [&] { return servers_.client(1).get("/health").status == 200; },
      harness::seconds(120));
    return harness::seconds_since(start);
  }

private:
  std::string next() {
    return http_text("PUT", "/kv/key-" + std::to_string(keys_++), value_);
  }

  std::string directory_;
  harness::cluster servers_;
  std::string value_ = std::string(value_bytes, 'v');
  size_t keys_ = 0;
};

std::string name_of(const char* figure, size_t keys) {
  return fmt::format("{}_{}", figure, keys);
}

void measure(const growth_options& opts, figures& got) {
  growing_member member{opts};
  for (auto keys : opts.keys) {
    auto before = member.keys();
    auto written = member.written();
    auto start = harness::steady::now();
    member.grow_to(keys);
    auto seconds = harness::seconds_since(start);
    auto count = static_cast<double>(member.keys() - before);
    got.add(name_of("written", keys),
            (member.written() - written) / count / value_bytes);
    got.add(name_of("rate", keys), count / seconds);
    got.add(name_of("restart_s", keys), member.restart());
  }
}

void show(const growth_options& opts, const figures& got) {
  size_t before = 0;
  for (auto keys : opts.keys) {
    fmt::print("from {} to {} keys of {} bytes:\n", before, keys, value_bytes);
    fmt::print("  bytes written to the disk per new byte: {}\n",
               got.show(name_of("written", keys), 2));
    fmt::print("  PUT/s: {}\n", got.show(name_of("rate", keys), 0));
    fmt::print("  /health returns 200 after a restart: {} s\n",
               got.show(name_of("restart_s", keys), 2));
    before = keys;
  }
}

void run(const growth_options& opts) {
  figures got;
  for (size_t run = 0; run < opts.runs; ++run)
    measure(opts, got);
  show(opts, got);
  got.print_json(opts, "growth");
}

} // namespace

int main(int argc, char** argv) {
  growth_options opts;
  return answer(
    argc, argv,
    "One member gets more and more keys: how much does it write to the disk, "
    "and how long does a restart take?",
    [&](const options& common) {
      static_cast<options&>(opts) = common;
      if (opts.smoke)
        opts.keys = {1000, 2000};
      run(opts);
    },
    [&](CLI::App& app) {
      app
        .add_option("--keys", opts.keys, "Numbers of keys at which to measure")
        ->delimiter(',');
      app.add_option("--arg", opts.args, "Additional argument for kvnode");
    });
}
