// Classes that are not valid state machines. Each must cause one error with the
// text above it; test/compile_errors.cmake compiles this file and checks that.

#include "caf/raft/admin/json_codec.hpp"
#include "caf/raft/next_version.hpp"
#include "caf/raft/outbox.hpp"
#include "caf/raft/timers.hpp"
#include "caf/raft/typed_machine.hpp"

#include <chrono>
#include <memory>
#include <vector>

using namespace caf::raft;

namespace {

struct add {
  int64_t amount = 0;
};

struct total {};

template <class Archive>
void fields(Archive& ar, add& x) {
  ar(x.amount);
}

template <class Archive>
void fields(Archive&, total&) {
}

template <class Command = add, class Answer = int64_t>
struct counter {
  using commands = list<Command>;
  using queries = list<total>;

  Answer apply(index_t, const Command&) {
    return Answer();
  }

  int64_t query(const total&) {
    return 0;
  }
};

// -- commands and queries -----------------------------------------------------

// error: a state machine names its commands and queries
struct without_commands {};

// error: a state machine needs a public default constructor, or give spawn_group a function
struct without_constructor : counter<> {
  explicit without_constructor(int) {
  }
};

// error: a state machine needs a public function apply(caf::raft::index_t, const T&)
struct without_index {
  using commands = list<add>;
  using queries = list<total>;

  bool apply(const add&) {
    return true;
  }

  bool query(const total&) {
    return true;
  }
};

// error: a state machine needs a public function query(const T&)
struct without_query {
  using commands = list<add>;
  using queries = list<total>;

  bool apply(index_t, const add&) {
    return true;
  }
};

// error: apply must return a value
struct without_answer : counter<add, void> {};

// -- serialized types ---------------------------------------------------------

struct measured {
  long double value = 0;
};

struct timed {
  std::chrono::steady_clock::time_point until;
};

struct named {
  const char* name = nullptr;
};

class hidden {
  int64_t amount_ = 0;
};

struct numbered {
  explicit numbered(int) {
  }
};

struct table {
  std::vector<numbered> rows;
};

/// Looks like a list of itself, as `nlohmann::json` does.
class document {
public:
  using value_type = document;

  void clear();
  document& emplace_back();

private:
  void* content_ = nullptr;
};

// error: fields takes numbers, enums, bool, std::string
struct with_document : counter<document> {};

// error: fields takes double and float, but no long double
struct with_long_double : counter<measured> {};

// error: fields takes no time of std::chrono::steady_clock
struct with_steady_time : counter<timed> {};

// error: fields takes numbers, enums, bool, std::string
struct with_pointer : counter<named> {};

// error: fields takes numbers, enums, bool, std::string
struct with_private_members : counter<hidden> {};

// error: fields reads into new elements
struct with_elements_that_need_arguments : counter<table> {};

// error: fields must take its object as T&
struct with_constant_fields : counter<> {
  template <class Archive>
  friend void fields(Archive& ar, const with_constant_fields& x) {
    ar(x.sum);
  }

  int64_t sum = 0;
};

// -- snapshots ----------------------------------------------------------------

// error: this machine would have no snapshots: its save and load must be public
class with_private_save : public counter<> {
  bytes save() const {
    return {};
  }

  void load(bytes_view) {
  }
};

// error: this machine would have no snapshots: its view and loader must be public
struct with_other_view : counter<> {
  std::unique_ptr<int> view() {
    return nullptr;
  }

  std::unique_ptr<int> loader() {
    return nullptr;
  }
};

// error: this machine would have no snapshots: its fields must be a friend
struct with_member_fields : counter<> {
  template <class Archive>
  void fields(Archive& ar) {
    ar(sum);
  }

  int64_t sum = 0;
};

// error: a machine with bytes save() const needs void load
struct with_save_alone : counter<> {
  bytes save() const {
    return {};
  }
};

// error: save() must be const and return caf::raft::bytes
struct with_changing_save : counter<> {
  bytes save() {
    return {};
  }

  void load(bytes_view) {
  }
};

// error: a machine with fields has snapshots by copies of itself
struct with_state_that_is_not_copied : counter<> {
  template <class Archive>
  friend void fields(Archive& ar, with_state_that_is_not_copied& x) {
    ar(*x.sum);
  }

