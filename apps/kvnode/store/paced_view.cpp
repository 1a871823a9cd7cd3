#include "kvnode/store/paced_view.hpp"

#include <algorithm>
#include <utility>

namespace kvnode {

namespace raft = caf::raft;

class paced_view::handle final : public raft::state_view {
public:
  bool read(raft::bytes& to, size_t wanted) override {
    return content->read(to, wanted);
  }

  std::shared_ptr<paced_view> content = std::make_shared<paced_view>();
};

std::unique_ptr<raft::state_view>
paced_view::wrap(std::unique_ptr<raft::state_view> view,
                 std::weak_ptr<paced_view>& pace) {
  auto result = std::make_unique<handle>();
  result->content->view_ = std::move(view);
  pace = result->content;
  return result;
}

void paced_view::keep_pace(size_t command_size) {
  // About the memory of a change beside its key and value.
  constexpr size_t overhead = 128;
  constexpr size_t piece_size = 64 << 10;
  constexpr uint64_t speed = 8;
  written_ += command_size + overhead;
  while (view_ && written_ > slack + read_ / speed) {
    auto& piece = ahead_.emplace_back();
    // A read may end with the head of a record.
    piece.reserve(piece_size + piece_size / 8);
    if (!view_->read(piece, piece_size))
      view_.reset();
    read_ += piece_size;
  }
}

bool paced_view::read(raft::bytes& to, size_t wanted) {
  if (!ahead_.empty()) {
    auto rest = raft::bytes_view{ahead_.front()}.subspan(given_);
    auto part = rest.first(std::min(wanted, rest.size()));
    to.insert(to.end(), part.begin(), part.end());
    given_ += part.size();
    if (part.size() == rest.size()) {
      ahead_.pop_front();
      given_ = 0;
    }
  } else if (view_) {
    read_ += wanted;
    if (!view_->read(to, wanted))
      view_.reset();
  }
  return view_ || !ahead_.empty();
}

} // namespace kvnode
