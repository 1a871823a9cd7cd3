#include "kvnode/api/http/transaction_json.hpp"

#include "kvnode/api/http/json_fields.hpp"
#include "kvnode/api/http/key_fields.hpp"
#include "kvnode/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <initializer_list>
#include <limits>
#include <optional>
#include <stdexcept>
#include <utility>

namespace kvnode {

namespace {

/// More than the largest transaction without nested ones has.
constexpr size_t max_json_elements = 50'000;

/// After each object in a list, the parser looks at all that list again.
constexpr size_t max_json_list = 1000;

/// A nested transaction takes three levels; its parts take at most four.
constexpr int max_json_depth = 3 * max_transaction_depth + 4;

/// Ends the parsing of a body. Does not leave this file.
struct invalid_body : std::runtime_error {
  using runtime_error::runtime_error;
};

template <class T>
using named = std::pair<std::string_view, T>;

constexpr named<key_field> sort_fields[] = {{"key", key_field::key},
                                            {"version", key_field::modified},
                                            {"created", key_field::created},
                                            {"writes", key_field::writes},
                                            {"value", key_field::value}};

constexpr named<key_field> compared_fields[]
  = {{"version", key_field::modified}, {"created", key_field::created},
     {"writes", key_field::writes},    {"lease", key_field::lease},
     {"value", key_field::value},      {"value_base64", key_field::value}};

using relation_t = key_comparison::relation_t;

constexpr named<relation_t> relations[] = {{"equal", relation_t::equal},
                                           {"not", relation_t::not_equal},
                                           {"less", relation_t::less},
                                           {"greater", relation_t::greater}};

/// A value in the body, and where it is: `then[2].put`.
struct body_part {
  const nlohmann::json& value;
  std::string path;

  [[noreturn]] void refuse(std::string_view why) const {
    throw invalid_body{path.empty() ? std::string{why}
                                    : fmt::format("{}: {}", path, why)};
  }

  std::optional<body_part> find(std::string_view name) const {
    auto i = value.find(name);
    if (i == value.end())
      return std::nullopt;
    return body_part{*i, fmt::format("{}{}{}", path, path.empty() ? "" : ".",
                                     name)};
  }

  void expect_only(std::initializer_list<std::string_view> names) const {
    if (!value.is_object())
      refuse(fmt::format("expected an object with {}", fmt::join(names, ", ")));
    for (auto& x : value.items())
      if (std::find(names.begin(), names.end(), x.key()) == names.end())
        refuse(fmt::format("unknown field '{}'; expected {}",
                           x.key().substr(0, 40), fmt::join(names, ", ")));
  }

  int64_t number() const {
    constexpr uint64_t largest = std::numeric_limits<int64_t>::max();
    if (!value.is_number_unsigned() || value.get<uint64_t>() > largest)
      refuse("expected a whole number, not below 0");
    return value.get<int64_t>();
  }

  uint64_t number_or_zero(std::string_view name) const {
    auto x = find(name);
    return x ? static_cast<uint64_t>(x->number()) : 0;
  }

  bool flag(std::string_view name, bool otherwise = false) const {
    auto x = find(name);
    if (x && !x->value.is_boolean())
      x->refuse("expected true or false");
    return x ? x->value.get<bool>() : otherwise;
  }

  const std::string& text() const {
    if (!value.is_string())
      refuse("expected a string");
    return value.get_ref<const std::string&>();
  }

  /// Null stands for no lease.
  lease_id lease() const {
    if (value.is_null())
      return 0;
    auto id = parse_lease_id(text());
    if (!id)
      refuse(id.error().text);
    return *id;
  }

  /// Returns the elements of a list. One element needs no brackets.
  std::vector<body_part> list(std::string_view name) const {
    std::vector<body_part> result;
    auto all = find(name);
    if (all && !all->value.is_array())
      result.push_back(*all);
    else if (all)
      for (auto& x : all->value)
        result.push_back({x, fmt::format("{}[{}]", all->path, result.size())});
    return result;
  }
};

class transaction_parser {
public:
  explicit transaction_parser(std::list<std::string>& texts) : texts_(texts) {
    // nop
  }

