#include "caf/raft/remote/member_link.hpp"

#include "caf/raft/remote/caf_protocol.hpp"
#include "caf/raft/wire/client_codec.hpp"
#include "caf/raft/wire/codec.hpp"

namespace caf::raft {

namespace {

/// Shorter than the time of a request, which can then name the reason.
constexpr timespan time_for_welcome = std::chrono::seconds(4);

/// A proxy may keep a connection open that leads nowhere.
constexpr timespan time_for_probe = std::chrono::seconds(20);

/// A port answers in the protocol of members if it is for members, or if it needs TLS.
std::string refusal_in(const wire::received_frame& frame) {
  auto msg = wire::decode_node(member_identity{}, frame.body);
  auto* refused = msg ? std::get_if<refusal>(&*msg) : nullptr;
  return refused != nullptr ? "refused: " + refused->text
                            : "this is no port for clients";
}

} // namespace

member_link::member_link(scheduled_actor* host, byte_stream& carrier, setup env)
  : self_(host),
    env_(std::move(env)),
    stream_(carrier, env_.tls, env_.order.address),
    reader_(wire::max_handshake_body_size, wire::frame_type::client) {
  // nop
}

member_link::~member_link() {
  report();
}

void member_link::begin() {
  wake_at(self_, now(self_) + time_for_welcome, wake{handshake_timer});
  stream_.begin();
  if (!env_.tls)
    say_hello();
}

/// Only a member with the right certificate may see the token.
void member_link::say_hello() {
  if (auto problem = stream_.host_problem();
      env_.checks_host && !problem.empty())
    return close(problem);
  phase_ = phase::greeting;
  stream_.out(wire::encode_hello({.token = env_.token}));
}

void member_link::receive(bytes_view arrived) {
  if (phase_ == phase::closed)
    return;
  probed_at_.reset();
  if (auto end = stream_.on_bytes(arrived,
                                  [this](bytes_view xs) { on_plain(xs); }))
    close(end->reason);
}

void member_link::on_plain(bytes_view arrived) {
  if (phase_ == phase::securing)
    say_hello();
  if (phase_ == phase::closed || arrived.empty())
    return;
  if (!std::exchange(has_bytes_, true) && arrived[0] == first_of_caf_server) {
    result_.speaks_caf = true;
    return close("it speaks only CAF's protocol, which this client does not "
                 "use. Update it to 0.4.0");
  }
  reader_.feed(arrived);
  while (phase_ != phase::closed) {
    auto frame = reader_.next();
    if (!frame)
      return close(frame.error().text);
    auto& complete = *frame;
    if (!complete)
      return;
    on_frame(*complete);
  }
}

void member_link::on_frame(const wire::received_frame& frame) {
  if (frame.type != wire::frame_type::client)
    return close(refusal_in(frame));
  auto msg = wire::decode_client(frame.body);
  if (!msg)
    return close(msg.error().text);
  auto* answers = std::get_if<std::vector<remote_answer>>(&*msg);
  if (answers != nullptr && phase_ == phase::open)
    return clients_.deliver(std::move(*answers));
  auto* greeting = std::get_if<wire::client_welcome>(&*msg);
  if (greeting == nullptr || phase_ != phase::greeting)
    return close("it has sent an unexpected message");
  if (greeting->code == errc::rejected)
    result_.refusal = greeting->code;
  if (greeting->code != errc::none)
    return close(greeting->text);
  phase_ = phase::open;
  reader_.limit(wire::max_answer_body_size);
  result_ = {env_.order.address, actor_cast<actor>(self_), {}};
  report();
}

void member_link::on(routed_requests& msg) {
  if (!msg.all.empty() && msg.all.front().kind == remote_kind::probe) {
    probed_at_ = probed_at_.value_or(now(self_));
    if (now(self_) - *probed_at_ > time_for_probe)
      return close("it has stopped answering");
  }
  clients_.add(msg);
}

void member_link::on(forward_waiting) {
  auto all = clients_.take();
  if (phase_ == phase::open)
    for (auto& x : wire::encode_requests(all))
      stream_.out(x);
}

void member_link::on(wake) {
  if (phase_ != phase::open)
    close("no answer to the handshake in time");
}

void member_link::on(stop) {
  on(forward_waiting{});
  close("this client has ended");
}

void member_link::close(std::string reason) {
  if (std::exchange(phase_, phase::closed) == phase::closed)
    return;
  result_.reason = std::move(reason);
  report();
  stream_.close();
}

/// Only the first call sends something.
void member_link::report() {
  post_from_outside(std::exchange(env_.order.reply_to, nullptr),
                    std::exchange(result_, {}));
}

} // namespace caf::raft
