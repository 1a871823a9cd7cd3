#include "caf/raft/testing/swarm/swarm_versions.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/testing/swarm.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <span>
#include <utility>

namespace caf::raft::testing {

/// The first bytes of a snapshot.
struct digest_state {
  uint64_t version = 1;
  /// Commands and upgrades.
  uint64_t steps = 0;
  uint64_t digest = 0;
  index_t upgraded_at;
};

namespace {

constexpr group_id versioned_group{1};

class digest_view : public state_view {
public:
  digest_view(const digest_state& head, std::unique_ptr<state_view> rest)
    : head_(head),
      rest_(std::move(rest)) {
    // nop
  }

  bool read(bytes& to, size_t wanted) override {
    if (std::exchange(is_begun_, true))
      return rest_->read(to, wanted);
    auto head = std::as_bytes(std::span{&head_, 1});
    to.insert(to.end(), head.begin(), head.end());
    return true;
  }

private:
  digest_state head_;
  std::unique_ptr<state_view> rest_;
  bool is_begun_ = false;
};

class digest_loader : public state_loader {
public:
  digest_loader(std::function<void(const digest_state&)> take,
                std::unique_ptr<state_loader> rest)
    : take_(std::move(take)),
      rest_(std::move(rest)) {
    // nop
  }

  void write(bytes_view from) override {
    auto size = std::min(from.size(), sizeof(head_) - size_);
    std::copy_n(from.begin(), size,
                std::as_writable_bytes(std::span{&head_, 1}).data() + size_);
    size_ += size;
    rest_->write(from.subspan(size));
  }

  void finish() override {
    rest_->finish();
    take_(head_);
  }

private:
  std::function<void(const digest_state&)> take_;
  std::unique_ptr<state_loader> rest_;
  digest_state head_;
  size_t size_ = 0;
};

} // namespace

struct swarm_versions::state : digest_state {
  /// That of the directory that a disk belongs to.
  incarnation_t incarnation;
};

class swarm_versions::machine : public state_machine {
public:
  machine(swarm_versions& owner, server_id member, const program& from,
          std::unique_ptr<state_machine> inner)
    : owner_(owner),
      member_(member),
      newest_(from.running),
      state_(from.content),
      inner_(std::move(inner)) {
    // nop
  }

  bytes apply_entry(const entry_info& entry, bytes_view command) override {
    expect_version(entry.version, "a command");
    auto& digest = state_->digest;
    digest = entry.version == 1 ? digest * 31 + entry.index.value
                                : digest * 37 + command.size();
    step(entry.index);
    return inner_->apply_entry(entry, command);
  }

  bytes apply(index_t index, bytes_view command) override {
    return apply_entry({index, {}}, command);
  }

  bytes query(bytes_view request) override {
    // That a disk is too new for its program shows only when the switch is replayed.
    if (state_->version <= newest_)
      expect_version(entered_, "a query");
    return inner_->query(request);
  }

  std::unique_ptr<state_view> view() override {
    expect_version(entered_, "a view");
    return std::make_unique<digest_view>(*state_, inner_->view());
  }

  std::unique_ptr<state_loader> loader_of_version(uint64_t version) override {
    auto take = [this, version](const digest_state& x) {
      static_cast<digest_state&>(*state_) = x;
      expect_version(version, "a snapshot");
    };
    return std::make_unique<digest_loader>(take, inner_->loader());
  }

  in_machine::versions runnable_versions() const override {
    return {.oldest = 1, .newest = newest_};
  }

  void upgrade_state(const entry_info& entry) override {
    ++state_->version;
    expect_version(entry.version, "an upgrade");
    state_->digest = ~state_->digest;
    state_->upgraded_at = entry.index;
    step(entry.index);
    owner_.check_switch(member_);
  }

  void enter_version(uint64_t version) override {
    entered_ = version;
  }

  index_t applied_index() const override {
    return std::max(inner_->applied_index(), state_->upgraded_at);
  }

  in_machine::timer_table* table_of_timers() override {
    return inner_->table_of_timers();
  }

  std::string describe_types() const override {
    return inner_->describe_types();
  }

  uint64_t bytes_of_kept_history() const override {
    return inner_->bytes_of_kept_history();
  }

  bool quick() const override {
    return inner_->quick();
  }

private:
  void step(index_t index) {
    ++state_->steps;
    owner_.check_step(member_, index, *state_);
  }

  void expect_version(uint64_t version, const char* what) {
    if (version != state_->version || version > newest_)
      owner_.sim_->rules().complain(fmt::format(
        "member {} gets {} of the wrong version: {}, with a state of version "
        "{} and a program up to version {}",
        member_.value, what, version, state_->version, newest_));
  }

