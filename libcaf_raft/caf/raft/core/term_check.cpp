#include "caf/raft/core/term_check.hpp"

#include "caf/raft/core/messages.hpp"

#include <variant>

namespace caf::raft::core {

namespace {

/// The rules of `check_term`: the table in docs/roles.md.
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

/// Makes the answers to refused requests.
struct refuser {
  member_identity self;
  term_t own;

  std::optional<message> operator()(const request_vote& msg) const {
    auto reason = msg.term < own ? vote_refusal::newer_term
                                 : vote_refusal::has_leader;
    return vote_result{.from = self,
                       .term = own,
                       .tenure = msg.tenure,
                       .pre_vote = msg.pre_vote,
                       .granted = false,
                       .reason = reason};
  }

  std::optional<message> operator()(const append_entries& msg) const {
    return append_result{.from = self,
                         .term = own,
                         .tenure = msg.tenure,
                         .success = false,
                         .index = msg.prev.index};
  }

  std::optional<message> operator()(const heartbeat& msg) const {
    return heartbeat_result{self, own, msg.tenure, msg.round};
  }

  std::optional<message> operator()(const raft::propose& msg) const {
    propose_result result{self, own, {}};
    for (auto& x : msg.proposals)
      result.results.push_back({x.id, errc::no_leader, {}});
    return result;
  }

  std::optional<message> operator()(const read_index& msg) const {
    return read_index_result{self, own, msg.id, errc::no_leader};
  }

  std::optional<message> operator()(const request_transfer& msg) const {
    return transfer_result{self, own, msg.id, errc::no_leader, {}};
  }

  std::optional<message> operator()(const install_snapshot& msg) const {
    return install_result{self,          own, msg.tenure,
                          msg.head.last, 0,   errc::no_leader};
  }

  std::optional<message> operator()(const request_change& msg) const {
    return change_result{self, own, msg.id, errc::no_leader};
  }

  std::optional<message> operator()(const auto&) const {
    return std::nullopt;
  }
};

} // namespace

term_verdict check_term(term_t own, tenure_id tenure, const message& msg,
                        bool leader_is_alive) {
  return std::visit(term_rules{own, tenure, leader_is_alive}, msg);
}

std::optional<message> answer_stale(const member_identity& self, term_t own,
                                    const message& msg) {
  return std::visit(refuser{self, own}, msg);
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
