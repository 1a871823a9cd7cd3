#include "kvnode/api/etcd/plain_methods.hpp"
#include "kvnode/api/etcd/waiting_methods.hpp"

#include <caf/raft/admin/health.hpp>
#include <caf/raft/http/protocol_session.hpp>

#include <optional>
#include <utility>

namespace kvnode::etcd {

namespace {

/// Anyone may open them, and each asks the member twice a second.
constexpr size_t max_health_watches = 1000;

/// Tells the health of the member; as a stream, also each change of it.
class health_call final : public rpc {
public:
  using rpc::rpc;

private:
  void on_request(std::string_view) override {
    if (start_.is_stream) {
      place_.set(1);
      if (place_.others() >= max_health_watches)
        return fail(error_of(raft::errc::overloaded));
      start_ticks();
    }
    on_tick();
  }

  void on_tick() override {
    if (!std::exchange(is_asking_, true))
      start_.channel.ask(ask_status{}, [this](const raft::status* x) {
        is_asking_ = false;
        tell(x != nullptr && is_healthy(*x));
      });
  }

  bool is_healthy(const raft::status& member) const {
    auto verdict = ailment_of(member, start_.facts.reporters);
    start_.facts.check_health(verdict);
    return !verdict;
  }

  void tell(bool serves) {
    if (std::exchange(told_, serves) == serves)
      return;
    pb::HealthCheckResponse response;
    response.set_status(serves ? pb::HealthCheckResponse::SERVING
                               : pb::HealthCheckResponse::NOT_SERVING);
    reply(response);
  }

  share place_{start_.facts.health_watches};
  std::optional<bool> told_;
  bool is_asking_ = false;
};

} // namespace

std::unique_ptr<call> open_health(rpc_start start) {
  return std::make_unique<health_call>(std::move(start));
}

void when_healthy(rpc& call, std::function<void()> then) {
  auto judge = [&call, then = std::move(then)](const raft::status* member) {
    if (member == nullptr)
      return call.fail(
        {grpc_code::unavailable, "this member has not answered in time"});
    auto x = ailment_of(*member);
    if (x && (x->code == "disk_stuck" || x->code == "commit_waits"))
      return call.fail({grpc_code::unavailable, x->text});
    call.catch_up(then);
  };
  call.start().channel.ask(ask_status{}, judge);
}

} // namespace kvnode::etcd
