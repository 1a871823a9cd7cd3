// Compares libcaf_raft with Debian's libraft, without a client protocol: three
// processes, each with one durable member. The leader's process keeps N
// commands of 256 bytes outstanding. `bench/compare_in_process` installs and
// builds libraft, and runs this program.

#include "lib/figures.hpp"
#include "lib/in_process_cluster.hpp"
#include "lib/in_process_member.hpp"
#include "lib/peer_processes.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <list>

using namespace bench;

namespace {

constexpr size_t counts[]{1, 16, 64, 256};

std::string name_of(const std::string& cluster, size_t outstanding,
                    const char* figure) {
  return fmt::format("{}_{}_{}", cluster, outstanding, figure);
}

class comparison {
public:
  explicit comparison(const options& opts) : how_(opts) {
    auto self = std::filesystem::read_symlink("/proc/self/exe").string();
    add("caf_raft", {self, "--member"});
    add("caf_raft_io", {self, "--member-io"});
    auto libraft = built_peer("libraft");
    if (libraft.empty()) {
      fmt::print("libraft is not installed and is left out\n");
      return;
    }
    add("libraft", {libraft});
    // Takes snapshots as rarely as libcaf_raft.
    add("libraft_rare", {libraft, "100000"});
  }

  void take_turns(size_t outstanding) {
    for (auto& x : all_)
      measure(x, outstanding);
  }

  void show() const {
    fmt::print("{:>11} {:13} | {:28} {:>6} | {:24} {:>6} | {:24} {:>6} | {}\n",
               "outstanding", "", "commits/s (min .. max)", "ratio", "p50 us",
               "ratio", "p99 us", "ratio", "CPU us");
    for (auto outstanding : counts)
      for (auto& x : all_)
        show(x.name(), outstanding);
    fmt::print(
      "ratio: caf_raft's value divided by this one; target for the rate of "
      "libraft with 16, 64 and 256: at least 1.5\n"
      "caf_raft_io has its client on the I/O thread, like libraft\n"
      "libraft takes a snapshot every 1,024 commands, its default; "
      "libraft_rare every 100,000, like caf_raft\n"
      "CPU: all three processes, including the client, per command\n");
  }

  const figures& got() const {
    return got_;
  }

private:
  void add(const std::string& name, const std::vector<std::string>& program) {
    all_.emplace_back(name, program, how_.dir);
    // Warm up: let memory, files and connections grow to their final size.
    all_.back().run(counts[3], how_.span / 2);
  }

  void measure(in_process_cluster& cluster, size_t outstanding) {
    auto before = cluster.cpu();
    auto result = cluster.run(outstanding, how_.span);
    auto done = static_cast<double>(result.done);
    auto add = [&](const char* figure, double value) {
      got_.add(name_of(cluster.name(), outstanding, figure), value);
    };
    add("rate", done / result.seconds);
    add("p50_us", result.p50_us);
    add("p99_us", result.p99_us);
    add("cpu_us", (cluster.cpu() - before) * 1e6 / done);
  }

  void show(const std::string& cluster, size_t outstanding) const {
    auto name = [&](const char* figure) {
      return name_of(cluster, outstanding, figure);
    };
    auto ratio = [&](const char* figure) {
      return got_.median_of(name_of("caf_raft", outstanding, figure))
             / got_.median_of(name(figure));
    };
    fmt::print(
      "{:11} {:13} | {:28} {:6.2f} | {:24} {:6.2f} | {:24} {:6.2f} | {:.0f}\n",
      outstanding, cluster, got_.show(name("rate"), 0), ratio("rate"),
      got_.show(name("p50_us"), 0), ratio("p50_us"),
      got_.show(name("p99_us"), 0), ratio("p99_us"),
      got_.median_of(name("cpu_us")));
  }

  options how_;
  std::list<in_process_cluster> all_;
  figures got_;
};

void run(const options& opts) {
  comparison all{opts};
  for (size_t run = 0; run < opts.runs; ++run)
    for (auto outstanding : counts)
      all.take_turns(outstanding);
  all.show();
  all.got().print_json(opts, "in_process");
}

} // namespace

int main(int argc, char** argv) {
  // This program starts itself as PROGRAM --member ID ADDRESSES DIR.
  if (argc == 5 && std::string{argv[1]}.starts_with("--member"))
    return become_member({argv + 2, argv + argc},
                         std::string{argv[1]} == "--member-io");
  return answer(
    argc, argv,
    "Without a client protocol, durable, N commands of 256 bytes "
    "outstanding: what are rate and latency, compared with libraft?",
    run);
}