  transaction parse(const body_part& from, size_t depth) {
    if (depth > max_transaction_depth)
      from.refuse("too many transactions are inside of each other");
    from.expect_only({"if", "then", "else"});
    transaction result;
    for (auto& x : from.list("if"))
      add_comparisons(x, result.comparisons);
    for (auto& x : from.list("then"))
      result.success.push_back(part(x, depth));
    for (auto& x : from.list("else"))
      result.failure.push_back(part(x, depth));
    return result;
  }

private:
  std::string_view keep(std::string x) {
    return texts_.emplace_back(std::move(x));
  }

  std::string_view bytes(const body_part& from, bool is_base64) {
    auto result = is_base64 ? base64_decoded(from.text()) : from.text();
    if (!result)
      from.refuse("expected base64");
    return keep(std::move(*result));
  }

  /// Reads the field `NAME` or `NAME_base64`.
  std::optional<std::string_view> find_bytes(const body_part& from,
                                             const std::string& name) {
    auto plain = from.find(name);
    auto encoded = from.find(name + "_base64");
    if (plain && encoded)
      from.refuse(fmt::format("{0} and {0}_base64 cannot be combined", name));
    if (!plain && !encoded)
      return std::nullopt;
    return plain ? bytes(*plain, false) : bytes(*encoded, true);
  }

  key_range keys(const body_part& from) {
    auto key = find_bytes(from, "key");
    auto prefix = find_bytes(from, "prefix");
    if (key.has_value() == prefix.has_value())
      from.refuse("expected either key or prefix");
    if (key)
      return {*key};
    return {first_of_prefix(*prefix), keep(end_of_prefix(*prefix))};
  }

  void add_comparisons(const body_part& from, std::vector<key_comparison>& to) {
    from.expect_only({"key", "key_base64", "prefix", "prefix_base64", "exists",
                      "version", "created", "writes", "lease", "value",
                      "value_base64"});
    auto range = keys(from);
    auto before = to.size();
    if (from.find("exists"))
      to.push_back(
        {range, key_field::writes,
         from.flag("exists") ? relation_t::greater : relation_t::equal});
    for (auto& [name, field] : compared_fields)
      if (auto x = from.find(name))
        add_relations(*x, {range, field}, name.ends_with("_base64"), to);
    if (to.size() == before)
      from.refuse("expected exists, version, created, writes, lease or value");
  }

  /// Reads `7` or `{"greater":3,"less":7}`.
  void add_relations(const body_part& from, key_comparison wanted,
                     bool is_base64, std::vector<key_comparison>& to) {
    auto add = [&](const body_part& x, relation_t relation) {
      wanted.relation = relation;
      if (wanted.field == key_field::value)
        wanted.value = bytes(x, is_base64);
      else
        wanted.number = wanted.field == key_field::lease ? x.lease()
                                                         : x.number();
      to.push_back(wanted);
    };
    if (!from.value.is_object() || from.value.empty())
      return add(from, relation_t::equal);
    from.expect_only({"equal", "not", "less", "greater"});
    for (auto& [name, relation] : relations)
      if (auto x = from.find(name))
        add(*x, relation);
  }

  transaction_part part(const body_part& from, size_t depth) {
    from.expect_only({"get", "put", "delete", "txn"});
    if (from.value.size() != 1)
      from.refuse("expected one of get, put, delete, txn");
    auto& name = from.value.begin().key();
    auto x = *from.find(name);
    if (name == "get")
      return get(x);
    if (name == "put")
      return put(x);
    if (name == "delete")
      return del(x);
    return parse(x, depth + 1);
  }

