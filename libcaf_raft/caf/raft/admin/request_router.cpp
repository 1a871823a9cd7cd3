#include "caf/raft/admin/request_router.hpp"

#include "caf/raft/catalog_handle.hpp"

#include <caf/send.hpp>

#include <algorithm>
#include <map>
#include <unordered_map>
#include <utility>

namespace caf::raft::admin {

namespace {

class request_router_state {
public:
  /// From itself, after the outcomes that have arrived together.
  using answers_due = outcome_batch;

  using handle = receiver_of<submit_batch, outcome, answers_due, stopped>;
  static constexpr const char* name = "raft.request_router";

  request_router_state(scheduled_actor* owner, json_offers offers)
    : self(owner),
      offers_(std::move(offers)) {
    for (auto& x : offers_)
      if (x->open == nullptr)
        remember(x->name, x->target);
  }

  void on(submit_batch& msg) {
    for (auto& x : msg.requests) {
      auto group = take_address(x.payload);
      if (auto i = groups_.find(group);
          i != groups_.end() && !has_ended(i->second))
        send(i->second, x, msg.reply_to);
      else
        await_group(group, x, msg.reply_to);
    }
  }

  void on(outcome& x) {
    if (auto found = sent_.extract(x.id)) {
      x.id = found.mapped().id;
      answer(found.mapped().client, std::move(x));
    }
  }

  void on(const answers_due&) {
    if (!answers_.outcomes.empty())
      post(self, answered_, std::exchange(answers_, {}));
  }

  /// A handle has ended. Its name may pass to another group.
  void on(stopped) {
    std::erase_if(groups_, [](auto& x) { return has_ended(x.second); });
    std::erase_if(sent_, [this](auto& kvp) {
      auto& x = kvp.second;
      if (!has_ended(x.group))
        return false;
      answer(x.client, {.id = x.id, .code = errc::outcome_unknown});
      return true;
    });
  }

  scheduled_actor* self;

private:
  using group_handle = receiver_of<submit>;

  /// Limits of what waits for the catalog. Clients that have left count, too.
  static constexpr size_t max_openings = 1024;
  static constexpr size_t max_waiting_bytes = 32 << 20;

  struct sent_request {
    batch_client_actor client;
    request_id id;
    group_handle group;
  };

  struct waiting_request {
    batch_client_actor client;
    batched_request content;
    time_point deadline;
  };

  /// The requests for a group that the catalog is asked for.
  struct opening {
    uint64_t number = 0;
    std::vector<waiting_request> requests;
  };

  static std::string take_address(bytes& payload) {
    auto size = std::to_integer<size_t>(payload.back());
    auto begin = payload.size() - 1 - size;
    std::string result{as_text(payload).substr(begin, size)};
    payload.resize(begin);
    return result;
  }

  static bool has_ended(const group_handle& x) {
    return x->getf(abstract_actor::is_terminated_flag);
  }

  static size_t size_of(const batched_request& x) {
    return sizeof(waiting_request) + x.payload.size();
  }

  void remember(const std::string& group, const actor& x) {
    groups_[group] = actor_cast<group_handle>(x);
    x->attach_functor([me = actor_cast<weak_actor_ptr>(self)] {
      post_from_outside(actor_cast<handle>(me.lock()), stopped{});
    });
  }

  void send(const group_handle& to, batched_request& x,
            const batch_client_actor& from) {
    sent_.emplace(++last_id_, sent_request{from, x.id, to});
    post(self, to,
         submit{last_id_, x.kind, std::move(x.payload), x.time_left,
                actor_cast<client_actor>(self), x.mode});
  }

  void answer(const batch_client_actor& to, outcome&& x) {
    if (to != answered_) {
      on(answers_due{});
      answered_ = to;
    }
    if (answers_.outcomes.empty())
      post_self(self, answers_due{});
    answers_.outcomes.push_back(std::move(x));
  }

  // -- groups of the catalog --------------------------------------------------

