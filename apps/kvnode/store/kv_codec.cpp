#include "kvnode/store/kv_codec.hpp"

#include "kvnode/store/kv_wire.hpp"

#include <array>
#include <span>

namespace kvnode {

namespace {

// -- conditions ---------------------------------------------------------------

void fill(schema::Command::Condition::Builder to, const condition& from) {
  switch (from.kind) {
    case condition::kind_t::always:
      to.setAlways();
      break;
    case condition::kind_t::absent:
      to.setAbsent();
      break;
    case condition::kind_t::present:
      to.setPresent();
      break;
    case condition::kind_t::version:
      to.setVersion(from.version.value);
      break;
  }
}

raft::result_of<condition>
read_condition(schema::Command::Condition::Reader from) {
  using kind = condition::kind_t;
  switch (from.which()) {
    case schema::Command::Condition::ALWAYS:
      return condition{kind::always, {}};
    case schema::Command::Condition::ABSENT:
      return condition{kind::absent, {}};
    case schema::Command::Condition::PRESENT:
      return condition{kind::present, {}};
    case schema::Command::Condition::VERSION:
      return condition{kind::version, version_t{from.getVersion()}};
  }
  return kv_wire::unreadable(
    "unknown condition, written by a newer version of kvnode");
}

// -- answers ------------------------------------------------------------------

answer read_page(schema::Answer::Page::Reader from) {
  answer result;
  result.kind = answer::kind_t::page;
  result.next = kv_wire::text(from.getNext());
  auto items = from.getItems();
  result.items.reserve(items.size());
  for (auto x : items)
    result.items.push_back({kv_wire::text(x.getKey()),
                            version_t{x.getVersion()},
                            kv_wire::view(x.getValue())});
  return result;
}

raft::result_of<answer> read_answer(schema::Answer::Reader from) {
  using kind = answer::kind_t;
  switch (from.which()) {
    case schema::Answer::DONE:
      return answer{.kind = kind::done, .version = version_t{from.getDone()}};
    case schema::Answer::NOT_FOUND:
      return answer{.kind = kind::not_found};
    case schema::Answer::PRECONDITION_FAILED:
      return answer{kind::precondition_failed,
                    version_t{from.getPreconditionFailed()},
                    {},
                    {},
                    {}};
    case schema::Answer::FOUND: {
      auto found = from.getFound();
      return answer{kind::found,
                    version_t{found.getVersion()},
                    kv_wire::view(found.getValue()),
                    {},
                    {}};
    }
    case schema::Answer::PAGE:
      return read_page(from.getPage());
    case schema::Answer::NO_SPACE:
      return answer{.kind = kind::no_space};
    case schema::Answer::BUSY:
      return answer{.kind = kind::busy};
    case schema::Answer::USER_NEEDED:
      return answer{.kind = kind::user_needed};
    case schema::Answer::VALUE_DAMAGED:
      return answer{.kind = kind::value_damaged};
  }
  return kv_wire::unreadable("unknown answer");
}

/// The size of the blobs and lists in an answer, in words.
size_t blob_words(const answer& from) {
  auto per_item = capnp::sizeInWords<schema::Item>();
  auto result = kv_wire::words(from.value.size())
                + kv_wire::words(from.next.size());
  if (from.kind == answer::kind_t::page)
    result += 1; // The list's own header.
  for (auto& x : from.items)
    result += per_item + kv_wire::words(x.key.size())
              + kv_wire::words(x.value.size());
  return result;
}

void fill(schema::Answer::Page::Builder to, const answer& from) {
  auto items = to.initItems(static_cast<unsigned>(from.items.size()));
  for (unsigned i = 0; i < items.size(); ++i) {
    auto& x = from.items[i];
    items[i].setKey(kv_wire::blob(x.key));
    items[i].setVersion(x.version.value);
    items[i].setValue(kv_wire::blob(x.value));
  }
  to.setNext(kv_wire::blob(from.next));
}

/// Each member answers each write, and a builder costs far more to make than to use again.
raft::bytes encode_done(version_t version) {
  constexpr auto size = 1 + capnp::sizeInWords<schema::Answer>();
  thread_local std::array<capnp::word, size> words{};
  thread_local capnp::FlatMessageBuilder message{
    kj::arrayPtr(words.data(), size)};
  thread_local auto root = message.initRoot<schema::Answer>();
  root.setDone(version.value);
  auto all = std::as_bytes(std::span{words});
  return {all.begin(), all.end()};
}

} // namespace

raft::result_of<command> kv_wire::read_command(schema::Command::Reader from) {
  auto only = read_condition(from.getCondition());
  if (!only)
    return only.error();
  command result{command::op_t::put, kv_wire::text(from.getKey()), {}, *only};
  switch (from.getOp().which()) {
    case schema::Command::Op::PUT:
      result.value = kv_wire::view(from.getOp().getPut());
      return result;
    case schema::Command::Op::DELETE:
      result.op = command::op_t::del;
      return result;
    case schema::Command::Op::REQUEST:
      return kv_wire::unreadable("the command is of version 2");
  }
  return kv_wire::unreadable(
    "unknown command, written by a newer version of kvnode");
}

raft::result_of<query> kv_wire::read_query(schema::Query::Reader from) {
  switch (from.which()) {
    case schema::Query::GET:
      return query{.op = query::op_t::get, .key = kv_wire::text(from.getGet())};
    case schema::Query::LIST: {
      auto list = from.getList();
      return query{query::op_t::list,
                   {},
                   kv_wire::text(list.getPrefix()),
                   kv_wire::text(list.getStart()),
                   list.getLimit()};
    }
    case schema::Query::REQUEST:
      return kv_wire::unreadable("the query is of version 2");
  }
  return kv_wire::unreadable("unknown query");
}

raft::bytes encode(const command& from) {
  auto size = kv_wire::words(from.key.size())
              + kv_wire::words(from.value.size());
  return kv_wire::build<schema::Command>(
    size, [&](schema::Command::Builder to) {
      to.setKey(kv_wire::blob(from.key));
      if (from.op == command::op_t::put)
        to.getOp().setPut(kv_wire::blob(from.value));
      else
        to.getOp().setDelete();
      fill(to.getCondition(), from.only);
    });
}

raft::bytes encode(const query& from) {
  auto size = kv_wire::words(from.key.size())
              + kv_wire::words(from.prefix.size())
              + kv_wire::words(from.start.size());
  return kv_wire::build<schema::Query>(size, [&](schema::Query::Builder to) {
    if (from.op == query::op_t::get) {
      to.setGet(kv_wire::blob(from.key));
    } else {
      auto list = to.initList();
      list.setPrefix(kv_wire::blob(from.prefix));
      list.setStart(kv_wire::blob(from.start));
      list.setLimit(from.limit);
    }
  });
}

raft::bytes encode(const answer& from) {
  using kind = answer::kind_t;
  if (from.kind == kind::done)
    return encode_done(from.version);
  return kv_wire::build<schema::Answer>(blob_words(from), [&](auto to) {
    switch (from.kind) {
      case kind::done:
        break;
      case kind::not_found:
        to.setNotFound();
        break;
      case kind::precondition_failed:
        to.setPreconditionFailed(from.version.value);
        break;
      case kind::found: {
        auto found = to.initFound();
        found.setVersion(from.version.value);
        found.setValue(kv_wire::blob(from.value));
        break;
      }
      case kind::page:
        fill(to.initPage(), from);
        break;
      case kind::no_space:
        to.setNoSpace();
        break;
      case kind::busy:
        to.setBusy();
        break;
      case kind::user_needed:
        to.setUserNeeded();
        break;
      case kind::value_damaged:
        to.setValueDamaged();
        break;
    }
  });
}

raft::result_of<command> decode_command(raft::bytes_view from) {
  return kv_wire::parse<command, schema::Command>(from, kv_wire::read_command);
}

raft::result_of<query> decode_query(raft::bytes_view from) {
  return kv_wire::parse<query, schema::Query>(from, kv_wire::read_query);
}

raft::result_of<answer> decode_answer(raft::bytes_view from) {
  return kv_wire::parse<answer, schema::Answer>(from, read_answer);
}

} // namespace kvnode
