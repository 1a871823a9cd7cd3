// Compares kvnode with servers of other projects: three members each, on the
// same disk, with the same load in turn. `bench/compare` installs and builds
// the others, and runs this program.

#include "lib/contender.hpp"
#include "lib/figures.hpp"
#include "lib/floor.hpp"
#include "lib/load.hpp"
#include "lib/plot_lines.hpp"

#include <CLI/CLI.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <random>

using namespace bench;

namespace {

constexpr size_t counts[]{1, 16, 64, 256};
constexpr size_t keys = 1000;
constexpr size_t value_bytes = 256;

struct comparison_options : options {
  std::vector<std::string> peers = peer_names();
  /// An older kvnode; empty: none.
  std::string older;
  /// The directory for plots; empty: none are drawn.
  std::string plot;
};

std::string name_of(const std::string& server, const std::string& request,
                    size_t connections, const char* figure) {
  return fmt::format("{}_{}_{}_{}", server, request, connections, figure);
}

class comparison {
public:
  explicit comparison(const comparison_options& opts)
    : how_(opts),
      all_(contenders(
        opts.dir, opts.older, opts.peers, [](const std::string& name) {
          fmt::print("{} is not installed and is left out\n", name);
        })) {
    for (auto& x : all_) {
      ports_.push_back(x->await_leader());
      fill(ports_.back(), *x);
      x->settle();
    }
  }

  /// The order changes, since the work that a server has put off slows down the next one.
  void take_turns(size_t connections) {
    std::vector<size_t> order(all_.size());
    std::iota(order.begin(), order.end(), size_t{0});
    std::ranges::shuffle(order, random_);
    for (auto i : order) {
      measure(i, "put", connections, all_[i]->puts(value_bytes, keys));
      measure(i, "get", connections, all_[i]->gets(keys));
    }
  }

  void show() const {
    fmt::print(
      "{:10} {:>7} {:11} | {:28} {:>6} | {:24} {:>6} | {:24} {:>6} | {}\n", "",
      "clients", "", "requests/s (min .. max)", "ratio", "p50 ms", "ratio",
      "p99 ms", "ratio", "CPU us");
    for (auto request : {"put", "get"})
      for (auto connections : counts)
        for (auto& x : all_)
          show(*x, request, connections);
    fmt::print("ratio: kvnode's value divided by this one, run by run\n");
  }

  std::string plot_of_rates() const {
    auto of = [this](const std::string& request) {
      return panel_of(request, "requests a second", "rate");
    };
    return plot_lines({of("put"), of("get")});
  }

  std::string plot_of_latencies() const {
    auto of = [this](const std::string& request) {
      return panel_of(request, "ms, median (solid) and 99 % (dashed)", "p50_ms",
                      "p99_ms");
    };
    return plot_lines({of("put"), of("get")});
  }

  const figures& got() const {
    return got_;
  }

private:
  /// Writes all keys, so that every later read finds its key. Each load draws
  /// the same sequence of keys, so a single one must be long enough to reach
  /// all.
  static void fill(uint16_t port, const contender& to) {
    size_t done = 0;
    for (int seconds = 1; done < 12 * keys; seconds *= 2)
      done = run_load({.ports = {port},
                       .connections = 64,
                       .next = to.puts(value_bytes, keys),
                       .warm_up = std::chrono::milliseconds(0),
                       .span = std::chrono::seconds(seconds)})
               .done;
  }

  /// Waits for the work that the server has put off, so that its CPU time counts here
  /// and it does not slow down the next server.
  void measure(size_t server, const std::string& request, size_t connections,
               request_maker next) {
    auto& x = *all_[server];
    auto before = x.cpu();
    auto result = run_load({.ports = {ports_[server]},
                            .connections = connections,
                            .next = std::move(next),
                            .warm_up = std::chrono::milliseconds(0),
                            .span = how_.span});
    x.settle();
    auto add = [&](const char* figure, double value) {
      got_.add(name_of(x.name(), request, connections, figure), value);
    };
    add("rate", result.rate());
    add("p50_ms", result.p50_ms);
    add("p99_ms", result.p99_ms);
    add("cpu_us", (x.cpu() - before) * 1e6 / static_cast<double>(result.done));
    if (result.failed != 0)
      fmt::print("{} {} {}: {} requests failed\n", x.name(), request,
                 connections, result.failed);
  }

