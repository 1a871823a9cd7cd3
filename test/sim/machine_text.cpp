#include "caf/raft/testing/machine_text.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

struct travel {
  std::optional<std::string> to;
  std::variant<std::monostate, double> speed;
  std::map<int32_t, bool> stops;
  std::chrono::seconds after{};
  std::vector<index_t> places;
};

struct traveller {
  using commands = list<travel>;
  using queries = list<>;

  std::optional<bool> apply(index_t, const travel&) {
    return std::nullopt;
  }
};

} // namespace

TEST_CASE("the members of a command are shown, whatever their types") {
  using machine = typed_machine<traveller>;
  auto text = text_of_machine<traveller>();
  auto full = machine::encode_command(
    travel{"a", 0.5, {{1, true}, {2, false}}, 3s, {index_t{4}}});
  CHECK(text.command(full)
        == "travel{\"a\", 0.5, [{1, true}, {2, false}], 3, [4]}");
  CHECK(text.command(machine::encode_command(travel{}))
        == "travel{none, monostate{}, [], 0, []}");
  CHECK(text.answer_to_command(full, to_fields(std::optional<bool>{}))
        == "none");
}
