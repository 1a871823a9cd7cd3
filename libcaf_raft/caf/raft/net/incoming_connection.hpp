#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/wire/frame.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace caf::raft {

/// A connection that the other side opened: it sends a hello, the node actor
/// answers with `admitted` or `not_admitted`, then it sends messages. A
/// malformed message ends the connection with a refusal.
///
/// The host, a broker or an actor of the simulated network, owns one and
/// forwards to it the messages of `incoming_connection_actor` and the events of
/// its stream.
class incoming_connection {
public:
  /// @param owner  Receives `hello_received`, `node_message_received` and, as
  ///               the last event, `incoming_closed`.
  /// @param origin The remote address, for the log.
  incoming_connection(scheduled_actor* self, secure_stream& stream,
                      node_actor owner, std::string origin = {});

  /// Sets a timer for the handshake deadline. Call it once.
  void start(timespan limit = handshake_timeout);

  /// The other side may send messages from now on, with bodies up to the size
  /// in the answer. Does nothing if the connection has ended.
  void on(const admitted& msg);

  /// Sends a refusal and ends the connection, before or after it was admitted.
  void on(const not_admitted& msg);

  void on(const route_table_ptr& msg);

  /// Handles `handshake_timer`; others belong to the host.
  void on(wake msg);

  /// Ends the connection without telling the other side why. The host ends when
  /// its stream has.
  void on(stop);

  void on_bytes(bytes_view arrived);

  /// The stream has ended.
  void on_closed(const std::string& reason);

  /// The stream has ended, since the other side cannot be trusted.
  /// @param problem What is wrong with it.
  void on_refused(const std::string& problem);

private:
  enum class state_t : uint8_t { hello, asked, up, down };

  void read_frames(wire::frame_reader& from, bytes_view arrived);
  void on_frame(const wire::received_frame& frame);
  void on_part(const wire::received_frame& part);
  void on_hello(const hello& msg);
  void on_message(envelope& msg);
  void on_message(node_message& msg);
  void keep(machine_types& msg);

  void malformed(const std::string& reason);
  void refuse(const refusal& error);
  void close(const std::string& reason);
  void report_end(const std::string& reason,
                  const std::optional<refusal>& refused);
  incoming_connection_actor me() const;

  scheduled_actor* self_;
  secure_stream& stream_;
  node_actor owner_;
  std::string origin_;
  wire::frame_reader reader_;
  /// These join the parts of frames, by the number of their lane.
  std::map<uint64_t, wire::frame_reader> lanes_;
  state_t state_ = state_t::hello;
  bool has_content_ = false;
  bool is_etcd_ = false;
  /// The sender and its cluster as its hello names them; zero before that.
  member_identity from_;
  cluster_id cluster_;
  route_table_ptr routes_;
  uint64_t number_ = 0;
  std::shared_ptr<peer_traffic> traffic_;

  /// The description of a group's state machine at the sender.
  struct description {
    std::shared_ptr<const std::string> text;
    /// The sender (`envelope::joined`) and the server of the last message that had it.
    std::pair<index_t, actor_id> told{};
  };

  std::map<group_id, description> types_;
  size_t type_bytes_ = 0;
  /// Groups with equal descriptions share one.
  std::shared_ptr<const std::string> newest_types_;
};

} // namespace caf::raft
