#include "kvnode/api/etcd/plain_methods.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace kvnode::etcd {

namespace {

constexpr uint64_t keys_of_page = 1000;
constexpr uint64_t bytes_of_page = 256 << 10;

/// Reads a range in pages of one revision, as fast as the client takes them. Merged, its
/// answers are that of Range: only the last one has the header, `count` and `more`.
class range_stream final : public rpc {
public:
  using rpc::rpc;

  void on_room() override {
    if (std::exchange(awaits_room_, false))
      ask_next_page();
  }

private:
  void on_request(std::string_view bytes) override {
    auto asked = parse(bytes, request_) ? read_of(*this, request_)
                                        : std::nullopt;
    if (!asked)
      return;
    rest_ = *asked;
    if (rest_.sort_by != key_field::key || rest_.descending
        || rest_.min_modified || rest_.max_modified || rest_.min_created
        || rest_.max_created)
      return fail({grpc_code::unimplemented,
                   "RangeStream neither sorts nor filters; use Range"});
    ask_first_page();
  }

  read_keys next_page() const {
    auto result = rest_;
    result.limit = rest_.limit == 0
                     ? keys_of_page
                     : std::min(rest_.limit - sent_, keys_of_page);
    result.page_bytes = bytes_of_page;
    return result;
  }

  void ask_first_page() {
    transaction parts;
    if (!rest_.count_only)
      parts.success.emplace_back(next_page());
    // Otherwise the pages add up to the count.
    auto counts = rest_.count_only || rest_.limit > 0;
    if (counts)
      parts.success.emplace_back(read_keys{
        .keys = rest_.keys, .revision = rest_.revision, .count_only = true});
    request_options how;
    if (request_.serializable())
      how.mode = raft::read_as::local{};
    auto then = [this, counts](const store_result& x) {
      newest_ = x.revision;
      if (!rest_.revision)
        rest_.revision = newest_;
      if (counts && x.error == store_error::none)
        count_ = x.transaction.parts.back().count;
      send_page(x);
    };
    ask(parts, then, how);
  }

  void ask_next_page() {
    ask(transaction{.success = {next_page()}},
        [this](const store_result& x) { send_page(x); },
        {raft::read_as::local{}});
  }

  void send_page(const store_result& x) {
    if (x.error != store_error::none)
      return fail(error_of(x.error));
    const auto& records = x.transaction.parts.front().records;
    pb::RangeStreamResponse response;
    for (const auto& record : records)
      fill_record(*response.mutable_range_response()->add_kvs(), record);
    sent_ += records.size();
    if (records.empty() || sent_ == rest_.limit)
      return end_with(response);
    auto next = std::string{records.back().key} + '\0';
    // The client may have no right to a key beyond its range.
    if (!rest_.keys.contains(next))
      return end_with(response);
    reply(response);
    rest_.keys.key = next_key_ = std::move(next);
    awaits_room_ = !start_.channel.has_room();
    if (!awaits_room_)
      ask_next_page();
  }

  void end_with(pb::RangeStreamResponse& last) {
    auto& to = *last.mutable_range_response();
    fill(*to.mutable_header(), newest_);
    to.set_count(static_cast<int64_t>(std::max(count_, sent_)));
    to.set_more(!rest_.count_only && count_ > sent_);
    reply(last);
    start_.channel.finish(grpc_code::ok, {});
  }

  pb::RangeRequest request_;
  std::string next_key_;
  /// Points into these two.
  read_keys rest_;
  /// The store's revision at the first page.
  version_t newest_;
  uint64_t count_ = 0;
  uint64_t sent_ = 0;
  bool awaits_room_ = false;
};

} // namespace

std::unique_ptr<call> open_range_stream(rpc_start start) {
  return std::make_unique<range_stream>(std::move(start));
}

} // namespace kvnode::etcd
