#include "caf/raft/testing/sample_store.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/detail/whole_state.hpp"
#include "caf/raft/fields.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace caf::raft::testing {

namespace {

/// Limits what one `read` of a snapshot returns: small pieces for a small
/// state, and about `many_pieces` for a large one.
constexpr size_t small_piece_bytes = 64;
constexpr size_t many_pieces = 16;

struct saved_cell {
  std::string key;
  std::string value;
  uint64_t version = 0;
};

template <class Archive>
void fields(Archive& ar, saved_cell& x) {
  ar(x.key, x.value, x.version);
}

/// The same in a later release.
struct saved_cell_with_size : saved_cell {
  uint64_t size = 0;
};

template <class Archive>
void fields(Archive& ar, saved_cell_with_size& x) {
  ar(x.key, x.value, x.version, x.size);
}

/// @returns The encoded cells, and how many of the bytes the first release of
///          this library reads.
template <class Cells>
std::pair<bytes, size_t> encode(Cells cells) {
  field_writer out;
  out(cells);
  auto size = out.size_without_bounds();
  return {out.take(), size};
}

/// Commands, queries and answers are parts of a line of a history.
operation parse(std::string_view text, std::string_view result) {
  auto x = parse_operation(fmt::format("0 0 - {} = {}", text, result));
  CAF_RAFT_ASSERT(x);
  return std::move(*x);
}

std::string line_between(const operation& x, std::string_view from,
                         std::string_view to) {
  auto line = to_string(x);
  auto first = line.find(from);
  CAF_RAFT_ASSERT(first != std::string::npos);
  first += from.size();
  return line.substr(first, line.find(to, first) - first);
}

std::string answer(op_result result, const operation& about) {
  operation x;
  x.kind = about.kind;
  x.result = result;
  x.version = about.version;
  // The answer to a write does not contain the value, which may be long.
  if (x.kind == op_kind::get)
    x.value = about.value;
  return line_between(x, " = ", "\n");
}

std::string success_of(const operation& about, index_t index) {
  operation x;
  x.kind = about.kind;
  x.version = index.value;
  return answer(op_result::ok, x);
}

bool matches(const operation& x, uint64_t version) {
  return !x.expected || *x.expected == version;
}

} // namespace

bytes sample_store::apply(index_t index, bytes_view command) {
  auto x = parse(as_text(command), "unknown");
  return to_bytes(x.kind == op_kind::put ? put(index, x) : remove(index, x));
}

std::string sample_store::put(index_t index, const operation& x) {
  auto i = cells_.find(x.key);
  auto version = i == cells_.end() ? 0 : i->second.version;
  if (!matches(x, version))
    return answer(op_result::mismatch, x);
  timers_.cancel(in_machine::timer_key{version});
  store(x.key, {x.value, index.value});
  return success_of(x, index);
}

void sample_store::store(const std::string& key, cell x) {
  if (key.starts_with(timer_prefix)) {
    auto timer = timer_of(x.value);
    timer.command = to_bytes(fmt::format("delete {} if {}", key, x.version));
    timers_.set(in_machine::timer_key{x.version}, std::move(timer));
  }
  cells_[key] = std::move(x);
}

std::string sample_store::timer_value(wall_time due,
                                      as_client::session_id client) {
  return fmt::format("{}/{}", due.time_since_epoch().count(), client.value);
}

in_machine::timer_table::timer
sample_store::timer_of(const std::string& value) {
  timespan::rep due = 0;
  as_client::session_id client;
  char slash = 0;
  std::istringstream{value} >> due >> slash >> client.value;
  return {wall_time{timespan{due}}, client};
}

std::string sample_store::remove(index_t index, const operation& x) {
  auto i = cells_.find(x.key);
  auto version = i == cells_.end() ? 0 : i->second.version;
  if (!matches(x, version))
    return answer(op_result::mismatch, x);
  if (i == cells_.end())
    return answer(op_result::absent, x);
  timers_.cancel(in_machine::timer_key{version});
  cells_.erase(i);
  return success_of(x, index);
}

bytes sample_store::query(bytes_view request) {
  auto x = parse(as_text(request), "absent");
  auto i = cells_.find(x.key);
  if (i == cells_.end())
    return to_bytes(answer(op_result::absent, x));
  x.value = i->second.value;
  x.version = i->second.version;
  return to_bytes(answer(op_result::ok, x));
}

std::unique_ptr<state_view> sample_store::view() {
  std::vector<saved_cell> cells;
  std::vector<saved_cell_with_size> newer_cells;
  for (auto& [key, x] : cells_)
    if (release_ == release::later)
      newer_cells.push_back({{key, x.value, x.version}, x.value.size()});
    else
      cells.push_back({key, x.value, x.version});
  auto [all, plain_size] = release_ == release::later
                             ? encode(std::move(newer_cells))
                             : encode(std::move(cells));
  if (release_ == release::with_first_library)
    all.resize(plain_size);
  auto most = std::max(small_piece_bytes, all.size() / many_pieces);
  return std::make_unique<whole_view>(std::move(all), most);
}

std::unique_ptr<state_loader> sample_store::loader() {
  return std::make_unique<whole_loader>(
    [this](bytes_view from) { load(from); });
}

void sample_store::load(bytes_view from) {
  if (release_ == release::later)
    load_cells<saved_cell_with_size>(from);
  else
    load_cells<saved_cell>(from);
}

template <class Saved>
void sample_store::load_cells(bytes_view from) {
  std::vector<Saved> cells;
  field_reader in{from};
  in(cells);
  // The encoding of an empty store still contains the number of cells.
  if (from.empty() || !in.nothing_left())
    throw std::runtime_error{"the data is not a snapshot of a sample_store"};
  if (release_ == release::with_first_library
      && from.size() != encode(cells).second)
    throw std::runtime_error{"the first release cannot load this snapshot"};
  cells_.clear();
  timers_.clear();
  for (auto& x : cells)
    store(x.key, {x.value, x.version});
}

request_kind kind_of(const operation& x) {
  return x.kind == op_kind::get ? request_kind::query : request_kind::command;
}

bytes payload_of(const operation& x) {
  operation plain;
  plain.kind = x.kind;
  plain.key = x.key;
  plain.value = x.value;
  plain.expected = x.expected;
  return to_bytes(line_between(plain, "0 0 - ", " = "));
}

void take_answer(operation& x, errc code, bytes_view answer) {
  if (code == errc::outcome_unknown) {
    x.result = op_result::unknown;
    return;
  }
  if (code != errc::none) {
    x.result = op_result::failed;
    return;
  }
  // The answer contains everything about the operation except the value of a
  // write.
  operation asked;
  asked.kind = x.kind;
  asked.key = x.key;
  auto told = parse(as_text(payload_of(asked)), as_text(answer));
  x.result = told.result;
  x.version = told.version;
  if (x.kind == op_kind::get)
    x.value = told.value;
}

} // namespace caf::raft::testing
