#include "kvnode/fuzz/fuzz_targets.hpp"

#include "backup_file/backup_file.hpp"
#include "kvnode/api/etcd/api.hpp"
#include "kvnode/api/etcd/etcd_snapshot.hpp"
#include "kvnode/api/http/route_table.hpp"
#include "kvnode/archive/archive_files.hpp"
#include "kvnode/support/fake_channel.hpp"
#include "kvnode/watch/watch_hub.hpp"

#include <caf/raft/detail/owned_descriptor.hpp>
#include <caf/raft/http/grpc_text.hpp>
#include <caf/raft/http/http2_session.hpp>
#include <caf/raft/http/http_session.hpp>
#include <caf/raft/remote/client_rights.hpp>
#include <caf/raft/wire/client_codec.hpp>

#include <fmt/format.h>

#include <sys/mman.h>
#include <unistd.h>

#include <chrono>
#include <functional>
#include <optional>
#include <stdexcept>
#include <tuple>
#include <utility>

namespace kvnode::testing {

namespace {

// -- connections --------------------------------------------------------------

/// A session in front of a store. Other requests than those for the store time out.
class lone_member final : public http_session::host {
public:
  explicit lone_member(bool is_grpc) {
    auto facts = std::make_shared<server_facts>();
    facts->has_caught_up = true;
    facts->changes = store_.content;
    cfg_.open_grpc = etcd::grpc_methods(facts);
    cfg_.routes.gateway = etcd::gateway_routes(facts);
    add_routes(cfg_.routes, facts, {}, true);
    if (is_grpc)
      session_ = &grpc_.emplace(cfg_, all_, all_.of(0), *this);
    else
      session_ = &http_.emplace(cfg_, all_, all_.of(0), *this);
  }

  /// @returns Whether a request has reached the store.
  bool serve(std::string_view input) {
    // Pieces of all sizes meet the ends of lines and frames.
    auto piece = 1 + input.size() % 64 * 8;
    for (; !input.empty(); input.remove_prefix(std::min(piece, input.size()))) {
      session_->receive(input.substr(0, piece));
      turn();
    }
    for (auto i = 0; i < 4; ++i) {
      time_ += std::chrono::seconds(i * i);
      session_->expire();
      turn();
    }
    session_->finish();
    session_->answer_all();
    return has_asked_;
  }

private:
  void turn() {
    for (auto& reply : std::exchange(replies_, {}))
      reply();
    thread_.watches().turn(time_);
    while (session_->go_on())
      session_->sent(session_->unsent().size());
    session_->end_turn();
  }

  void ask(raft::request_id id, raft::group_id, group_request& request,
           raft::timespan) override {
    auto* asked = std::get_if<ask_machine>(&request);
    if (asked == nullptr)
      return;
    has_asked_ = true;
    raft::outcome reply{.id = {},
                        .answer = store_.run(asked->kind, asked->payload)};
    replies_.emplace_back(
      [this, id, reply] { session_->calls().on(id, reply); });
  }

  raft::time_point now() const override {
    return time_;
  }

  raft::time_point look_at_clock() override {
    return time_;
  }

  void changed() override {
    // nop
  }

  server_view server() override {
    return {cfg_, all_, thread_.server().part};
  }

