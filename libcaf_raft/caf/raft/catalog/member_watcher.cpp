#include "caf/raft/catalog_handle.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/detail/thrown_by.hpp"
#include "caf/raft/group.hpp"

namespace caf::raft::in_catalog {

namespace {

struct member_watcher {
  using handle = receiver_of<member_started, member_ended, stopped>;
  static constexpr const char* name = "raft.member_watcher";

  member_watcher(scheduled_actor* owner,
                 std::function<void(const member_started&)> f)
    : self(owner),
      on_start(std::move(f)) {
    // nop
  }

  void on(const member_started& x) const {
    detail::node_thread_scope scope;
    if (auto why = thrown_by([&] { on_start(x); }))
      detail::write_last_words(
        "caf_raft: the function of for_each_member has failed: " + *why);
  }

  void on(const member_ended&) const {
    // nop
  }

  void on(stopped) const {
    self->quit();
  }

  scheduled_actor* self;
  std::function<void(const member_started&)> on_start;
};

} // namespace

actor for_each_member(const any_handle& catalog,
                      std::function<void(const member_started&)> f) {
  auto watcher = spawn_at<member_watcher>(catalog.home_system(),
                                          placement::scheduled, std::move(f));
  // This also keeps it alive.
  catalog->attach_functor([watcher] { post_from_outside(watcher, stopped{}); });
  post_from_outside(catalog, watch_members{watcher});
  return actor_cast<actor>(watcher);
}

} // namespace caf::raft::in_catalog
