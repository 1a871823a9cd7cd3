#include "kvnode/service/admission.hpp"

#include "kvnode/support/fake_channel.hpp"
#include "kvnode/support/memory_values.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <random>
#include <string>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

struct served_store {
  served_store() {
    facts.changes = store.content;
  }

  /// Returns the part of the result that a brief one has, too.
  std::string run(const transaction& x, bool is_brief) {
    auto request = admit(facts, {}, x, {.is_brief = is_brief});
    REQUIRE((request.form != admitted_request::form_t::full) == is_brief);
    raft::outcome reply{
      .id = {}, .answer = store.run(request.kind, take_payload(request))};
    auto result = reply_of(reply, request.form).result.transaction;
    auto& part = result.parts.at(0);
    auto text = fmt::format("{}", result.succeeded);
    if (result.succeeded && std::holds_alternative<put_key>(x.success[0]))
      text += fmt::format(" at {}", part.revision.value);
    if (result.succeeded && std::holds_alternative<delete_keys>(x.success[0]))
      text += fmt::format(" {} keys", part.count);
    for (auto& y : part.records)
      text += fmt::format(" {}@{}", y.value, y.modified.value);
    return text;
  }

  direct_store store;
  server_facts facts;
};

} // namespace

TEST_CASE("a short form does what its transaction does") {
  using enum key_comparison::relation_t;
  served_store brief;
  served_store full;
  std::mt19937 random{1};
  for (auto i = 0; i < 2000; ++i) {
    auto key = std::to_string(random() % 3);
    auto value = std::to_string(i);
    const transaction_part parts[] = {read_keys{{key}}, put_key{key, value},
                                      delete_keys{{key}}};
    auto kind = random() % 3;
    transaction x{.success = {parts[kind]}};
    auto recent = static_cast<int64_t>(full.store.last.value - random() % 3);
    const key_comparison conditions[]
      = {{{key}, key_field::modified, equal, 0},
         {{key}, key_field::modified, greater, 0},
         {{key}, key_field::modified, equal, recent},
         {{key}, key_field::modified, equal, -1}};
    if (kind != 0 && random() % 2 == 0) {
      x.comparisons = {conditions[random() % 4]};
      x.failure = {read_keys{.keys = {key}, .keys_only = true}};
    }
    REQUIRE(brief.run(x, true) == full.run(x, false));
  }
}

TEST_CASE("a transaction that needs more has no short form") {
  served_store x;
  put_key put{"a", "1"};
  key_comparison is_new{{"a"}, key_field::modified};
  read_keys current{.keys = {"a"}, .keys_only = true};
  auto number = 0;
  for (auto& y : std::vector<transaction>{
         {.success = {put, put_key{"b"}}},
         {.success = {put_key{.key = "a", .lease = 1}}},
         {.success = {put_key{.key = "a", .own_lease_seconds = 5}}},
         {.success = {put_key{.key = "a", .wants_previous = true}}},
         {.success = {put_key{.key = "a", .keeps_value = true}}},
         {.success = {put_key{.key = "a", .keeps_lease = true}}},
         {.success = {delete_keys{{"a", "b"}}}},
         {.success = {delete_keys{{"a"}, true}}},
         {.success = {read_keys{{"a"}, version_t{1}}}},
         {.success = {read_keys{.keys = {"a"}, .count_only = true}}},
         {.success = {read_keys{{"a", "b"}}}},
         {{is_new}, {put}, {}},
         {{is_new, is_new}, {put}, {current}},
         {{{{"b"}, key_field::modified}}, {put}, {current}},
         {{{{"a"}, key_field::created}}, {put}, {current}},
         {{is_new}, {put}, {read_keys{{"a"}}}},
       }) {
    CAPTURE(++number);
    auto request = admit(x.facts, {}, y, {.is_brief = true});
    CHECK(request.refusal == store_error::none);
    CHECK(request.form == admitted_request::form_t::full);
  }
}

TEST_CASE("a short form is checked like any other request") {
  server_facts facts;
  facts.max_value = 3;
  auto refusal = [&](const store_rights& client, const transaction_part& x,
                     bool is_brief = true) {
    return admit(facts, client, transaction{.success = {x}},
                 {.is_brief = is_brief})
      .refusal;
  };
  store_rights tenant{token_role::write, "a/"};
  CHECK(refusal(tenant, put_key{"a/1", "123"}) == store_error::none);
  CHECK(refusal(tenant, put_key{"a/1", "123"}, false)
        == store_error::not_switched);
  CHECK(refusal(tenant, put_key{"a/1", "1234"})
        == store_error::value_too_large);
  CHECK(refusal(tenant, put_key{"b"}) == store_error::denied);
  CHECK(refusal(tenant, read_keys{{"b"}}) == store_error::denied);
  CHECK(refusal({token_role::read}, delete_keys{{"b"}}) == store_error::denied);
  CHECK(refusal({}, put_key{""}) == store_error::key_missing);
}

TEST_CASE_FIXTURE(served_store, "values under way count for the disk") {
  memory_values files;
  files.capacity = 15 << 20;
  auto folder = std::make_shared<value_folder>(files.mount());
  facts.content = std::make_shared<kv_content>(0, folder);
  kv_store machine{facts.content};
  folder->measure_space();
  auto send = [&](const put_key& x) {
    return admit(facts, {}, transaction{.success = {x}});
  };
  std::string value(1 << 20, 'x');
  put_key copy{.key = "a", .keeps_value = true};
  // Other members admit copies, too, and the log does not hold them back.
  for (auto i = 0; i < 2; ++i) {
    auto first = send(copy);
    CHECK(first.refusal == store_error::none);
    CHECK(send(copy).refusal == store_error::busy);
  }
  // New values go to the log, too.
  std::vector<admitted_request> under_way;
  for (auto i = 0; i < 5; ++i)
    REQUIRE(under_way.emplace_back(send({"a", value})).refusal
            == store_error::none);
  CHECK(send({"a", value}).refusal == store_error::no_space);
  under_way.push_back(send(copy));
  CHECK(send(copy).refusal == store_error::no_space);
  CHECK(send({"a", ""}).refusal == store_error::none);
}
