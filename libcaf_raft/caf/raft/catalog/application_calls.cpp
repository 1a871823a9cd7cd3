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
  auto thrown = std::make_shared<std::optional<std::string>>();
  run_function call{[node = node_, thrown, f = std::move(f)] {
    node->running->set_call(std::chrono::steady_clock::now());
    *thrown = thrown_by([&] { f(*node); });
    node->running->set_call(std::nullopt);
  }};
  auto ok = co_await in_actor::request(node_->caller, call);
  if (ok && *thrown)
    co_return failure{errc::machine_failed, **thrown};
  co_return ok;
}

} // namespace caf::raft::in_catalog
