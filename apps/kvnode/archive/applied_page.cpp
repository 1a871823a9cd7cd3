#include "kvnode/archive/applied_page.hpp"

#include <caf/raft/actor.hpp>

#include <utility>

namespace kvnode::archive {

namespace {

/// Asks for the status first. The `commit_index` of a page cannot be trusted: the disk
/// of a follower may still hold the entries that the committed ones replace.
class page_fetcher {
public:
  using handle = raft::receiver_of<raft::status_report, raft::log_page>;
  static constexpr const char* name = "kvnode.page_fetcher";

  page_fetcher(caf::scheduled_actor* self, raft::group_actor group,
               raft::index_t first, std::function<void(applied_page)> then)
    : self_(self),
      group_(std::move(group)),
      first_(first),
      then_(std::move(then)) {
    raft::post(self_, group_, raft::get_status{.reply_to = me()});
  }

  void on(const raft::status_report& x) {
    result_ = {x.value.cluster, x.value.applied_index, x.value.first_index};
    result_.is_cut_off = !x.value.leader
                         || x.value.symptoms.is_leader_unreachable
                         || x.value.symptoms.is_machine_stuck
                         || !x.value.trouble.empty()
                         || !x.value.waiting_for.empty();
    if (!first_ || first_ < result_.oldest || first_ > result_.applied)
      return finish();
    raft::post(self_, group_,
               raft::get_log{{}, first_, result_.applied - first_ + 1, me()});
  }

  void on(const raft::log_page& x) {
    // The log may have been compacted meanwhile.
    if (!x.content.empty() && x.content.front().index() == first_)
      result_.content = x.content;
    finish();
  }

private:
  void finish() {
    then_(std::move(result_));
    self_->quit();
  }

  handle me() const {
    return caf::actor_cast<handle>(self_);
  }

  caf::scheduled_actor* self_;
  raft::group_actor group_;
  raft::index_t first_;
  std::function<void(applied_page)> then_;
  applied_page result_;
};

} // namespace

void fetch_page(const raft::group_actor& group, raft::index_t first,
                std::function<void(applied_page)> then) {
  auto& sys = group.home_system();
  raft::spawn_at<page_fetcher>(sys, raft::io_thread_if_any(sys), group, first,
                               std::move(then));
}

} // namespace kvnode::archive
