#include "caf/raft/feed.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/fields.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace caf::raft {

namespace {

/// Pulls the changes of a group for one subscriber. It alone knows the place of
/// that subscriber, and each request names it. So it does not matter which member
/// answers, or how often a request is sent.
///
/// At any time it waits for one thing: an answer, the subscriber, or a timer.
/// Nothing else refers to it, so it ends when a group that has ended drops its
/// request.
class feed_state {
public:
  using handle = receiver_of<outcome, wake>;
  static constexpr const char* name = "raft.feed";

  feed_state(scheduled_actor* self, as_client::feed_source group,
             weak_actor_ptr subscriber, detail::feed_settings settings)
    : self_(self),
      group_(std::move(group)),
      subscriber_(std::move(subscriber)),
      settings_(std::move(settings)),
      next_(settings_.from),
      needs_state_(settings_.state_query && !next_) {
    // Answers to the messages of a page that are not its last one. The subscriber need
    // not keep its promises for these.
    self_->set_default_handler(
      [](scheduled_actor*, auto&) { return caf::message{}; });
    self_->set_error_handler([this](scheduled_actor*, caf::error& why) {
      if (!detail::is_broken_promise(why))
        on_failed(why);
    });
    ask();
  }

  ~feed_state() {
    if (settings_.tells_end)
      post_from_outside(
        actor_cast<receiver_of<as_client::feed_ended>>(subscriber_.lock()),
        as_client::feed_ended{std::move(reason_)});
  }

  feed_state(const feed_state&) = delete;
  feed_state& operator=(const feed_state&) = delete;

  void on(const outcome& msg) {
    // A query that is too slow must not keep the state machine busy.
    pause_ = msg.code == errc::overloaded ? std::min(2 * pause_, longest_pause)
                                          : usual_pause;
    if (msg.code == errc::no_leader || msg.code == errc::overloaded
        || msg.code == errc::update_pending)
      wake_at(self_, now(self_) + pause_, wake{});
    else if (msg.code != errc::none)
      end({msg.code, msg.text});
    else if (needs_state_)
      take_state(msg);
    else
      take_page(msg);
  }

  void on(wake) {
    ask();
  }

private:
  static constexpr auto group_has_ended = "the group has ended in this process";

  /// The pause after a failure.
  static constexpr timespan usual_pause = std::chrono::milliseconds(100);
  static constexpr timespan longest_pause = std::chrono::seconds(30);

  void ask() {
    reason_.text = group_has_ended;
    if (!subscriber_.lock())
      return self_->quit();
    feed_request request{next_, settings_.wants_members};
    if (needs_state_)
      request.query = settings_.state_query;
    post(self_, group_,
         submit{.kind = request_kind::feed,
                .payload = to_fields(request),
                .reply_to = actor_cast<client_actor>(self_)});
  }

  void take_state(const outcome& msg) {
    auto state = settings_.state_message({msg.entry.index}, msg.answer);
    if (state.empty())
      return end({errc::invalid_argument, "the state cannot be decoded"});
    next_ = msg.entry.index + 1;
    needs_state_ = false;
    send({std::move(state)});
  }

  void take_page(const outcome& msg) {
    feed_answer page;
    if (!from_fields(msg.answer, page))
      return end({errc::invalid_argument, "the changes cannot be decoded"});
    next_ = page.next;
    needs_state_ = page.has_gap && settings_.state_query;
    std::vector<caf::message> all;
    all.reserve(page.commands.size() + 1);
    for (auto& x : page.commands)
      all.push_back(make_message(applied_command{
        entry::make(x.index, x.term, entry_kind::command, x.payload)}));
    if (page.has_gap && !needs_state_)
      all.push_back(make_message(commands_compacted{next_ - 1}));
    if (!page.members.empty()) {
      auto members = wire::decode_configuration(page.members);
      if (!members)
        return end(members.error());
      all.push_back(
        make_message(as_client::members_committed{next_ - 1, **members}));
    }
    send(std::move(all));
  }

  /// Asks again when the subscriber has handled these messages.
  void send(std::vector<caf::message> all) {
    auto to = subscriber_.lock();
    if (!to || all.empty())
      return ask();
    auto last = std::move(all.back());
    all.pop_back();
    auto from = actor_cast<strong_actor_ptr>(self_);
    for (auto& x : all)
      to->enqueue(detail::parcel_from(from, make_message_id(), std::move(x)),
                  self_->context());
    // CAF 0.17 sends no error for a dropped promise, and nothing else refers to this actor.
    reason_.text = "the subscriber has dropped its response promise";
    auto id = self_->new_request_id(message_priority::normal);
    self_->add_multiplexed_response_handler(
      id.response_id(),
      behavior{[this] { ask(); },
               [this](const caf::error& why) { on_failed(why); }});
    to->enqueue(detail::parcel_from(from, id, std::move(last)),
                self_->context());
  }

  void on_failed(const caf::error& why) {
    end({errc::rejected, "the subscriber has failed: " + to_string(why)});
  }

  void end(failure reason) {
    if (!settings_.tells_end && reason.code == errc::invalid_argument)
      detail::write_last_words("subscribe_applied has ended: " + reason.text);
    reason_ = std::move(reason);
    self_->quit();
  }

  scheduled_actor* self_;
  as_client::feed_source group_;
  /// A weak reference: the feed ends with its subscriber.
  weak_actor_ptr subscriber_;
  detail::feed_settings settings_;
  /// The first entry that the subscriber does not know.
  index_t next_;
  bool needs_state_;
  timespan pause_ = usual_pause;
  failure reason_{errc::rejected, group_has_ended};
};

} // namespace

void detail::start_feed(const as_client::feed_source& group,
                        const strong_actor_ptr& subscriber,
                        feed_settings settings) {
  auto where = settings.place;
  spawn_at<feed_state>(group.home_system(), where, group,
                       actor_cast<weak_actor_ptr>(subscriber),
                       std::move(settings));
}

} // namespace caf::raft