  swarm_versions& owner_;
  server_id member_;
  uint64_t newest_;
  uint64_t entered_ = 1;
  std::shared_ptr<state> state_;
  std::unique_ptr<state_machine> inner_;
};

// -- the machines -------------------------------------------------------------

void swarm_versions::add_to(cluster_settings& cfg, bool are_on_disk) {
  is_used_ = true;
  are_on_disk_ = are_on_disk;
  // The library is updated together with the program.
  has_old_libraries_ = std::exchange(cfg.make_first_machine, nullptr)
                       != nullptr;
  cfg.make_machine_of = [this, of = cfg.make_machine_of,
                         make = cfg.make_machine](server_id id,
                                                  group_id group) {
    auto inner = of ? of(id, group) : make();
    return group == versioned_group ? wrap(id, std::move(inner))
                                    : std::move(inner);
  };
}

std::unique_ptr<state_machine>
swarm_versions::wrap(server_id member, std::unique_ptr<state_machine> inner) {
  auto& x = programs_[member];
  x.running = rests_ ? 2 : x.at_next_start;
  x.was_updated = x.was_updated || x.running == 2;
  auto incarnation = sim_->disk(member).incarnation();
  auto is_kept = are_on_disk_ && x.content
                 && (x.content->incarnation == incarnation
                     || inner->applied_index());
  if (!is_kept)
    x.content = std::make_shared<state>(state{{}, incarnation});
  return std::make_unique<machine>(*this, member, x, std::move(inner));
}

// -- updates ------------------------------------------------------------------

void swarm_versions::begin(sim_cluster& sim) {
  if (!is_used_)
    return;
  sim_ = &sim;
  initial_ = sim.ids();
  if (rng_() % 4 == 0)
    laggard_ = initial_[rng_() % initial_.size()];
  for (auto id : initial_)
    if (has_old_libraries_ && id.value % 3 != 0)
      sim.set_release(id, sim_release::previous);
  replace_next();
}

void swarm_versions::replace_next() {
  auto pause = std::chrono::milliseconds(rng_() % 3000);
  sim_->at(sim_->now() + pause, [this] {
    replace_next();
    if (rests_)
      return;
    auto ids = sim_->ids();
    auto old = ids;
    std::erase_if(old, [this](server_id id) {
      return id == laggard_ || programs_[id].at_next_start == 2;
    });
    if (!old.empty())
      install(old[rng_() % old.size()], 2);
    else if (rng_() % 4 == 0)
      install(ids[rng_() % ids.size()], 1);
  });
}

void swarm_versions::install(server_id member, uint64_t newest) {
  auto& x = programs_[member];
  x.at_next_start = newest;
  if (newest == 2)
    sim_->set_release(member, sim_release::current);
  if (x.running == newest || !sim_->is_up(member) || sim_->is_paused(member)
      || sim_->is_shutting_down(member))
    return;
  sim_->tell(remark{fmt::format("member {} gets a program up to version {}",
                                member.value, newest)});
  sim_->crash(member, crash_kind::process);
  sim_->start(member);
}

void swarm_versions::update_all() {
  if (!is_used_)
    return;
  rests_ = true;
  for (auto id : sim_->ids())
    install(id, 2);
}

// -- invariants ---------------------------------------------------------------

void swarm_versions::check_step(server_id member, index_t index,
                                const state& x) {
  std::tuple seen{index, x.version, x.digest};
  auto& known = steps_.emplace(x.steps, seen).first->second;
  if (known != seen)
    sim_->rules().complain(fmt::format(
      "member {} computes another state: step {} is entry {} in version {} "
      "there, but entry {} in version {} elsewhere",
      member.value, x.steps, index.value, x.version, std::get<0>(known).value,
      std::get<1>(known)));
}

/// Ids are not used again, so an initial member that is still there was a member
/// when the switch was proposed.
void swarm_versions::check_switch(server_id member) {
  auto members = newest_members(sim_->disk(member), versioned_group).value;
  for (auto id : initial_)
    if (core::find_member(*members, id) != nullptr
        && !programs_[id].was_updated)
      sim_->rules().complain(fmt::format(
        "the group switches too early: member {} has never had version 2",
        id.value));
}

void swarm_versions::demand_switch(const std::vector<server_id>& members) {
  auto has_switched = [this](server_id id) {
    return sim_->has_ended(id) || programs_[id].content->version == 2;
  };
  auto is_done = [&] { return std::ranges::all_of(members, has_switched); };
  if (is_used_ && !sim_->run_until(is_done, std::chrono::seconds(60)))
    throw swarm_failure("a minute after all members were updated, one of them "
                        "does not run version 2");
}

} // namespace caf::raft::testing
