// Clients of the routes that etcd's API does not have.

#include "store/support/front_clients.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace kvnode::testing {

using namespace std::chrono_literals;

namespace {

class event_reader final : public front_client {
public:
  using front_client::front_client;

  bool is_done() const override {
    return !cluster_.truth.next_change(keys, next_);
  }

private:
  static constexpr key_range keys{"keys/", "keys0"};

  void begin() override {
    auto is_by_header = next_.value % 2 == 0;
    follow(
      fmt::format("GET /_api/kv?watch&prefix=keys/&values=false&from={}",
                  is_by_header ? 0 : next_.value),
      up_to(10s),
      [this](client_call& x) {
        if (x.body().find("another cluster") != std::string::npos)
          cluster_.complain("a member refuses a revision of its own cluster");
        if (x.status() == 410)
          begin_anew();
        for (auto y = x.next_event(); !y.empty(); y = x.next_event())
          take(y);
      },
      is_by_header ? std::to_string(next_.value - 1) : "");
  }

  void take(const std::string& event) {
    if (event.find("event: compacted\n") != event.npos)
      return begin_anew();
    if (!event.starts_with("id: "))
      return;
    version_t id{std::stoull(event.substr(4))};
    auto due = cluster_.truth.next_change(keys, next_);
    auto is_change = event.find("event: change\n") != event.npos;
    if (is_change ? due != id : due && *due <= id)
      return cluster_.complain(
        fmt::format("a stream at revision {} gets {}", next_.value, event));
    next_ = std::max(next_, id + 1);
    if (!is_change)
      return;
    auto data = nlohmann::json::parse(event.substr(event.find('{')));
    if (data["changes"].size() != cluster_.truth.changes_at(keys, id).size())
      cluster_.complain("an event lacks changes: " + event);
    ++successes;
    if (!is_calm_ && cluster_.draw(100) == 0)
      rest(5s);
  }

  /// As if it had listed the keys.
  void begin_anew() {
    next_ = cluster_.truth.newest() + 1;
    is_over_ = true;
  }

  version_t next_ = cluster_.truth.newest() + 1;
};

class probing_client final : public front_client {
public:
  using front_client::front_client;

private:
  void begin() override {
    if (is_calm_)
      return;
    if (cluster_.draw(2) == 0)
      call("GET /health", {}, [this](const client_call& x) { take(x); });
    else
      call("GET /readyz/linearizable_read", {},
           [this, before = cluster_.truth.newest()](const client_call& x) {
             take_ready(x, before);
           });
    process_ = cluster_.process(at_);
  }

  void take_ready(const client_call& ready, version_t before) {
    auto x = process_.lock();
    if (ready.status() != 200 || (x && x->content->present().newest < before))
      cluster_.complain(
        fmt::format("member {} is ready with an old state", at_.value));
  }

  void take(const client_call& healthy) {
    if (auto x = process_.lock(); x && x->content->present().newest < x->needed)
      cluster_.complain(
        fmt::format("member {} is healthy before it has caught up", at_.value));
    auto tag = nlohmann::json::parse(healthy.body()).value("cluster_tag", "");
    if (std::exchange(tag_, tag) != tag && successes > 0)
      cluster_.complain("members of two clusters are healthy");
    ++successes;
    rest(1s);
  }

  std::weak_ptr<store_process> process_;
  std::string tag_;
};

} // namespace

std::unique_ptr<front_client> make_event_reader(store_cluster& cluster,
                                                sim_fronts& fronts) {
  return std::make_unique<event_reader>(cluster, fronts);
}

std::unique_ptr<front_client> make_prober(store_cluster& cluster,
                                          sim_fronts& fronts) {
  return std::make_unique<probing_client>(cluster, fronts);
}

} // namespace kvnode::testing
