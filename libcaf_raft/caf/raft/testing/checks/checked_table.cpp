#include "caf/raft/testing/checks/checked_table.hpp"

#include "caf/raft/catalog/table_machine.hpp"

#include <fmt/format.h>

// These checks use none of the rules in cluster/placement.hpp.

namespace caf::raft::testing {

namespace {

class checked_table : public typed_machine<in_catalog::table> {
public:
  explicit checked_table(invariants& rules) : rules_(rules) {
    // nop
  }

  bytes apply_entry(const entry_info& entry, bytes_view command) override {
    visit_command(command, [this](const auto& x) { before(x); });
    auto result = typed_machine::apply_entry(entry, command);
    visit_command(command, [&]<class T>(const T& x) {
      if constexpr (std::is_same_v<T, in_catalog::create_group>)
        if (state_.at(x.name).id == in_catalog::own_group + entry.index.value)
          created(x);
    });
    return result;
  }

private:
  using node_ids = std::vector<server_id>;

  template <class Command>
  void before(const Command&) {
    // nop
  }

  void before(const in_catalog::remove& x) {
    if (auto id = state_.at(x.name).id)
      rules_.on_group_removed(id);
  }

  void before(const in_catalog::add_restored& x) {
    if (x.replaces)
      rules_.on_group_removed(x.replaces);
  }

  void before(const in_catalog::begin_moves& x) {
    if (x.plans != state_.plans)
      return;
    size_t begun = 0;
    for (auto& y : x.moves)
      if (y.reason != in_catalog::move_reason::given_up) {
        ++begun;
        check_move(y);
      }
    auto all = begun;
    for (auto& [name, y] : state_.details)
      if (!y.wanted.empty() && y.reason != in_catalog::move_reason::requested) {
        all += is_untroubled(name) ? 1 : 0;
      }
    if (begun > 0 && all > state_.rules.max_moves)
      rules_.complain("more moves are under way than max_moves allows");
    size_t heard = 0;
    size_t silent = 0;
    for (auto& [id, y] : state_.nodes)
      if (y.contact.health == in_catalog::node_health::up
          || y.contact.health == in_catalog::node_health::cannot_store)
        ++heard;
      else if (!y.is_retiring && state_.load.contains(id)
               && state_.load.at(id) > 0)
        ++silent;
    if (heard < silent)
      rules_.complain("a move begins although most nodes are not up");
  }

  /// Returns whether nothing is known that could hold up the move of a group.
  bool is_untroubled(const std::string& name) const {
    auto is_well = [&](const member& x) {
      auto details = state_.details_of(name, x.id);
      auto i = state_.directories.find(x.id);
      auto has_data
        = !x.incarnation || i == state_.directories.end()
          || identity_in_group({x.id, i->second}, details.joined).incarnation
               == x.incarnation;
      return up_among({x.id}) == 1 && has_data
             && details.machine.problem.empty();
    };
    return std::ranges::all_of(state_.records.at(name).members.members,
                               is_well);
  }

  void check_move(const in_catalog::group_move& x) {
    if (2 * up_among(x.to) <= x.to.size())
      complain(x.name, "moves to nodes of which no majority is up");
    auto& members = state_.details_of(x.name).members;
    for (auto id : x.to) {
      if (members.contains(id) || std::ranges::count(x.from, id) > 0)
        continue;
      auto& node = state_.node_at(id);
      if (!members.empty() && (up_among({id}) == 0 || node.is_retiring))
        complain(x.name, "moves to a node that is down or retires");
      if (state_.avoids(state_.at(x.name).id, id))
        complain(x.name, "moves to a node that has just failed it");
      for (auto& [other, y] : members)
        if (y.machine.running > node.profile.newest)
          complain(x.name, "moves to a node that cannot run its version");
    }
    if (x.reason == in_catalog::move_reason::balance && is_in_one_zone(x.to)
        && !is_in_one_zone(x.from))
      complain(x.name, "moves its majority into one zone");
  }

  void created(const in_catalog::create_group& x) {
    auto nodes = state_.at(x.name).info().nodes;
    node_ids usable;
    for (auto& y : x.candidates)
      if (!state_.node_at(y.id).is_retiring)
        usable.push_back(y.id);
    if (up_among(nodes) < std::min(nodes.size(), up_among(usable)))
      complain(x.name, "begins on a node that is down, although others are up");
  }

  size_t up_among(const node_ids& xs) const {
    return static_cast<size_t>(std::ranges::count_if(xs, [this](server_id id) {
      return state_.node_at(id).contact.health == in_catalog::node_health::up;
    }));
  }

  bool is_in_one_zone(const node_ids& xs) const {
    std::map<std::string, size_t> counts;
    return xs.size() > 1 && std::ranges::any_of(xs, [&](server_id id) {
             auto& zone = state_.node_at(id).profile.zone;
             return !zone.empty() && 2 * ++counts[zone] > xs.size();
           });
  }

  void complain(const std::string& group, const char* text) {
    rules_.complain(fmt::format("a group {}: {}", text, group));
  }

  invariants& rules_;
  const in_catalog::table& state_ = machine();
};

} // namespace

std::unique_ptr<state_machine> make_checked_table(invariants& rules) {
  return std::make_unique<checked_table>(rules);
}

} // namespace caf::raft::testing
