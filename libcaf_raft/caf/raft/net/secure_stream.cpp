#include "caf/raft/net/secure_stream.hpp"

#include "caf/raft/wire/codec.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace caf::raft {

namespace {

/// The first byte of a TLS connection, and that of a frame.
constexpr std::byte first_of_tls{0x16};
constexpr std::byte first_of_frame{'R'};

/// How much is encrypted at a time: large frames need no second copy.
constexpr size_t sealed_at_once = 64 << 10;

} // namespace

secure_stream::secure_stream(byte_stream& carrier, tls_policy_ptr policy,
                             std::string address)
  : carrier_(carrier),
    policy_(std::move(policy)),
    address_(std::move(address)) {
  if (!uses_tls_ || !is_client())
    return;
  if (auto failed = policy_->next_without_tls.extract(address_)) {
    uses_tls_ = false;
    caution_ = failed.mapped();
  }
}

// -- sending ------------------------------------------------------------------

void secure_stream::begin() {
  has_begun_ = true;
  if (uses_tls_)
    return begin_session(tls_session::end_t::client);
  for (auto& x : early_)
    carrier_.out(x);
}

void secure_stream::begin_session(tls_session::end_t end) {
  auto context = policy_->certificates->current();
  session_ = std::make_unique<tls_session>(context.get(), end);
  send_output();
}

void secure_stream::out(const wire::frame_ptr& frame) {
  if (!uses_tls_ && has_begun_)
    carrier_.out(frame);
  else if (session_ && session_->is_ready())
    seal(frame);
  else
    early_.push_back(frame);
}

void secure_stream::seal(const wire::frame_ptr& frame) {
  auto rest = frame->view();
  while (!rest.empty()) {
    auto size = std::min(rest.size(), sealed_at_once);
    session_->write(rest.first(size));
    rest = rest.subspan(size);
    carrier_.out_sealed(session_->take_output(),
                        rest.empty() ? frame : nullptr);
  }
}

void secure_stream::send_output() {
  if (auto sealed = session_->take_output(); !sealed.empty())
    carrier_.out_sealed(sealed, nullptr);
}

void secure_stream::close() {
  if (session_) {
    session_->close();
    send_output();
  }
  carrier_.close();
}

// -- receiving ----------------------------------------------------------------

std::optional<secure_stream::end_t>
secure_stream::on_bytes(bytes_view arrived, const receiver& to) {
  if (arrived.empty() || end_)
    return std::nullopt;
  if (!std::exchange(has_bytes_, true))
    on_first_byte(arrived.front());
  if (plain_answer_)
    on_plain_answer(arrived);
  else if (uses_tls_)
    decrypt(arrived, to);
  else if (!end_)
    to(arrived);
  return end_;
}

/// The first byte tells whether the other side uses TLS.
void secure_stream::on_first_byte(std::byte first) {
  may_be_member_ = first == first_of_tls || first == first_of_frame;
  if (uses_tls_ && is_client() && first == first_of_frame)
    plain_answer_
      = std::make_unique<wire::frame_reader>(wire::max_handshake_body_size);
  if (!uses_tls_ || is_client())
    return;
  if (first == first_of_tls)
    return begin_session(tls_session::end_t::server);
  uses_tls_ = false;
  caution_ = "it does not use TLS";
  if (policy_->mode != tls_mode::required)
    return;
  carrier_.out(wire::encode(
    node_message{refusal{refusal_reason::malformed,
                         "this member accepts only connections with TLS"}}));
  end({.reason = caution_, .is_forbidden = true});
}

void secure_stream::decrypt(bytes_view arrived, const receiver& to) {
  auto was_ready = session_->is_ready();
  session_->feed(arrived);
  for (auto some = session_->next(); !some.empty(); some = session_->next()) {
    has_content_ = true;
    to(some);
  }
  if (!was_ready && session_->is_ready())
    to({});
  if (session_->is_ready())
    for (auto& x : std::exchange(early_, {}))
      seal(x);
  send_output();
  if (!session_->problem().empty())
    fail(session_->problem());
  else if (session_->has_ended())
    end({"closed by the peer"});
}

/// Handles an answer without TLS. It comes from a member without TLS, which does
/// not understand us, or from one that has too many connections. Nothing else in
/// it is believed.
void secure_stream::on_plain_answer(bytes_view arrived) {
  plain_answer_->feed(arrived);
  auto frame = plain_answer_->next();
  if (frame && !*frame)
    return;
  if (frame) {
    auto msg = wire::decode_node(member_identity{}, (**frame).body);
    auto* refused = msg ? std::get_if<refusal>(&*msg) : nullptr;
    if (refused != nullptr && refused->reason == refusal_reason::busy)
      return end({"refused: " + refused->text});
  }
  fail("it does not use TLS");
}

// -- the end ------------------------------------------------------------------

void secure_stream::fail(const std::string& problem) {
  if (!has_content_ && policy_->mode == tls_mode::required)
    return end({.reason = problem, .is_forbidden = true});
  if (!has_content_ && is_client()) {
    policy_->next_without_tls[address_] = problem;
    next_is_plain_ = true;
  }
  end({"TLS has failed: " + problem});
}

void secure_stream::end(end_t why) {
  end_ = std::move(why);
  carrier_.close();
}

// -- who the other side is ----------------------------------------------------

result_of<std::string> secure_stream::check(server_id id,
                                            const std::string& address) const {
  if (!session_)
    return caution_;
  auto names = session_->remote_names();
  auto problem = names ? identity_problem(*names, id,
                                          address.empty() ? address_ : address)
                       : "it has no certificate";
  if (!problem.empty() && policy_->mode == tls_mode::required)
    return failure{errc::rejected, problem};
  return problem;
}

std::string secure_stream::host_problem() const {
  if (!session_)
    return {};
  auto names = session_->remote_names();
  return names ? host_name_problem(*names, address_) : "it has no certificate";
}

} // namespace caf::raft
