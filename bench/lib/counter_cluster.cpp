#include "counter_cluster.hpp"

#include "process/support/waiting.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace bench {

counter_cluster::counter_cluster(const options& opts)
  : span_(opts.span),
    directory_(opts.dir) {
  for (size_t i = 0; i < members; ++i) {
    addresses_.push_back(fmt::format("127.0.0.1:{}", harness::free_port()));
    ports_.push_back(harness::free_port());
  }
  for (size_t i = 0; i < members; ++i)
    start(i);
}

void counter_cluster::kill_leader() {
  auto i = find_leader();
  processes_[i].reset();
  find_leader();
  start(i);
}

double counter_cluster::rate_at_leader(const std::string& how, size_t open) {
  auto line = fmt::format("{} {} {}", how, open, span_.count());
  return std::stod(leader().ask(line, span_ + harness::seconds(60)));
}

void counter_cluster::start(size_t i) {
  auto dir = fmt::format("{}/m{}", directory_.path(), i + 1);
  std::vector<std::string> args{
    std::filesystem::read_symlink("/proc/self/exe").string(), "--member",
    std::to_string(i + 1), dir, std::to_string(ports_[i])};
  args.insert(args.end(), addresses_.begin(), addresses_.end());
  processes_[i].emplace(args, fmt::format("{}-{}", dir, ++starts_));
}

size_t counter_cluster::find_leader() {
  auto result = members;
  harness::await("a leader", [&] {
    for (size_t i = 0; i < members; ++i)
      if (processes_[i]
          && processes_[i]->ask("leads", harness::seconds(30)) == "yes")
        result = i;
    return result < members;
  });
  return result;
}

} // namespace bench