  direct_store store_;
  http_settings cfg_;
  http_statistics all_{1};
  fake_thread thread_{{.changes = store_.content}};
  raft::time_point time_{std::chrono::hours(1)};
  std::vector<std::function<void()>> replies_;
  bool has_asked_ = false;
  protocol_session* session_ = nullptr;
  std::optional<http_session> http_;
  std::optional<http2_session> grpc_;
};

bool take_http(std::string_view input) {
  return lone_member{false}.serve(input);
}

std::vector<std::string> http_samples() {
  auto with_body = [](std::string_view target, std::string_view body) {
    return fmt::format("{} HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n\r\n{}",
                       target, body.size(), body);
  };
  auto put = with_body("PUT /kv/a%2Fb?ttl=5", "value");
  return {
    put
      + with_body("GET /kv?prefix=a&limit=2&revision=2&consistency=at-least:1",
                  ""),
    "PUT /kv/a HTTP/1.1\r\nHost: x\r\nIf-Match: \"1\", "
    "W/\"2\"\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n",
    put + with_body("GET /kv?watch&prefix=a&from=1&previous", ""),
    with_body(
      "POST /txn",
      R"({"if":{"key":"a","exists":true},"else":[{"put":{"key":"a","value":"b"}},{"get":{"prefix":""}}]})"),
    with_body("POST /v3/lease/grant", R"({"TTL":9,"ID":"7"})")
      + with_body("POST /v3/lock/lock", R"({"name":"YQ==","lease":7})"),
    put
      + with_body(
        "POST /v3/watch",
        R"({"create_request":{"key":"YQ==","range_end":"AA==","start_revision":1}}{"progress_request":{}})")};
}

bool take_grpc(std::string_view input) {
  return lone_member{true}.serve(std::string{http2_preface}.append(input));
}

/// Returns the settings, the headers without compression, and the message of one call.
std::string grpc_call(std::string_view path, std::string_view message,
                      std::string_view method = "POST") {
  auto frame = [](char type, char flags, char stream,
                  const std::string& content) {
    return std::string{0,    0,     static_cast<char>(content.size()),
                       type, flags, 0,
                       0,    0,     stream}
           + content;
  };
  std::string headers;
  for (auto [name, value] :
       {std::pair<std::string_view, std::string_view>{":method", method},
        {":path", path},
        {"content-type", "application/grpc"},
        {"grpc-timeout", "5S"}})
    headers += fmt::format("{}{:c}{}{:c}{}", '\0',
                           static_cast<int>(name.size()), name,
                           static_cast<int>(value.size()), value);
  std::string data;
  append_grpc_prefix(data, message.size());
  return frame(4, 0, 0, "") + frame(1, 4, 1, headers)
         + frame(0, 1, 1, data.append(message));
}

std::vector<std::string> grpc_samples() {
  etcd::pb::TxnRequest txn;
  txn.add_compare()->set_key("a");
  txn.add_success()->mutable_request_put()->set_key("a");
  txn.add_success()->mutable_request_range()->set_key("a");
  etcd::pb::WatchRequest watch;
  watch.mutable_create_request()->set_key("a");
  etcd::pb::NameRequest name;
  name.set_name("a");
  return {grpc_call("/etcdserverpb.KV/Txn", txn.SerializeAsString()),
          grpc_call("/etcdserverpb.Watch/Watch", watch.SerializeAsString()),
          grpc_call("/kv/a", "value", "PUT"),
          grpc_call("/v3electionpb.Election/Campaign",
                    name.SerializeAsString())};
}

// -- files --------------------------------------------------------------------

/// The content of a backup, which a checksum would keep a fuzzer from reaching.
bool take_state(std::string_view input) {
  kv_store store;
  try {
    auto loader = store.loader();
    loader->write(raft::as_bytes(input));
    loader->finish();
  } catch (const std::runtime_error&) {
    return false;
  }
  raft::bytes again;
  for (auto view = store.view(); view->read(again, 1000);)
    again.clear();
  return true;
}

std::string state_sample() {
  direct_store x;
  for (auto& request : std::vector<store_request>{
         grant_lease{1, 10}, member_record{raft::server_id{1}, "name", "url"},
         transaction{.success = {put_key{"a", "1", 1}, put_key{"b", "2"}}},
         compact_history{version_t{4}},
         transaction{.success = {put_key{"a", "3"}, delete_keys{{"b"}}}}})
    x.run(raft::request_kind::command, encode_request(request, {"a"}));
  raft::bytes result;
  for (auto view = x.store.view(); view->read(result, 1000);)
    ; // nop
  return std::string{raft::as_text(result)};
}

bool take_backup_file(std::string_view input) {
  try {
    backup_file::reader from{[](std::string_view) {}};
    from.write(input.substr(0, input.size() / 2));
    from.write(input.substr(input.size() / 2));
    from.finish();
    return true;
  } catch (const backup_file::unreadable&) {
    return false;
  }
}

std::string backup_sample() {
  std::string result;
  backup_file::writer to{{.cluster = 1},
                         [&](std::string_view x) { result += x; }};
  to.write(state_sample());
  to.finish();
  return result;
}

bool take_etcd_snapshot(std::string_view input) {
  kv_state state;
  try {
    etcd::read_snapshot(input, false, state);
    return true;
  } catch (const std::runtime_error&) {
    return false;
  }
}

/// Without its checksum.
std::string etcd_snapshot_sample() {
  direct_store x;
  auto loader = x.store.loader();
  loader->write(raft::as_bytes(state_sample()));
  loader->finish();
  std::string result;
  etcd::write_snapshot(*x.content->state(), "", version_t{9},
                       [&](std::string_view y) { result += y; });
  return result.substr(0, result.size() - 32);
}

constexpr raft::cluster_id archived{1};

bool take_segment(std::string_view input) {
  raft::detail::owned_descriptor file{memfd_create("segment", MFD_CLOEXEC)};
  std::ignore = write(file.fd(), input.data(), input.size());
  archive::listing files{.bases = {},
                         .segments
                         = {{raft::index_t{1},
                             {},
                             fmt::format("/proc/self/fd/{}", file.fd()),
                             input.size()}},
                         .gaps = {}};
  archive::has_entries_after_damage(files, archived);
  archive::unreplaced_end(archive::without_covered_segments(files, archived),
                          archived);
  return archive::read_log(files, archived, raft::index_t{1},
                           [](auto&) { return true; })
         > raft::index_t{1};
}

std::string segment_sample() {
  std::string result;
  for (raft::index_t i{1}; i.value <= 2; ++i)
    result += raft::as_text(archive::encode_block(
      archived,
      {raft::entry::make(i, raft::term_t{1}, raft::entry_kind::command,
                         raft::as_bytes("command"))},
      {}));
  return result;
}

bool take_tokens(std::string_view input) {
  auto parsed = parse_tokens(input);
  if (!parsed)
    return false;
  for (auto& x : *parsed)
    if (*parse_tokens(line_of(x)) != token_list{x})
      throw std::logic_error{"a token changes when it is written and read"};
  return !parsed->empty();
}

std::vector<std::string> token_samples() {
  return {line_of({"a", token_role::write, hash_of("a"), "some keys/"})
            + "\r\n# a comment\r\n",
          "old read " + std::string(64, 'a') + "\n"};
}

// -- remote clients -----------------------------------------------------------

/// Takes the body of a frame, since no mutation would pass the checksum.
bool take_client_message(std::string_view input) {
  auto msg = raft::wire::decode_client(raft::to_bytes(input));
  if (!msg)
    return false;
  std::vector<raft::wire::frame_ptr> frames;
  if (auto* all = std::get_if<std::vector<raft::remote_request>>(&*msg)) {
    raft::admin::token_entry token{"a", token_role::read, {}, "a"};
    for (auto& x : *all)
      raft::refusal_at_port(x, &token);
    frames = raft::wire::encode_requests(*all);
  }
  if (auto* all = std::get_if<std::vector<raft::remote_answer>>(&*msg))
    frames = raft::wire::encode_answers(*all, 2048);
  for (auto& x : frames)
    if (!raft::wire::decode_client(
          x->view().subspan(raft::wire::frame_header_size)))
      throw std::logic_error{"a message cannot be read after it was written"};
  return true;
}

std::vector<std::string> client_samples() {
  std::vector<raft::remote_request> requests{
    {.kind = raft::remote_kind::feed, .payload = raft::bytes(16), .name = "a"},
    {.kind = raft::remote_kind::operation, .payload = raft::bytes(17)},
    {.kind = raft::remote_kind::query, .mode = raft::read_as::lease{}}};
  std::vector<raft::remote_answer> answers{
    {.types = "types", .versions = raft::machine_version_status{}},
    {.kind = raft::remote_kind::query,
     .content = raft::bytes(8),
     .text = "text",
     .stamp = raft::read_as::stamp{}}};
  auto body_of = [](const raft::wire::frame_ptr& x) {
    return std::string{
      raft::as_text(x->view().subspan(raft::wire::frame_header_size))};
  };
  return {body_of(raft::wire::encode_hello({.token = "secret"})),
          body_of(raft::wire::encode_welcome({})),
          body_of(raft::wire::encode_requests(requests).at(0)),
          body_of(raft::wire::encode_answers(answers, 2048).at(0))};
}

} // namespace

std::vector<fuzz_target> fuzz_targets() {
  return {{"http", take_http, http_samples()},
          {"grpc", take_grpc, grpc_samples()},
          {"state", take_state, {state_sample()}},
          {"backup", take_backup_file, {backup_sample()}},
          {"etcd", take_etcd_snapshot, {etcd_snapshot_sample()}},
          {"archive", take_segment, {segment_sample()}},
          {"tokens", take_tokens, token_samples()},
          {"client", take_client_message, client_samples()}};
}

} // namespace kvnode::testing