  read_keys get(const body_part& from) {
    if (from.value.is_string())
      return {.keys = {keep(from.text())}};
    from.expect_only({"key", "key_base64", "prefix", "prefix_base64",
                      "revision", "limit", "sort", "descending", "values",
                      "items", "min_version", "max_version", "min_created",
                      "max_created"});
    return {.keys = keys(from),
            .revision = version_t{from.number_or_zero("revision")},
            .limit = from.number_or_zero("limit"),
            .sort_by = sort_field(from),
            .descending = from.flag("descending"),
            .keys_only = !from.flag("values", true),
            .count_only = !from.flag("items", true),
            .min_modified = version_t{from.number_or_zero("min_version")},
            .max_modified = version_t{from.number_or_zero("max_version")},
            .min_created = version_t{from.number_or_zero("min_created")},
            .max_created = version_t{from.number_or_zero("max_created")}};
  }

  static key_field sort_field(const body_part& from) {
    auto wanted = from.find("sort");
    if (!wanted)
      return key_field::key;
    for (auto& [name, field] : sort_fields)
      if (wanted->text() == name)
        return field;
    wanted->refuse("expected key, version, created, writes or value");
  }

  put_key put(const body_part& from) {
    from.expect_only({"key", "key_base64", "value", "value_base64", "ttl",
                      "lease", "previous"});
    auto key = find_bytes(from, "key");
    auto value = find_bytes(from, "value");
    if (!key || !value)
      from.refuse("expected key and value");
    auto ttl = from.find("ttl");
    auto lease = from.find("lease");
    if (ttl && lease)
      from.refuse("ttl and lease cannot be combined");
    if (ttl && ttl->number() == 0)
      ttl->refuse("expected at least 1");
    return {.key = *key,
            .value = *value,
            .lease = lease ? lease->lease() : 0,
            .own_lease_seconds = ttl ? ttl->number() : 0,
            .wants_previous = from.flag("previous")};
  }

  delete_keys del(const body_part& from) {
    if (from.value.is_string())
      return {.keys = {keep(from.text())}};
    from.expect_only(
      {"key", "key_base64", "prefix", "prefix_base64", "previous"});
    return {.keys = keys(from), .wants_previous = from.flag("previous")};
  }

  std::list<std::string>& texts_;
};

part_outline outline_of_part(const transaction_part& from) {
  using op = part_outline::op_t;
  if (auto* x = std::get_if<read_keys>(&from))
    return {.op = op::get,
            .shows_records = !x->count_only,
            .shows_values = !x->keys_only};
  if (auto* x = std::get_if<put_key>(&from))
    return {.op = op::put, .shows_records = x->wants_previous};
  if (auto* x = std::get_if<delete_keys>(&from))
    return {.op = op::del, .shows_records = x->wants_previous};
  return outline_of(std::get<transaction>(from));
}

/// Writes a result record by record: as one tree it would take ten times its size.
class result_writer {
public:
  void add_results(const part_outline& asked, const part_result& from) {
    auto& branch = from.succeeded ? asked.success : asked.failure;
    text += R"("results":[)";
    for (size_t i = 0; i < from.parts.size(); ++i) {
      text += i == 0 ? "{" : ",{";
      add_part(branch.at(i), from.parts[i]);
      text += "}}";
    }
    text += ']';
  }

  std::string text;

private:
  void add_part(const part_outline& asked, const part_result& from) {
    switch (asked.op) {
      case part_outline::op_t::get:
        append_format(text, R"("get":{{"count":{},"more":{})", from.count,
                      from.more);
        return add_records("items", asked, from);
      case part_outline::op_t::put:
        append_format(text, R"("put":{{"version":{})", from.revision.value);
        return add_records("previous", asked, from);
      case part_outline::op_t::del:
        append_format(text, R"("delete":{{"count":{})", from.count);
        return add_records("previous", asked, from);
      default:
        append_format(text, R"("txn":{{"succeeded":{},)", from.succeeded);
        add_results(asked, from);
    }
  }

