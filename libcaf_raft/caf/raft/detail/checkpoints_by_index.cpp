#include "caf/raft/detail/checkpoints_by_index.hpp"

#include "caf/raft/detail/whole_state.hpp"

#include <fmt/format.h>

#include <stdexcept>
#include <string>
#include <utility>

namespace caf::raft::detail {

namespace {

class index_checkpoints final : public in_machine::checkpoints {
public:
  index_checkpoints(std::function<index_t()> make_durable,
                    std::function<index_t()> applied_index)
    : make_durable_(std::move(make_durable)),
      applied_index_(std::move(applied_index)) {
    // nop
  }

  /// A lost database has no index either.
  bool can_take_checkpoint() const override {
    return static_cast<bool>(applied_index_());
  }

  std::unique_ptr<state_view> take_checkpoint() override {
    auto durable = make_durable_();
    // The log is about to lose all entries up to the present one.
    if (durable < applied_index_())
      throw std::logic_error{
        fmt::format("make_durable() has returned {}, but applied_index() is {}",
                    durable.value, applied_index_().value)};
    return view_of_whole(to_bytes(std::to_string(durable.value)));
  }

  std::unique_ptr<state_loader> checkpoint_loader() override {
    return loader_of_whole([this](bytes_view from) {
      index_t durable{std::stoull(std::string{as_text(from)})};
      if (auto found = applied_index_(); found < durable)
        throw std::runtime_error{fmt::format(
          "its database had made entry {} durable, but ends at entry {}. Put "
          "the database back; salvage and recovery need a copy of it. {}",
          durable.value, found.value, new_database_advice)};
    });
  }

private:
  std::function<index_t()> make_durable_;
  std::function<index_t()> applied_index_;
};

} // namespace

std::unique_ptr<in_machine::checkpoints>
checkpoints_by_index(std::function<index_t()> make_durable,
                     std::function<index_t()> applied_index) {
  return std::make_unique<index_checkpoints>(std::move(make_durable),
                                             std::move(applied_index));
}

} // namespace caf::raft::detail
