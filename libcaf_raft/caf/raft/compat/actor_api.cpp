#include "caf/raft/compat/actor_api.hpp"

namespace caf::raft {

bool detail::is_broken_promise([[maybe_unused]] const caf::error& x) {
#if CAF_MAJOR_VERSION >= 1
  return x == sec::broken_promise;
#else
  return false;
#endif
}

void tick_after(event_based_actor* self, timespan delay) {
#if CAF_MAJOR_VERSION >= 1
  self->mail(tick_atom_v).delay(delay).send(self);
#else
  self->delayed_send(self, delay, tick_atom_v);
#endif
}

std::string caf_option(const std::string& name) {
#if CAF_MAJOR_VERSION >= 1
  return "caf." + name;
#else
  return name;
#endif
}

void configure_system(actor_system_config& cfg) {
  cfg.load<io::middleman>();
#if CAF_MAJOR_VERSION >= 1
  cfg.set("caf.scheduler.policy", "sharing");
#else
  cfg.set("scheduler.policy", atom("sharing"));
#endif
  cfg.set(caf_option("scheduler.max-threads"), size_t{1});
  cfg.set(caf_option("scheduler.max-throughput"), size_t{64});
  cfg.set(caf_option("middleman.workers"), size_t{0});
  cfg.set(caf_option("middleman.max-consecutive-reads"), size_t{1});
}

} // namespace caf::raft
