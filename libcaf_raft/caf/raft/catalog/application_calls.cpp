#include "caf/raft/catalog/application_calls.hpp"

#include "caf/raft/detail/thrown_by.hpp"

#include <caf/send.hpp>

namespace caf::raft::in_catalog {

namespace {

struct caller_state {
  using handle = caller_actor;
  static constexpr const char* name = "raft.catalog_caller";

  explicit caller_state(scheduled_actor*) {
    // nop
  }

  static void on(const run_function& x) {
    x.f();
  }
};

} // namespace

caller_actor spawn_caller(actor_system& sys, placement where) {
  return spawn_at<caller_state>(sys, where);
}

application_calls::application_calls(scheduled_actor* owner,
                                     std::shared_ptr<const host> node)
  : self(owner),
    node_(std::move(node)) {
  // `open` waits for the factory, so the factory must not wait for the catalog. In the
  // simulation, the thread belongs to the test and outlives the actor.
  if (node_->caller->getf(abstract_actor::is_detached_flag))
    post(self, node_->caller, run_function{[id = self->id()] {
           detail::note_machine_thread(std::make_shared<detail::handle_id>(id));
         }});
}

application_calls::~application_calls() {
  anon_send_exit(node_->caller, exit_reason::user_shutdown);
}

in_actor::task<result_of<done>>
application_calls::run_any(std::function<void(const host&)> f) {
  auto result = std::make_shared<result_of<done>>(
    failure{errc::rejected, "the node is stopped"});
  run_function call{[node = node_, result, f = std::move(f)] {
    auto entered = node->enter();
    if (!entered)
      return;
    *result = done{};
    node->running->set_call(std::chrono::steady_clock::now());
    if (auto thrown = thrown_by([&] { f(*node); }))
      *result = failure{errc::machine_failed, *thrown};
    node->running->set_call(std::nullopt);
  }};
  if (open_calls_++ == 0)
    progress_at_ = now(self);
  auto ok = co_await in_actor::request(node_->caller, call);
  --open_calls_;
  progress_at_ = now(self);
  co_return ok ? *result : ok;
}

timespan application_calls::blocked_for() const {
  return open_calls_ > 0 ? now(self) - progress_at_ : timespan{};
}

} // namespace caf::raft::in_catalog
