#include "caf/raft/remote/caf_protocol.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/fields.hpp"
#include "caf/raft/remote/end_watch.hpp"
#include "caf/raft/remote/group_router.hpp"
#include "caf/raft/remote/tcp_host.hpp"

#include <sys/socket.h>

#include <array>
#include <cstring>
#include <map>

namespace caf::raft {

namespace {

struct request_text : remote_request {
  template <class Archive>
  friend void fields(Archive& ar, request_text& x) {
    ar(x.id, x.kind, x.payload, x.time_left, x.wants_types, x.mode, x.group,
       x.name);
  }
};

struct answer_text : remote_answer {
  template <class Archive>
  friend void fields(Archive& ar, answer_text& x) {
    ar(x.id, x.kind, x.code, x.content, x.term, x.index, x.text, x.leader,
       x.leads, x.types, x.stamp, x.takes_operations, x.versions, x.cluster);
  }
};

template <class Text, class Message>
bool parse_as(const std::string& text, Message& x) {
  Text found;
  if (text.empty() || !from_fields(as_bytes(text), found))
    return false;
  x = std::move(static_cast<Message&>(found));
  return x.kind <= remote_kind::operation;
}

/// A client with 0.3.0 asks a `port_for_groups` for its group by a `probe` with this id and
/// the group as its payload. The answer has the group as its `index`, and its sender takes
/// the requests for that group. A port of `publish_group` answers with an index of zero.
constexpr uint64_t group_question = 0;

std::shared_ptr<void> stop_with(const actor& other, scheduled_actor* self) {
  return watch_end(other, [me = actor_cast<receiver_of<stop>>(self)] {
    post_from_outside(me, stop{});
  });
}

// -- at a member --------------------------------------------------------------

class caf_gateway_state {
public:
  using handle = receiver_of<std::string, routed_answers, stop>;
  static constexpr const char* name = "raft.caf_gateway";

  /// @param group None for the actor at the port.
  caf_gateway_state(scheduled_actor* self, group_router_actor router,
                    group_id group)
    : self_(self),
      router_(std::move(router)),
      group_(group) {
    // nop
  }

  void on(const std::string& text) {
    remote_request x;
    auto& client = self_->current_sender();
    if (!client || !from_remote_text(text, x))
      return;
    if (auto refused = refusal_at_port(x, nullptr))
      return post_as_sender(self_, client, to_remote_text(*refused));
    if (is_question(x) && !from_fields(x.payload, x.group.value))
      return;
    x.group = group_ ? group_ : x.group;
    x.handle = ++last_;
    open_[last_] = {client, x.group};
    routed_requests one{{}, actor_cast<handle>(self_)};
    one.all.push_back(std::move(x));
    post(self_, router_, std::move(one));
  }

  void on(routed_answers& msg) {
    for (auto& x : msg.all)
      if (auto asked = open_.extract(x.handle))
        answer(asked.mapped().first, asked.mapped().second, x);
  }

  void on(stop) {
    self_->quit();
  }

private:
  template <class Message>
  bool is_question(const Message& x) const {
    return !group_ && x.kind == remote_kind::probe && x.id == group_question;
  }

  void answer(const strong_actor_ptr& client, group_id group,
              remote_answer& x) {
    auto sender = actor_cast<strong_actor_ptr>(self_);
    auto is_gone = x.kind == remote_kind::probe && x.code != errc::none;
    // Its clients then ask for the group again, and compare the types.
    if (is_gone && group_)
      return self_->quit();
    // To a client with 0.2.0, any answer to a probe would say that the types fit.
    if (is_gone && !group)
      return;
    if (!is_gone && group && is_question(x)) {
      x.index = group.value;
      sender = actor_cast<strong_actor_ptr>(gateway_of(group));
    }
    client->enqueue(detail::parcel_from(std::move(sender), make_message_id(),
                                        to_remote_text(x)),
                    self_->context());
  }

  const handle& gateway_of(group_id group) {
    auto& result = of_groups_[group];
    if (!result || result->getf(abstract_actor::is_terminated_flag))
      result = spawn_at<caf_gateway_state>(
        self_->system(), placement::io_thread, router_, group);
    return result;
  }

  scheduled_actor* self_;
  group_router_actor router_;
  group_id group_;
  std::shared_ptr<void> watch_ = stop_with(actor_cast<actor>(router_), self_);
  /// The client and the group of each open request, by its `handle`.
  std::map<uint64_t, std::pair<strong_actor_ptr, group_id>> open_;
  uint64_t last_ = 0;
  std::map<group_id, handle> of_groups_;
};

/// Our end of a pair of sockets whose other end belongs to CAF.
class caf_tunnel {
public:
  template <class... More>
  using handle_with = receiver_of<send_frame, wake, stop, More...>;
  static constexpr const char* name = "raft.caf_tunnel";

