#include "caf/raft/core/term_check.hpp"

#include "caf/raft/core/messages.hpp"

namespace caf::raft::core {

namespace {

/// The rules of `check_term`: the table in docs/internals/roles.md.
struct term_rules {
  term_t own;
  tenure_id tenure;
  bool leader_is_alive;

  term_verdict by_term(term_t other, term_verdict stale,
                       term_verdict same) const {
    if (other > own)
      return term_verdict::newer_term;
    return other < own ? stale : same;
  }

  term_verdict deliver_to(tenure_id other) const {
    return other == tenure ? term_verdict::deliver : term_verdict::drop;
  }

  term_verdict request(term_t other) const {
    return by_term(other, term_verdict::refuse, term_verdict::deliver);
  }

  term_verdict answer(term_t other, tenure_id to) const {
    return by_term(other, term_verdict::drop, deliver_to(to));
  }

  term_verdict operator()(const request_vote& msg) const {
    auto result = request(msg.term);
    if (result != term_verdict::newer_term)
      return result;
    if (msg.pre_vote)
      return term_verdict::deliver;
    return leader_is_alive && !msg.transfer ? term_verdict::refuse : result;
  }

  term_verdict operator()(const vote_result& msg) const {
    if (!msg.pre_vote)
      return answer(msg.term, msg.tenure);
    if (msg.granted)
      return msg.term == own + 1 ? deliver_to(msg.tenure) : term_verdict::drop;
    return by_term(msg.term, deliver_to(msg.tenure), deliver_to(msg.tenure));
  }

  /// Other requests.
  template <one_of<append_entries, heartbeat, install_snapshot, raft::propose,
                   read_index, request_transfer, request_change>
              T>
  term_verdict operator()(const T& msg) const {
    return request(msg.term);
  }

  /// Answers to a leader.
  template <one_of<append_result, heartbeat_result, install_result> T>
  term_verdict operator()(const T& msg) const {
    return answer(msg.term, msg.tenure);
  }

  /// Notices of a leader, which expect no answer.
  template <one_of<commit_notice, timeout_now> T>
  term_verdict operator()(const T& msg) const {
    return by_term(msg.term, term_verdict::drop, term_verdict::deliver);
  }

  /// Messages for the server, which stay true in later terms.
  template <
    one_of<propose_result, read_index_result, transfer_result, change_result,
           shutdown_notice, shutdown_notice_result, removal_notice>
      T>
  term_verdict operator()(const T& msg) const {
    return by_term(msg.term, term_verdict::deliver, term_verdict::deliver);
  }
};

} // namespace

term_verdict check_term(term_t own, tenure_id tenure, const message& msg,
                        bool leader_is_alive) {
  return std::visit(term_rules{own, tenure, leader_is_alive}, msg);
}

std::optional<message> answer_stale(const member_identity& self, term_t own,
                                    const message& msg) {
  if (auto* x = std::get_if<request_vote>(&msg))
    return vote_result{.from = self,
                       .term = own,
                       .tenure = x->tenure,
                       .pre_vote = x->pre_vote,
                       .granted = false,
                       .reason = x->term < own ? vote_refusal::newer_term
                                               : vote_refusal::has_leader};
  if (auto* x = std::get_if<append_entries>(&msg))
    return append_result{.from = self,
                         .term = own,
                         .tenure = x->tenure,
                         .success = false,
                         .index = x->prev.index};
  if (auto* x = std::get_if<heartbeat>(&msg))
    return heartbeat_result{self, own, x->tenure, x->round};
  if (auto* x = std::get_if<raft::propose>(&msg)) {
    propose_result result{self, own, {}};
    for (auto& y : x->proposals)
      result.results.push_back({y.id, errc::no_leader, {}});
    return result;
  }
  if (auto* x = std::get_if<read_index>(&msg))
    return read_index_result{self, own, x->id, errc::no_leader};
  if (auto* x = std::get_if<request_transfer>(&msg))
    return transfer_result{self, own, x->id, errc::no_leader, {}};
  if (auto* x = std::get_if<install_snapshot>(&msg))
    return install_result{self,         own, x->tenure,
                          x->head.last, 0,   errc::no_leader};
  if (auto* x = std::get_if<request_change>(&msg))
    return change_result{self, own, x->id, errc::no_leader};
  return std::nullopt;
}

std::optional<message> answer_unready(const member_identity& self,
                                      const message& msg) {
  if (std::holds_alternative<shutdown_notice>(msg))
    return shutdown_notice_result{self, term_t{}};
  auto is_request
    = is_one_of<raft::propose, read_index, request_transfer, request_change>(
      msg);
  return is_request ? answer_stale(self, term_t{}, msg) : std::nullopt;
}

} // namespace caf::raft::core