  void await_group(const std::string& group, batched_request& x,
                   const batch_client_actor& from) {
    auto* offer = find_offer(offers_, group);
    if (offer->open == nullptr)
      return answer(
        from, {.id = x.id,
               .code = errc::removed,
               .text = "the group has ended on this node; nothing was done"});
    if (openings_.size() >= max_openings || waiting_bytes_ >= max_waiting_bytes)
      return answer(from, {.id = x.id, .code = errc::overloaded});
    waiting_bytes_ += size_of(x);
    auto deadline = now(self) + x.time_left;
    auto& to = openings_[group];
    to.requests.push_back({from, std::move(x), deadline});
    if (to.number != 0)
      return;
    to.number = ++last_opening_;
    open(offer, group, to.number);
    if (!is_expiring_)
      expire_openings();
  }

  in_actor::task<> open(const json_offer* offer, std::string group,
                        uint64_t number) {
    auto work = offer->open(self, offer->target, group);
    auto result = co_await work;
    auto is_missing = false;
    // A catalog that stops, or cannot start the member, has the same code.
    if (!result && result.error().code == errc::rejected) {
      in_catalog::list question{group};
      auto catalog = actor_cast<in_catalog::any_handle>(offer->target);
      auto all = co_await in_actor::request(catalog, question);
      is_missing = all && (all->empty() || all->front().name != group);
    }
    if (is_missing)
      result = failure{errc::rejected,
                       std::string{request_router::no_such_group}};
    else if (!result)
      result = cannot_open(result.error().text);
    if (auto i = openings_.find(group);
        i != openings_.end() && i->second.number == number)
      end_opening(group, result);
  }

  /// The catalog may take longer than a client waits, who should learn that nothing was done.
  in_actor::task<> expire_openings() {
    is_expiring_ = true;
    while (!openings_.empty()) {
      auto first = oldest_opening();
      auto left = openings_.at(first).requests.front().deadline - now(self);
      if (left > timespan{})
        co_await in_actor::sleep_for(self, left);
      else
        end_opening(first, cannot_open("the catalog has not answered in time"));
    }
    is_expiring_ = false;
  }

  std::string oldest_opening() const {
    auto number_of = [](auto& x) { return x.second.number; };
    return std::ranges::min_element(openings_, {}, number_of)->first;
  }

  static failure cannot_open(const std::string& why) {
    return {errc::no_leader,
            "nothing was done, since this node cannot open the group: " + why};
  }

  void end_opening(const std::string& group, const result_of<actor>& result) {
    auto ended = openings_.extract(group);
    if (result)
      remember(group, *result);
    auto why = result ? failure{errc::no_leader, {}} : result.error();
    for (auto& [client, x, deadline] : ended.mapped().requests) {
      waiting_bytes_ -= size_of(x);
      x.time_left = deadline - now(self);
      if (result && x.time_left > timespan{})
        send(groups_.at(group), x, client);
      else
        answer(client, {.id = x.id, .code = why.code, .text = why.text});
    }
  }

  json_offers offers_;
  std::map<std::string, group_handle> groups_;
  request_id last_id_;
  std::unordered_map<request_id, sent_request> sent_;
  /// For `answered_`.
  outcome_batch answers_;
  batch_client_actor answered_;
  std::map<std::string, opening> openings_;
  uint64_t last_opening_ = 0;
  size_t waiting_bytes_ = 0;
  bool is_expiring_ = false;
};

} // namespace

request_router::request_router(actor_system& sys, const json_offers& offers)
  : target_(actor_cast<group_target>(
    spawn_at<request_router_state>(sys, io_thread_if_any(sys), offers))) {
  // nop
}

request_router::~request_router() {
  anon_send_exit(target_, exit_reason::user_shutdown);
}

void request_router::address(bytes& payload, std::string_view group) {
  append_to(payload, as_bytes(group));
  payload.push_back(static_cast<std::byte>(group.size()));
}

} // namespace caf::raft::admin
