#include "kvnode/api/etcd/range_answer.hpp"

#include <google/protobuf/io/coded_stream.h>

#include <array>
#include <utility>

namespace kvnode::etcd {

namespace {

using google::protobuf::io::CodedOutputStream;

// Two targets for the same fields, so that size and content cannot differ.

struct size_target {
  size_t size = 0;

  void add(uint64_t x) {
    size += CodedOutputStream::VarintSize64(x);
  }

  void add(std::string_view x) {
    size += x.size();
  }
};

struct text_target {
  std::string& text;

  void add(uint64_t x) const {
    constexpr size_t longest_varint = 10;
    std::array<uint8_t, longest_varint> digits;
    auto* end = CodedOutputStream::WriteVarint64ToArray(x, digits.data());
    text.append(reinterpret_cast<char*>(digits.data()),
                static_cast<size_t>(end - digits.data()));
  }

  void add(std::string_view x) const {
    text += x;
  }
};

// A field begins with its number, times eight, plus its wire type.

void add_length(auto& to, uint64_t field, size_t length) {
  to.add(field * 8 + 2);
  to.add(length);
}

void add_field(auto& to, uint64_t field, uint64_t x) {
  if (x == 0)
    return;
  to.add(field * 8);
  to.add(x);
}

void add_field(auto& to, uint64_t field, std::string_view x) {
  if (x.empty())
    return;
  add_length(to, field, x.size());
  to.add(x);
}

void add_kv_fields(auto& to, const key_record& x) {
  using kv = pb::KeyValue;
  add_field(to, kv::kKeyFieldNumber, x.key);
  add_field(to, kv::kCreateRevisionFieldNumber, x.created.value);
  add_field(to, kv::kModRevisionFieldNumber, x.modified.value);
  add_field(to, kv::kVersionFieldNumber, x.writes);
  add_field(to, kv::kValueFieldNumber, x.value);
  add_field(to, kv::kLeaseFieldNumber, static_cast<uint64_t>(x.lease));
}

void add_kv(auto& to, const key_record& x) {
  size_target fields;
  add_kv_fields(fields, x);
  add_length(to, pb::RangeResponse::kKvsFieldNumber, fields.size);
  add_kv_fields(to, x);
}

/// An answer in pieces: the fields before the records, each record, and the other fields.
class range_pieces {
public:
  range_pieces(const rpc& call, const store_result& result)
    : records_(result.transaction.parts.at(0).records) {
    pb::RangeResponse head;
    call.fill(*head.mutable_header(), result.revision);
    head_ = head.SerializeAsString();
    const auto& found = result.transaction.parts.front();
    text_target tail{tail_};
    add_field(tail, pb::RangeResponse::kMoreFieldNumber, uint64_t{found.more});
    add_field(tail, pb::RangeResponse::kCountFieldNumber, found.count);
  }

  size_t size() const {
    size_target whole{head_.size() + tail_.size()};
    for (const auto& x : records_)
      add_kv(whole, x);
    return whole.size;
  }

  size_t memory() const {
    return records_.size() * sizeof(key_record);
  }

  void write_next(std::string& text) {
    text_target to{text};
    if (!head_.empty())
      to.add(std::exchange(head_, {}));
    else if (written_ < records_.size())
      add_kv(to, records_[written_++]);
    else
      to.add(tail_);
  }

private:
  /// Empty once it is written.
  std::string head_;
  std::vector<key_record> records_;
  size_t written_ = 0;
  std::string tail_;
};

} // namespace

void reply_with_range(rpc& call, const store_result& result) {
  auto& channel = call.start().channel;
  auto* service = store_service::of(channel);
  auto owner = service != nullptr ? service->large_answer() : nullptr;
  range_pieces pieces{call, result};
  auto size = pieces.size();
  // Only `size` counts against the limit for unread answers, and short records take
  // several times as much before they are written.
  if (owner && owner->answer.size() + pieces.memory() < size / 2 * 3) {
    auto rest = std::make_shared<range_pieces>(std::move(pieces));
    channel.send_in_pieces(size, [rest, owner](std::string& to) {
      rest->write_next(to);
    });
  } else {
    std::string text;
    text.reserve(size);
    while (text.size() < size)
      pieces.write_next(text);
    channel.send(text);
  }
  channel.finish(grpc_code::ok, {});
}

} // namespace kvnode::etcd
