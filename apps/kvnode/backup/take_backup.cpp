#include "kvnode/backup/take_backup.hpp"

#include "kvnode/group_reply.hpp"
#include <caf/raft/backup/new_file.hpp>

#include <chrono>
#include <exception>
#include <future>
#include <thread>
#include <utility>

namespace kvnode {

namespace {

/// How often a thread that waits looks whether it is cancelled.
constexpr auto cancel_check = std::chrono::milliseconds(50);

/// How long a backup that has begun waits for a member with too many requests.
constexpr int max_overload_pauses = std::chrono::seconds(10) / cancel_check;

/// One backup. Its functions throw a `raft::failure`.
class backup_run {
public:
  backup_run(const backup_source& from, const std::atomic<bool>& is_cancelled)
    : group_(from.group),
      is_cancelled_(is_cancelled),
      export_(from.content->exports, from.limits) {
    // nop
  }

  backup_file::summary run(const raft::read_as::mode& mode,
                           const backup_file::sink& to) {
    mode_ = mode;
    auto index = checked(await(ask_for_piece())).entry.index;
    auto time = std::chrono::system_clock::now().time_since_epoch();
    auto member
      = await(ask_group<raft::status_report>(group_, raft::get_status{})).value;
    // The state is chosen, so the other queries need no other member.
    if (mode.kind != raft::read_as::kind::local)
      mode_ = raft::read_as::at_least{index};
    auto piece = take();
    backup_file::summary result{
      .cluster = member.cluster.value,
      .member = member.id.value,
      .index = index.value,
      .revision = piece.revision.value,
      .time = std::chrono::floor<std::chrono::microseconds>(time).count(),
      .keys = piece.keys};
    backup_file::writer file{result, to};
    for (; !piece.is_last; piece = take()) {
      // The store copies the next piece while this one is compressed.
      auto asked = ask_for_piece();
      file.write(raft::as_text(piece.content));
      await_piece(std::move(asked));
    }
    file.write(raft::as_text(piece.content));
    file.finish();
    return result;
  }

private:
  template <class Reply>
  Reply await(std::future<Reply> asked) const {
    while (!is_cancelled_)
      if (asked.wait_for(cancel_check) == std::future_status::ready)
        return asked.get();
    throw raft::failure{raft::errc::rejected, "the backup was cancelled"};
  }

  std::future<raft::outcome> ask_for_piece() {
    auto is_local = mode_.kind == raft::read_as::kind::local;
    return ask_group<raft::outcome>(
      group_, raft::submit{.kind = is_local ? raft::request_kind::local_query
                                            : raft::request_kind::query,
                           .payload = export_.query(),
                           .mode = mode_});
  }

  void await_piece(std::future<raft::outcome> asked) {
    auto x = await(std::move(asked));
    for (int i = 0; x.code == raft::errc::overloaded && i < max_overload_pauses;
         ++i) {
      std::this_thread::sleep_for(cancel_check);
      x = await(ask_for_piece());
    }
    checked(std::move(x));
  }

  static raft::outcome checked(raft::outcome x) {
    if (x.code == raft::errc::none)
      return x;
    throw raft::failure{x.code, x.text.empty() ? std::string{to_string(x.code)}
                                               : x.text};
  }

  kv_export::piece take() {
    auto result = export_.take();
    if (!result)
      throw raft::failure{result.error()};
    return std::move(*result);
  }

  raft::group_actor group_;
  const std::atomic<bool>& is_cancelled_;
  kv_export export_;
  raft::read_as::mode mode_;
};

} // namespace

raft::result_of<backup_file::summary>
take_backup(const backup_source& from, const raft::read_as::mode& mode,
            const backup_file::sink& to,
            const std::atomic<bool>& is_cancelled) {
  try {
    return backup_run{from, is_cancelled}.run(mode, to);
  } catch (const raft::failure& x) {
    return x;
  } catch (const std::future_error&) {
    return raft::failure{raft::errc::rejected, "the member has stopped"};
  } catch (const std::exception& ex) {
    return raft::failure{raft::errc::storage_failed, ex.what()};
  }
}

raft::result_of<backup_file::summary>
save_backup(const backup_source& from, const raft::read_as::mode& mode,
            const std::string& path, const std::atomic<bool>& is_cancelled) {
  try {
    caf::raft::in_backup::new_file file{path};
    auto result = take_backup(
      from, mode, [&](std::string_view x) { file.write(x); }, is_cancelled);
    if (result)
      file.commit();
    return result;
  } catch (const std::exception& ex) {
    return raft::failure{raft::errc::storage_failed, ex.what()};
  }
}

} // namespace kvnode
