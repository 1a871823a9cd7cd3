#include "caf/raft/remote/end_watch.hpp"

#include <map>
#include <mutex>
#include <utility>

namespace caf::raft {

namespace {

using end_watchers = std::map<uint64_t, std::function<void()>>;

/// The watchers of all actors. Functions are called and destroyed without the lock, since
/// they may end further actors.
class end_watch_table {
public:
  /// @returns The number of the watcher, and whether it is the first one that the actor
  ///          has ever had.
  std::pair<uint64_t, bool> add(const void* key, std::function<void()> f) {
    std::lock_guard guard{mutex_};
    auto [i, is_new] = all_.try_emplace(key);
    i->second.emplace(++last_, std::move(f));
    return {last_, is_new};
  }

  end_watchers::node_type take(const void* key, uint64_t number) {
    std::lock_guard guard{mutex_};
    auto i = all_.find(key);
    return i == all_.end() ? end_watchers::node_type{}
                           : i->second.extract(number);
  }

  end_watchers take_all(const void* key) {
    std::lock_guard guard{mutex_};
    auto found = all_.extract(key);
    return found ? std::move(found.mapped()) : end_watchers{};
  }

private:
  std::mutex mutex_;
  std::map<const void*, end_watchers> all_;
  uint64_t last_ = 0;
};

} // namespace

std::shared_ptr<void> watch_end(const actor& of, std::function<void()> f) {
  // Actors may end after the destructors of static objects have run.
  static const auto shared = std::make_shared<end_watch_table>();
  const void* key = actor_cast<abstract_actor*>(of);
  auto added = shared->add(key, std::move(f));
  if (added.second)
    of->attach_functor([table = shared, key] {
      for (auto& [number, watcher] : table->take_all(key))
        watcher();
    });
  return {nullptr, [table = shared, key, number = added.first](void*) {
            table->take(key, number);
          }};
}

} // namespace caf::raft