  void add_records(std::string_view name, const part_outline& asked,
                   const part_result& from) {
    if (!asked.shows_records)
      return;
    append_format(text, R"(,"{}":[)", name);
    for (auto& x : from.records) {
      json item;
      set_bytes(item, "key", x.key);
      if (asked.shows_values)
        set_bytes(item, "value", x.value);
      set_numbers(item, x);
      text.append(&x == from.records.data() ? "" : ",").append(dump(item));
    }
    text += ']';
  }

  /// JSON writes a control character in up to six bytes.
  void set_bytes(json& to, const std::string& name, std::string_view value) {
    auto is_long = [](unsigned char c) {
      return c < ' ' && c != '\n' && c != '\r' && c != '\t';
    };
    auto growth = 5
                  * static_cast<size_t>(std::ranges::count_if(value, is_long));
    if (growth > value.size() / 3 && (escapes_ += growth) > most_escapes)
      to[name + "_base64"] = base64(value);
    else
      set_text(to, name, value);
  }

  static constexpr size_t most_escapes = 1 << 20;

  size_t escapes_ = 0;
};

} // namespace

raft::result_of<nlohmann::json> parse_strictly(std::string_view text) {
  using event_t = nlohmann::json::parse_event_t;
  size_t elements = 0;
  // For each open object, how many fields it has had.
  std::vector<size_t> fields;
  // For each depth, how many objects have begun in its present list.
  std::vector<size_t> objects;
  auto check = [&](int depth, event_t event, nlohmann::json& parsed) {
    if (depth > max_json_depth)
      throw invalid_body{"the body is nested too deeply"};
    if (++elements > max_json_elements)
      throw invalid_body{fmt::format(
        "the body has too many elements: at most {}", max_json_elements)};
    if (event == event_t::object_start || event == event_t::array_start)
      objects.resize(static_cast<size_t>(depth) + 1);
    if (event == event_t::object_start) {
      if (++objects.back() > max_json_list)
        throw invalid_body{
          fmt::format("a list in the body has too many elements: at most {}, "
                      "whatever --max-txn-ops is. Use etcd's API for more",
                      max_json_list)};
      fields.push_back(0);
    }
    if (event == event_t::key)
      ++fields.back();
    if (event == event_t::object_end) {
      if (parsed.size() != fields.back())
        throw invalid_body{"an object has the same field twice"};
      fields.pop_back();
    }
    return true;
  };
  try {
    if (for_json_parser(text).size() != text.size())
      throw invalid_body{"the body is not JSON: it contains a zero byte"};
    return nlohmann::json::parse(text, check);
  } catch (const invalid_body& x) {
    return raft::failure{raft::errc::invalid_argument, x.what()};
  } catch (const nlohmann::json::parse_error& x) {
    return raft::failure{raft::errc::invalid_argument,
                         fmt::format("the body is not JSON at byte {}",
                                     x.byte)};
  } catch (const nlohmann::json::out_of_range&) {
    return raft::failure{raft::errc::invalid_argument,
                         "a number in the body is too large"};
  }
}

raft::result_of<transaction> parse_transaction(std::string_view body,
                                               std::list<std::string>& texts) {
  auto parsed = parse_strictly(body);
  if (!parsed)
    return parsed.error();
  try {
    return transaction_parser{texts}.parse({*parsed, ""}, 1);
  } catch (const invalid_body& x) {
    return raft::failure{raft::errc::invalid_argument, x.what()};
  }
}

part_outline outline_of(const transaction& x) {
  part_outline result;
  for (auto& part : x.success)
    result.success.push_back(outline_of_part(part));
  for (auto& part : x.failure)
    result.failure.push_back(outline_of_part(part));
  return result;
}

std::string transaction_json(const part_outline& asked,
                             const store_result& from) {
  result_writer to;
  append_format(to.text, R"({{"succeeded":{},"revision":{},)",
                from.transaction.succeeded, from.revision.value);
  to.add_results(asked, from.transaction);
  return std::move(to.text += '}');
}

} // namespace kvnode