  void show(const contender& server, const std::string& request,
            size_t connections) const {
    auto name = [&](const char* figure) {
      return name_of(server.name(), request, connections, figure);
    };
    auto ratio = [&](const char* figure) {
      return got_.ratio_of(name_of("kvnode", request, connections, figure),
                           name(figure));
    };
    fmt::print(
      "{:10} {:7} {:11} | {:28} {:6.2f} | {:24} {:6.2f} | {:24} {:6.2f} | "
      "{:.0f}\n",
      request, connections, server.name(), got_.show(name("rate"), 0),
      ratio("rate"), got_.show(name("p50_ms")), ratio("p50_ms"),
      got_.show(name("p99_ms")), ratio("p99_ms"),
      got_.median_of(name("cpu_us")));
  }

  /// @param dashed A second figure, or null.
  line_panel panel_of(const std::string& request, const std::string& unit,
                      const char* solid, const char* dashed = nullptr) const {
    auto title = (request == "put" ? "PUT: " : "GET: ") + unit;
    line_panel result{title, "clients", dashed != nullptr, {}};
    for (auto& x : all_)
      result.curves.push_back({x->name(), points_of(x->name(), request, solid),
                               points_of(x->name(), request, dashed)});
    return result;
  }

  std::vector<point> points_of(const std::string& server,
                               const std::string& request,
                               const char* figure) const {
    std::vector<point> result;
    if (figure != nullptr)
      for (auto connections : counts)
        result.emplace_back(
          connections,
          got_.median_of(name_of(server, request, connections, figure)));
    return result;
  }

  comparison_options how_;
  std::vector<std::unique_ptr<contender>> all_;
  std::vector<uint16_t> ports_;
  std::mt19937 random_{std::random_device{}()};
  figures got_;
};

void write_file(const std::filesystem::path& path, const std::string& content) {
  std::ofstream out{path};
  out << content;
  if (!out.flush())
    throw harness::failure{"cannot write " + path.string()};
}

void plot(const comparison& all, const std::filesystem::path& dir) {
  std::filesystem::create_directories(dir);
  write_file(dir / "peers_rate.svg", all.plot_of_rates());
  write_file(dir / "peers_latency.svg", all.plot_of_latencies());
}

void run(const comparison_options& opts) {
  comparison all{opts};
  for (size_t run = 0; run < opts.runs; ++run)
    for (auto connections : counts)
      all.take_turns(connections);
  all.show();
  if (!opts.plot.empty())
    plot(all, opts.plot);
  machine_floor floor{opts};
  fmt::print(
    "floor: HTTP round trip p50 {:.0f} us, durable commit p50 {:.0f} us\n",
    floor.http().p50_us, floor.disk().p50_us);
  all.got().print_json(opts, "compare_peers");
}

void declare(CLI::App& app, comparison_options& to) {
  app
    .add_option("--peers", to.peers, "Servers to compare, separated by commas")
    ->delimiter(',')
    ->check(CLI::IsMember(peer_names()))
    ->capture_default_str();
  app
    .add_option("--older", to.older,
                "The path of an older kvnode to compare with")
    ->check(CLI::ExistingFile);
  app.add_option(
    "--plot", to.plot,
    "Write peers_rate.svg and peers_latency.svg to this directory");
}

} // namespace

int main(int argc, char** argv) {
  comparison_options opts;
  return answer(
    argc, argv,
    "kvnode and other servers, three members each, 256-byte values, at the "
    "leader: what are rate and latency?",
    [&](const options& common) {
      static_cast<options&>(opts) = common;
      run(opts);
    },
    [&](CLI::App& app) { declare(app, opts); });
}
