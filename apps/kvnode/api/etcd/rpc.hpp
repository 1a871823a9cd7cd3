#pragma once

// The base of all methods of etcd's API, for gRPC and JSON (docs/store/etcd.md).

#include "etcd.pb.h"
#include "kvnode/service/store_service.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kvnode::etcd {

struct rpc_error {
  grpc_code code = grpc_code::unknown;
  std::string text{};
  /// If the error refuses a token: the reason for the audit log.
  std::string_view refusal{};
  /// The request may have taken effect. etcd's API has no code for that.
  bool is_outcome_unknown = false;
};

/// Returns the name that Go gives to a code.
std::string_view name_of(grpc_code x);

/// Returns the error with etcd's text.
rpc_error error_of(store_error x);

/// The same for a request that the group has not answered.
rpc_error error_of(raft::errc x, std::string_view reason = {});

/// The error for a token that is not in the file, or no longer.
rpc_error invalid_token();

/// The error for a stream at a member that is behind. Go's client resumes its watches after
/// this one, but gives up after `no leader` and `too many requests`.
rpc_error member_is_behind();

/// As `error_of`, but `member_is_behind` for all errors that may pass, unless the
/// client has asked to hear of a missing leader.
rpc_error error_for_stream(raft::errc x, std::string_view reason,
                           bool reports_no_leader);

/// Returns an error as the JSON gateway answers it.
http_answer json_error(const rpc_error& x, bool is_stream);

/// The libraries whose watches need special care (docs/store/etcd.md).
enum class client_library : uint8_t { other, node, python };

/// Everything that a method is opened with.
struct rpc_start {
  call_channel& channel;
  const server_facts& facts;
  bool is_json = false;
  /// The method answers with a stream.
  bool is_stream = false;
  bool needs_leader = false;
  /// The rights of the client's token. The role is already checked.
  token_role role = token_role::admin;
  std::string prefix{};
  /// The client may send more than one request.
  bool takes_stream = is_stream;
  /// Null if the client needs none.
  std::shared_ptr<const token_entry> token{};
  /// The path of the method, for the audit log.
  std::string_view method{};
  client_library library = client_library::other;
  /// The answers depend on this member's state.
  bool needs_store = false;

  /// The client has asked for a leader, and this member knows none.
  bool misses_leader() const {
    return needs_leader && !facts.has_leader;
  }
};

/// The base of all methods. It gives `on_request` each message, or each object of
/// a JSON body. It ends a stream, or a call with ticks, when the member stops, has
/// no leader although the client has asked for one, or the token is withdrawn. It ends a
/// call that needs the store when the member has diverged. It uses the channel's alarm.
class rpc : public call {
public:
  explicit rpc(rpc_start start);

  void on_message(std::string_view bytes) final;
  void on_end_of_input() override;
  void on_alarm() final;
  void on_stop() override;

  bool is_from_stranger() const final {
    return start_.token == nullptr && start_.facts.needs_token();
  }

  const rpc_start& start() const {
    return start_;
  }

  /// @returns False, and has failed the call, if the request is not valid.
  bool parse(std::string_view bytes, google::protobuf::Message& to);

  /// Sends an answer, which ends the call unless it is a stream.
  void reply(const google::protobuf::Message& x);

  /// Ends the call.
  void fail(const rpc_error& x);

  /// Logs that the client has asked for this, and later how the call has ended.
  void audit(std::string action);

  /// Logs that the client's token was refused. `fail` does that by itself.
  void audit_refusal(std::string_view reason) const;

  /// Names the user of a login in the lines about refusals.
  void audit_as(std::string user) {
    claimed_user_ = std::move(user);
  }

  void fill(pb::ResponseHeader& to, version_t revision) const;

  /// Says if the client's token allows that, by this member's copy of the users.
  bool may(key_range keys, bool writes) const;

  /// Calls `then` when this member has all that was acknowledged, or fails the call.
  /// @param is_for_stream Streams begin with this call, so its error must let them try again.
  void catch_up(std::function<void()> then, bool is_for_stream = false);

  /// Calls `then` after a pause. Not for streams, which need the alarm themselves.
  void after(raft::timespan pause, std::function<void()> then);

  /// Sends a request to the store. Fails the call if the token does not allow it,
  /// or if the group gives no result. If this member cannot answer a `local` read,
  /// or lacks its revision, the read is repeated as a linearizable one.
  /// @param then Gets the result, also one with an error. May be null.
  void ask(const store_request& request,
           std::function<void(const store_result&)> then,
           const request_options& how = {});

  /// Answers with the result of a request, or fails with its error.
  /// @param complete Fills in the `Response`, except for its header.
  template <class Response, class Complete>
  void reply_after(const store_request& request, const Complete& complete,
                   const request_options& how = {}) {
    auto then = [this, complete](const store_result& result) {
      if (result.error != store_error::none)
        return fail(error_of(result.error));
      Response response;
      fill(*response.mutable_header(), result.revision);
      complete(response, result);
      reply(response);
    };
    ask(request, std::move(then), how);
  }

protected:
  virtual void on_request(std::string_view bytes) = 0;

  /// Is called every `tick` after `start_ticks`.
  virtual void on_tick() {
    // nop
  }

  static constexpr auto tick = std::chrono::milliseconds(500);

  void start_ticks();

  /// The same, for a call that waits for changes of the store. To its client, a member that cannot
  /// follow its leader would look like a quiet store. So the call ends there.
  void await_changes();

  rpc_start start_;

private:
  using receiver = std::function<void(const store_result&)>;

  store_rights rights() const;
  bool fail_if_diverged();
  void take_objects(std::string_view body);
  void keep_alarm();
  void send(admitted_request request, receiver then);
  void ask_as(const store_rights& client, const store_request& request,
              receiver then, const request_options& how = {});
  void ask_for_empty_lease(const store_request& request, const receiver& then);

  /// Null before `audit`.
  std::shared_ptr<raft::admin::audit_entry> audit_;
  std::string claimed_user_;
  /// Set during `after`.
  std::function<void()> after_pause_;
  bool has_request_ = false;
  bool has_replied_ = false;
  bool has_failed_ = false;
  bool has_alarm_ = false;
  bool wants_ticks_ = false;
  int ticks_without_leader_ = 0;
  bool awaits_changes_ = false;
};

void fill_record(pb::KeyValue& to, const key_record& from);

} // namespace kvnode::etcd