  std::unique_ptr<int64_t> sum = std::make_unique<int64_t>();
};

// error: a machine with fields has snapshots by copies of itself
struct plain_and_not_copied {
  using commands = list<add>;
  using queries = list<total>;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const add&) {
    return 0;
  }

  int64_t query(const total&) {
    return 0;
  }

  std::unique_ptr<int64_t> sum;
};

// -- valid state machines -----------------------------------------------------

struct plain {
  using commands = list<add>;
  using queries = list<total>;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const add& x) {
    return sum += x.amount;
  }

  int64_t query(const total&) {
    return sum;
  }

  int64_t sum = 0;
};

struct without_snapshots : counter<> {};

/// Its save and load have other parameters, so they are not for snapshots.
struct with_own_disk : counter<> {
  index_t applied_index() const {
    return {};
  }

  void save(const char*) const {
  }

  void load(const char*) {
  }
};

// -- versions -----------------------------------------------------------------

// error: a machine with a previous version needs a public function upgrade
struct without_upgrade : counter<> {
  using version = in_machine::version<2, without_snapshots>;
};

// error: a version has the number after that of the previous one
struct with_gap : counter<> {
  using version = in_machine::version<3, without_snapshots>;

  void upgrade(const entry_info&, without_snapshots&) {
  }
};

/// Its type of this name is not that of the library.
struct with_other_version : counter<> {
  using version = int;
};

// -- timers -------------------------------------------------------------------

// error: these timers would never fire: they must be a public member
class with_private_timers : public counter<> {
public:
  int64_t apply(index_t, const add& x) {
    return timers.at({}, x) ? 1 : 0;
  }

private:
  in_machine::timers<with_private_timers> timers;
};

// error: of the state machine with the name timers
struct with_misnamed_timers : counter<> {
  int64_t apply(index_t, const add& x) {
    return alarms.when_gone({}, x) ? 1 : 0;
  }

  in_machine::timers<with_misnamed_timers> alarms;
};

// -- messages -----------------------------------------------------------------

// error: a machine that sends a message needs the command
struct without_undelivered : counter<> {
  int64_t apply(index_t, const add& x) {
    outbox.send("north", x);
    return 0;
  }

  in_machine::outbox<without_undelivered> outbox;
};

struct with_outbox : counter<> {
  static constexpr bool snapshots = false;
  in_machine::outbox<with_outbox> outbox;
};

// error: neither it nor a previous version can have an outbox
struct with_disk_after_outbox : counter<> {
  using version = in_machine::version<2, with_outbox>;
  static constexpr bool snapshots = false;

  void upgrade(const entry_info&, with_outbox&) {
  }

  index_t applied_index() {
    return {};
  }
};

// -- next versions ------------------------------------------------------------

struct saved_whole : counter<> {
  bytes save() const {
    return {};
  }

  void load(bytes_view) {
  }
};

// error: a next_version with members or constructors needs its own save() and load()
struct with_unsaved_member : in_machine::next_version<saved_whole> {
  int64_t more = 0;
};

// -- requests -----------------------------------------------------------------

// error: this type is not one of the commands of the state machine
bytes unknown_command() {
  return typed_machine<plain>::encode_command(total{});
}

// error: this type is not one of the queries of the state machine
bytes unknown_query() {
  return typed_machine<plain>::encode_query(add{});
}

// error: JSON has only one null
admin::json_codec<std::optional<std::monostate>> two_nulls;

} // namespace

template <class... Machines>
void make() {
  (std::make_unique<typed_machine<Machines>>(), ...);
}

template void make<without_commands, without_constructor, without_index,
                   without_query, without_answer>();
template void
make<with_long_double, with_steady_time, with_pointer, with_private_members,
     with_elements_that_need_arguments, with_constant_fields, with_document>();
template void
make<with_private_save, with_other_view, with_member_fields, with_save_alone,
     with_changing_save, with_state_that_is_not_copied, plain_and_not_copied>();
template void make<plain, without_snapshots, with_own_disk>();
template void
make<without_upgrade, with_gap, with_other_version, with_unsaved_member>();
template void make<with_disk_after_outbox>();