  using setup = byte_receiver;

  caf_tunnel(scheduled_actor* host, byte_stream& carrier, byte_receiver client)
    : self_(host),
      carrier_(carrier),
      client_(std::move(client)) {
    // nop
  }

  caf_tunnel(const caf_tunnel&) = delete;
  caf_tunnel& operator=(const caf_tunnel&) = delete;

  ~caf_tunnel() {
    post_from_outside(client_, stop{});
  }

  void begin() {
    // The client has begun.
  }

  void receive(bytes_view arrived) {
    post(self_, client_, unframed(arrived));
  }

  void on(const send_frame& msg) {
    carrier_.out(msg.frame);
  }

  void on(wake) {
    // It sets no timer.
  }

  void on(stop) {
    carrier_.close();
  }

private:
  scheduled_actor* self_;
  byte_stream& carrier_;
  byte_receiver client_;
};

// -- at a client --------------------------------------------------------------

class caf_link_state {
public:
  using handle = receiver_of<routed_requests, std::string, stop>;
  static constexpr const char* name = "raft.caf_link";

  caf_link_state(scheduled_actor* self, const actor& client,
                 const actor& published)
    : self_(self),
      client_(actor_cast<weak_actor_ptr>(client)),
      published_(actor_cast<strong_actor_ptr>(published)),
      watches_{stop_with(client, self), stop_with(published, self)} {
    // nop
  }

  void on(const routed_requests& msg) {
    for (auto& x : msg.all)
      send(x);
  }

  void on(const std::string& text) {
    remote_answer x;
    if (!from_remote_text(text, x))
      return;
    if (x.kind != remote_kind::probe || x.id != group_question)
      return answer(std::move(x));
    ignores_groups_ = x.code == errc::none && x.index == 0;
    if (auto probe = std::exchange(first_probe_, std::nullopt))
      send(*probe);
  }

  void on(stop) {
    self_->quit();
  }

private:
  /// A port of `publish_group` would give a request to its group, whichever one it names.
  /// The client sends only probes until one is answered.
  void send(const remote_request& x) {
    if (!x.group || ignores_groups_ == false)
      post_as_sender(self_, published_, to_remote_text(x));
    else if (ignores_groups_ == true)
      answer(refusal_of(x, errc::no_leader, only_group_text(x.group)));
    else if (!std::exchange(first_probe_, x))
      post_as_sender(
        self_, published_,
        to_remote_text(remote_request{.id = group_question,
                                      .payload = to_fields(x.group.value)}));
  }

  void answer(remote_answer x) {
    routed_answers one;
    one.all.push_back(std::move(x));
    post(self_, actor_cast<receiver_of<routed_answers>>(client_.lock()),
         std::move(one));
  }

  scheduled_actor* self_;
  weak_actor_ptr client_;
  strong_actor_ptr published_;
  std::array<std::shared_ptr<void>, 2> watches_;
  /// Unknown until the `group_question` is answered.
  std::optional<bool> ignores_groups_;
  std::optional<remote_request> first_probe_;
};

} // namespace

std::string to_remote_text(const remote_request& x) {
  return std::string{as_text(to_fields(request_text{x}))};
}

std::string to_remote_text(const remote_answer& x) {
  return std::string{as_text(to_fields(answer_text{x}))};
}

bool from_remote_text(const std::string& text, remote_request& x) {
  return parse_as<request_text>(text, x);
}

bool from_remote_text(const std::string& text, remote_answer& x) {
  return parse_as<answer_text>(text, x);
}

actor spawn_caf_gateway(const group_router_actor& router) {
  return actor_cast<actor>(spawn_at<caf_gateway_state>(
    router.home_system(), placement::io_thread, router, group_id{}));
}

actor spawn_caf_link(const actor& client, const actor& published) {
  return actor_cast<actor>(spawn_at<caf_link_state>(
    client.home_system(), placement::io_thread, client, published));
}

byte_receiver open_caf_tunnel(const actor& gateway,
                              const byte_receiver& client) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                 ends.data())
      != 0)
    return {};
  publish_at_socket(gateway, ends[0]);
  return spawn_for_socket<caf_tunnel>(gateway.home_system(),
                                      tcp_socket{ends[1]}, client);
}

send_frame unframed(bytes_view xs) {
  auto words = std::make_unique_for_overwrite<uint64_t[]>(
    xs.size() / sizeof(uint64_t) + 1);
  std::memcpy(words.get(), xs.data(), xs.size());
  return {
    std::make_shared<wire::frame>(wire::frame{std::move(words), xs.size()})};
}

} // namespace caf::raft
