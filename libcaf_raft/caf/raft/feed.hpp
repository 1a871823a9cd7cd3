#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/group.hpp"

#include <caf/message.hpp>

#include <functional>
#include <optional>
#include <utility>

// Feeds: an actor follows the state of a group, or its members. They work alike
// at a member and through a `remote_group`.

namespace caf::raft::detail {

struct feed_settings {
  /// The first entry to send. Zero with a `state_query`: begin with the state.
  index_t from{};
  /// Sends `members_committed` in place of commands.
  bool wants_members = false;
  /// Asks for the state, which is then sent in place of `commands_compacted`.
  std::optional<bytes> state_query{};
  /// Makes the message for its answer; an empty one if that cannot be decoded.
  std::function<caf::message(as_client::applied_state, bytes_view)>
    state_message{};
  /// Sends `feed_ended`. Otherwise a failure is written to stderr.
  bool tells_end = true;
  /// Where the feed runs, and with it `state_message`.
  placement place = placement::scheduled;
};

void start_feed(const receiver_of<submit>& group,
                const strong_actor_ptr& subscriber, feed_settings settings);

} // namespace caf::raft::detail

namespace caf::raft::as_client {

/// What a feed needs of a group. A `group_of<Machine>` and a `group_actor` convert
/// to it.
using feed_source = receiver_of<submit>;

/// Lets an actor keep a copy of a group's state. `who` is a handle, or `self`. It
/// gets
///
/// - `(applied_state, Answer)`: the answer to the query `state`. It replaces the
///   copy: at the beginning, and whenever the next commands are gone from the log;
/// - `applied_command`: each command after that, in order and once;
/// - `feed_ended`, as the last message.
///
/// Further messages follow when `who` has handled those before. The feed also ends
/// with `who`, or if one of its handlers fails; it may end if one returns a value. Keep the handle
/// of `who`, as for `subscribe`.
/// @param from If `who` has a copy already: the first entry that is not in it.
template <class Machine, class Subscriber, class Query>
void follow_state(const group_of<Machine>& group, const Subscriber& who,
                  const Query& state, index_t from = {}) {
  using machine = typed_machine<Machine>;
  using answer = typename machine::template answer_type<Query>;
  auto decode = [](applied_state at, bytes_view encoded) {
    answer value{};
    if (detail::is_decoded(
          [&] { return codec<answer>::decode(encoded, value); }))
      return caf::make_message(at, std::move(value));
    return caf::message{};
  };
  detail::start_feed(group, actor_cast<strong_actor_ptr>(who),
                     {.from = from,
                      .state_query = machine::encode_query(state),
                      .state_message = decode});
}

/// Sends `who` what `subscribe_applied` does. Ends like `follow_state`.
template <class Subscriber>
void follow_commands(const feed_source& group, const Subscriber& who,
                     index_t from) {
  detail::start_feed(group, actor_cast<strong_actor_ptr>(who), {.from = from});
}

/// Sends `members_committed` to `who`: for the present members, and after each
/// change. If several follow each other quickly, it may only hear of the last one.
/// Ends like `follow_state`.
template <class Subscriber>
void follow_members(const feed_source& group, const Subscriber& who) {
  detail::start_feed(group, actor_cast<strong_actor_ptr>(who),
                     {.wants_members = true});
}

} // namespace caf::raft::as_client
