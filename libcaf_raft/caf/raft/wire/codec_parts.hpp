#pragma once

#include "caf/raft/assert.hpp"
#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/wire/frame.hpp"

#include <capnp/any.h>
#include <capnp/message.h>
#include <code.capnp.h>
#include <configuration.capnp.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <memory>
#include <stdexcept>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

// The parts that the codecs share.
//
// All our Cap'n Proto messages are a segment table of one word and one segment:
// the standard format, which all tools of Cap'n Proto read. A writer knows the
// maximum size in advance, so it builds the message directly in the buffer that
// is sent. A reader accepts no other format.

namespace caf::raft::wire {

/// The size of the segment table in words.
inline constexpr size_t table_words = 1;

/// Enough words for the table, the root and any struct in it, without the
/// texts and lists that they point to.
inline constexpr size_t fixed_words = 24;

/// Thrown by decoding functions, and by a `result_of` that has no value.
/// `read_message` turns it into an error.
using malformed = std::runtime_error;

/// @throws malformed unless `ok`.
inline void require(bool ok, const char* reason) {
  if (!ok)
    throw malformed{reason};
}

/// Requires a pointer to be set. If it is not, Cap'n Proto reads a struct of
/// zeros or an empty list.
inline void require_part(bool is_there) {
  require(is_there, "a part of the message is missing");
}

/// Compares a member of one of our enumerations with that of a schema. They are
/// converted by their numbers.
template <class Ours, class Theirs>
constexpr bool same(Ours x, Theirs y) {
  return static_cast<uint16_t>(x) == static_cast<uint16_t>(y);
}

// -- whole messages -----------------------------------------------------------

/// Returns the only segment of a message.
/// @throws malformed if it has another form.
inline kj::ArrayPtr<const capnp::word> segment_of(bytes_view message) {
  require(reinterpret_cast<uintptr_t>(message.data()) % sizeof(uint64_t) == 0,
          "the message is not aligned");
  require(message.size() % sizeof(uint64_t) == 0,
          "the message is not made of whole words");
  auto words = message.size() / sizeof(uint64_t);
  require(words > table_words, "the message is empty");
  uint64_t table;
  std::memcpy(&table, message.data(), sizeof(table));
  require(table == static_cast<uint64_t>(words - table_words) << 32,
          "the message is not one whole segment");
  auto* first = reinterpret_cast<const capnp::word*>(message.data());
  return kj::arrayPtr(first + table_words, words - table_words);
}

/// Decodes a message whose root is a `Root`.
/// @param message 8-byte aligned.
/// @param decode  Called with a `Root::Reader`; may throw `malformed`.
/// @returns The result of `decode`, or `invalid_argument` with the reason if
///          the message is malformed.
template <class Root, class F>
auto read_message(bytes_view message, F decode)
  -> result_of<std::invoke_result_t<F&, typename Root::Reader>> {
  try {
    auto segment = segment_of(message);
    // Everything can be read about twice, so a message with many pointers to
    // one large object is an error instead of much work. None of our messages
    // nests deeper than five pointers.
    capnp::SegmentArrayMessageReader reader{
      kj::arrayPtr(&segment, 1),
      {.traversalLimitInWords = 2 * segment.size() + 1024, .nestingLimit = 8}};
    return decode(reader.getRoot<Root>());
  } catch (const malformed& x) {
    return failure{errc::invalid_argument, x.what()};
  } catch (const kj::Exception& x) {
    return failure{errc::invalid_argument, x.getDescription().cStr()};
  }
}

/// Builds a message in place, segment table included.
/// @param at    Must be zero, except for words that `fill` overwrites.
/// @param words The space at `at`. Too little is a broken invariant and ends
///              the process.
/// @param fill  Called with a `Root::Builder`.
/// @returns The size of the message in words.
template <class Root, class F>
size_t build_message(uint64_t* at, size_t words, F fill) noexcept {
  auto* segment = reinterpret_cast<capnp::word*>(at + table_words);
  capnp::FlatMessageBuilder builder{kj::arrayPtr(segment, words - table_words)};
  fill(builder.initRoot<Root>());
  auto used = builder.getSegmentsForOutput()[0].size();
  // The table: the number of segments minus one, and the size of the first.
  *at = static_cast<uint64_t>(used) << 32;
  return table_words + used;
}

/// Returns enough words for a message, by building it on the heap first. For rare
/// or small messages; the size of the others is computed.
template <class Root, class F>
size_t measure(F fill) {
  capnp::MallocMessageBuilder trial{fixed_words};
  fill(trial.initRoot<Root>());
  return table_words + trial.sizeInWords();
}

/// Builds a message of at most so many words in a new frame.
/// @param overwritten How many of the last words need not be cleared, since `fill`
///                    overwrites them. The message must then take all words.
template <class Root, class F>
frame_ptr
build_frame(frame_type type, size_t words, F fill, size_t overwritten = 0) {
  std::unique_ptr<uint64_t[]> all{new uint64_t[frame_header_words + words]};
  std::fill_n(all.get(), frame_header_words + words - overwritten, 0);
  auto used = build_message<Root>(all.get() + frame_header_words, words, fill);
  CAF_RAFT_ASSERT(overwritten == 0 || used == words);
  return make_frame(type, std::move(all), used);
}

// -- fields -------------------------------------------------------------------

/// Copies a field in either direction: a constant `x` to a builder, any other
/// from a reader. So one line describes the field for encoder and decoder.
template <class Struct, class T, class Value, class Reader, class Builder>
void copy_field(Struct io, T& x, Value (Reader::*get)() const,
                void (Builder::*set)(Value)) {
  if constexpr (std::is_const_v<T>)
    (io.*set)(static_cast<Value>(x));
  else
    x = static_cast<T>((io.*get)());
}

/// Copies those of these fields that `msg` has; see `copy_field`. A name has
/// the same meaning in all messages.
/// @param msg A message, an element of one of its lists, or an `entry_id`.
template <class Struct, class Message>
void copy_fields(Struct io, Message& msg) {
  using reader = typename capnp::FromAny<Struct>::Reader;
  using builder = typename capnp::FromAny<Struct>::Builder;
  if constexpr (requires { msg.term; })
    copy_field(io, msg.term.value, &reader::getTerm, &builder::setTerm);
  if constexpr (requires { msg.tenure; })
    copy_field(io, msg.tenure.value, &reader::getTenure, &builder::setTenure);
  if constexpr (requires { msg.id; })
    copy_field(io, msg.id.value, &reader::getId, &builder::setId);
  if constexpr (requires { msg.round; })
    copy_field(io, msg.round.value, &reader::getRound, &builder::setRound);
  if constexpr (requires { msg.commit; })
    copy_field(io, msg.commit.value, &reader::getCommit, &builder::setCommit);
  if constexpr (requires { msg.leader_commit; })
    copy_field(io, msg.leader_commit.value, &reader::getLeaderCommit,
               &builder::setLeaderCommit);
  if constexpr (requires { msg.index; })
    copy_field(io, msg.index.value, &reader::getIndex, &builder::setIndex);
  if constexpr (requires { msg.to; })
    copy_field(io, msg.to.value, &reader::getTo, &builder::setTo);
  if constexpr (requires { msg.acknowledged; })
    copy_field(io, msg.acknowledged.value, &reader::getAcknowledged,
               &builder::setAcknowledged);
  if constexpr (requires { msg.incarnation; })
    copy_field(io, msg.incarnation.value, &reader::getIncarnation,
               &builder::setIncarnation);
  if constexpr (requires { msg.cluster; })
    copy_field(io, msg.cluster.value, &reader::getCluster,
               &builder::setCluster);
  if constexpr (requires { msg.release; })
    copy_field(io, msg.release.value, &reader::getRelease,
               &builder::setRelease);
  if constexpr (requires { msg.version; })
    copy_field(io, msg.version, &reader::getVersion, &builder::setVersion);
  if constexpr (requires { msg.pre_vote; })
    copy_field(io, msg.pre_vote, &reader::getPreVote, &builder::setPreVote);
  if constexpr (requires { msg.transfer; })
    copy_field(io, msg.transfer, &reader::getTransfer, &builder::setTransfer);
  if constexpr (requires { msg.granted; })
    copy_field(io, msg.granted, &reader::getGranted, &builder::setGranted);
  if constexpr (requires { msg.success; })
    copy_field(io, msg.success, &reader::getSuccess, &builder::setSuccess);
  if constexpr (requires { msg.next; })
    copy_field(io, msg.next, &reader::getNext, &builder::setNext);
  if constexpr (requires { msg.question; })
    copy_field(io, msg.question, &reader::getQuestion, &builder::setQuestion);
  if constexpr (requires { msg.last; })
    copy_fields(io.getLast(), msg.last);
  if constexpr (requires { msg.prev; })
    copy_fields(io.getPrev(), msg.prev);
  if constexpr (requires { msg.hint; })
    copy_fields(io.getHint(), msg.hint);
  if constexpr (requires { msg.entry; })
    copy_fields(io.getEntry(), msg.entry);
  if constexpr (requires { msg.code; }) {
    // A builder still has zero here.
    require(io.getCode() <= schema::Code::MACHINE_FAILED,
            "an error code is unknown");
    copy_field(io, msg.code, &reader::getCode, &builder::setCode);
  }
}

// -- unions -------------------------------------------------------------------

// The root of a frame is a union of structs, which share its only pointer. Our
// variant has the same members in the same order. `Kinds` is a tuple with the
// builder's function `initX` for each.

/// Writes the plain fields of `msg`, and calls `write` with the builder and the
/// content for the others.
template <auto& Kinds, size_t I = 0, class Builder, class Variant, class F>
void write_union(Builder to, const Variant& msg, F write) {
  if constexpr (I < std::variant_size_v<Variant>) {
    if (msg.index() != I)
      return write_union<Kinds, I + 1>(to, msg, write);
    auto content = (to.*std::get<I>(Kinds))();
    copy_fields(content, std::get<I>(msg));
    write(content, std::get<I>(msg));
  }
}

/// Gives `msg` the kind that the union has, its sender and its plain fields. Calls
/// `read` with the reader and the content for the others.
template <auto& Kinds, size_t I = 0, class Reader, class Variant, class F>
void read_union(Reader from, member_identity sender, Variant& msg, F read) {
  if constexpr (I < std::variant_size_v<Variant>) {
    if (static_cast<size_t>(from.which()) != I)
      return read_union<Kinds, I + 1>(from, sender, msg, read);
    auto pointers = capnp::AnyStruct::Reader{from}.getPointerSection();
    require_part(pointers.size() > 0 && !pointers[0].isNull());
    using builder = typename capnp::FromReader<Reader>::Builder;
    using content = std::invoke_result_t<decltype(std::get<I>(Kinds)), builder>;
    auto fields = pointers[0].getAs<capnp::FromBuilder<content>>();
    auto& x = msg.template emplace<I>();
    if constexpr (requires { x.from; })
      x.from = sender;
    copy_fields(fields, x);
    read(fields, x);
  } else {
    throw malformed{"a message is of a kind that this version does not know"};
  }
}

// -- texts --------------------------------------------------------------------

inline capnp::Data::Reader data_of(bytes_view x) {
  return {reinterpret_cast<const kj::byte*>(x.data()), x.size()};
}

inline bytes_view view_of(capnp::Data::Reader x) {
  return {reinterpret_cast<const std::byte*>(x.begin()), x.size()};
}

/// Unlike the implicit conversion, this does not stop at a zero byte.
inline capnp::Text::Reader text_of(const std::string& text) {
  return {text.data(), text.size()};
}

/// Shortens an error text to `max_text_size` bytes, without splitting a UTF-8
/// character.
inline std::string cut(const std::string& text) {
  if (text.size() <= max_text_size)
    return text;
  auto size = max_text_size;
  while (size > 0 && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80)
    --size;
  return text.substr(0, size);
}

/// Reads the field `text` of a struct.
/// @throws malformed if it is missing or too long.
template <class Reader>
std::string read_text(Reader from) {
  require(from.hasText(), "a text is missing");
  auto text = from.getText();
  require(text.size() <= max_text_size, "a text is too long");
  return {text.begin(), text.size()};
}

/// @throws malformed if the address is longer than `max_address_size`.
inline std::string read_address(capnp::Text::Reader from) {
  require(from.size() <= max_address_size, "an address is too long");
  return {from.begin(), from.size()};
}

// -- configurations (configuration_codec.cpp) ---------------------------------

void write_configuration(schema::Configuration::Builder to,
                         const configuration& conf);

/// @throws malformed if the configuration breaks its rules.
configuration read_configuration(schema::Configuration::Reader from);

} // namespace caf::raft::wire
