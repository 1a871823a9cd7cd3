#include "caf/raft/remote/port_connection.hpp"

#include "caf/raft/remote/caf_protocol.hpp"
#include "caf/raft/wire/codec.hpp"

namespace caf::raft {

port_connection::port_connection(scheduled_actor* host, byte_stream& carrier,
                                 setup env)
  : self_(host),
    env_(std::move(env)),
    stream_(carrier, env_.tls),
    reader_(wire::max_handshake_body_size, wire::frame_type::client) {
  // nop
}

port_connection::~port_connection() {
  post_from_outside(tunnel_, stop{});
}

void port_connection::begin() {
  wake_at(self_, now(self_) + time_for_hello, wake{handshake_timer});
}

// -- from the client ----------------------------------------------------------

void port_connection::receive(bytes_view arrived) {
  if (phase_ != phase::closed
      && stream_.on_bytes(arrived, [this](bytes_view xs) { on_plain(xs); }))
    close();
}

void port_connection::on_plain(bytes_view arrived) {
  if (phase_ == phase::closed || arrived.empty())
    return;
  if (phase_ == phase::silent)
    on_first_byte(arrived[0]);
  if (phase_ == phase::tunnel)
    return post(self_, tunnel_, unframed(arrived));
  reader_.feed(arrived);
  while (phase_ != phase::closed) {
    auto frame = reader_.next();
    if (!frame)
      return refuse(errc::invalid_argument, frame.error().text);
    auto& complete = *frame;
    if (!complete)
      return;
    on_frame(*complete);
  }
}

/// CAF's protocol has no tokens, so it would be a way round them.
void port_connection::on_first_byte(std::byte first) {
  auto takes_caf = env_.open_tunnel && !env_.tokens;
  if (first == first_of_caf_client && takes_caf && env_.admit())
    tunnel_ = env_.open_tunnel(actor_cast<byte_receiver>(self_));
  phase_ = tunnel_ ? phase::tunnel : phase::greeting;
}

void port_connection::on_frame(const wire::received_frame& frame) {
  if (frame.type != wire::frame_type::client)
    return refuse(errc::invalid_argument, "this is a port for clients");
  auto msg = wire::decode_client(frame.body);
  if (!msg)
    return refuse(errc::invalid_argument, msg.error().text);
  auto* requests = std::get_if<std::vector<remote_request>>(&*msg);
  auto* greeting = std::get_if<wire::client_hello>(&*msg);
  if (requests != nullptr && phase_ == phase::open)
    on_requests(std::move(*requests));
  else if (greeting != nullptr && phase_ == phase::greeting)
    on_hello(*greeting);
  else
    refuse(errc::invalid_argument, "a message is unexpected");
}

void port_connection::on_hello(const wire::client_hello& msg) {
  if (msg.version != wire::client_protocol_version)
    return refuse(errc::rejected, "does not speak version "
                                    + std::to_string(msg.version)
                                    + " of the protocol");
  secret_ = msg.token;
  if (!has_valid_token())
    return refuse(errc::rejected,
                  secret_.empty()
                    ? "needs a token (remote_client_options::token)"
                    : "does not know this token");
  if (!env_.admit())
    return refuse(errc::overloaded, "has too many connections");
  phase_ = phase::open;
  reader_.limit(accepted_body_size);
  write(wire::encode_welcome({}));
}

/// A change of the file also applies to connections that are open.
bool port_connection::has_valid_token() {
  if (!env_.tokens)
    return true;
  if (auto all = env_.tokens->current(); all != tokens_) {
    tokens_ = std::move(all);
    token_ = admin::find_token(*tokens_, secret_);
  }
  return token_ != nullptr;
}

void port_connection::on_requests(std::vector<remote_request> all) {
  auto is_withdrawn = !has_valid_token();
  std::vector<remote_answer> refused;
  std::erase_if(all, [&](const remote_request& x) {
    auto why_not = refusal_at_port(x, token_, env_.rights);
    if (is_withdrawn)
      why_not = token_refusal(x, "it was withdrawn");
    else if (!why_not && open_ >= max_open)
      why_not = refusal_of(x, errc::overloaded,
                           "too many requests of this connection are open");
    if (why_not)
      refused.push_back(std::move(*why_not));
    else
      ++open_;
    return why_not.has_value();
  });
  if (!all.empty())
    post(self_, env_.router,
         routed_requests{std::move(all),
                         actor_cast<receiver_of<routed_answers>>(self_)});
  answer(refused);
}

// -- to the client ------------------------------------------------------------

void port_connection::on(routed_answers& msg) {
  open_ -= msg.all.size();
  answer(msg.all);
}

void port_connection::on(const send_frame& msg) {
  // CAF knows no limit, and sends a large answer in many pieces.
  if (phase_ == phase::tunnel)
    stream_.out(msg.frame);
}

void port_connection::answer(std::vector<remote_answer>& all) {
  auto unsent = stream_.outstanding();
  for (auto& x : all) {
    if (unsent > max_unsent && !is_write(x.kind)
        && x.kind != remote_kind::probe)
      x = refusal_of(x, errc::overloaded,
                     "this client has yet to read earlier answers");
    unsent += x.content.size();
  }
  for (auto& x : wire::encode_answers(all, wire::max_answer_body_size))
    write(x);
}

void port_connection::write(const wire::frame_ptr& frame) {
  excess_ = stream_.outstanding() > max_unsent ? excess_ + frame->size : 0;
  if (excess_ > max_unsent)
    close();
  if (phase_ != phase::closed)
    stream_.out(frame);
}

// -- the end ------------------------------------------------------------------

void port_connection::on(wake) {
  if (phase_ < phase::open)
    close();
}

void port_connection::on(stop) {
  close();
}

void port_connection::refuse(errc code, std::string reason) {
  write(wire::encode_welcome({code, std::move(reason)}));
  close();
}

void port_connection::close() {
  if (std::exchange(phase_, phase::closed) != phase::closed)
    stream_.close();
}

} // namespace caf::raft
