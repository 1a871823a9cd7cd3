#include "caf/raft/testing/timeline_page.hpp"

#include "caf/raft/testing/timeline/html_text.hpp"

// The files beside this one (caf_raft_target_embedded in cmake/helpers.cmake).
#include "timeline_page.css.hpp"
#include "timeline_page.html.hpp"
#include "timeline_page.js.hpp"

#include <fmt/format.h>

#include <map>
#include <ostream>
#include <sstream>
#include <string>
#include <utility>

namespace caf::raft::testing {

namespace {

/// Writes `"NAME":[...],` with one row for each element.
template <class List, class Row>
void write_rows(std::ostream& out, std::string_view name, const List& xs,
                Row row) {
  out << fmt::format("\"{}\":[", name);
  auto separator = "\n";
  for (auto& x : xs)
    out << std::exchange(separator, ",\n") << row(x);
  out << "],\n";
}

template <class Enum>
auto number_of(Enum x) {
  return static_cast<unsigned>(x);
}

std::string row(const timeline::band& x) {
  return fmt::format("[{},{},{},{},\"{}\",{}]", x.member.value, x.group.value,
                     x.begin, x.end, to_string(x.role), x.term.value);
}

std::string row(const timeline::span& x) {
  return fmt::format("[{},{},{},{},{}]", x.member.value, x.begin, x.end,
                     number_of(x.kind), json_string(x.text));
}

std::string row(const timeline::mark& x) {
  return fmt::format("[{},{},{},{},{}]", x.member.value, x.group.value, x.at,
                     number_of(x.kind), json_string(x.text));
}

std::string row(const timeline::request& x) {
  auto result = x.answered ? to_string(x.code) : "open";
  return fmt::format("[{},{},{},{},\"{}\",{}]", x.member.value, x.group.value,
                     x.begin, x.end, result, json_string(x.text));
}

std::string row(const timeline::block& x) {
  return fmt::format("[{},{},{},{}]", x.begin, x.end, json_string(x.commands),
                     json_string(x.output));
}

void write_arrows(std::ostream& out, const timeline& run) {
  std::map<std::string, size_t> places;
  for (auto& x : run.arrows)
    places.emplace(x.name, 0);
  size_t count = 0;
  for (auto& kvp : places)
    kvp.second = count++;
  write_rows(out, "names", places,
             [](auto& x) { return json_string(x.first); });
  write_rows(out, "arrows", run.arrows, [&](auto& x) {
    return fmt::format("[{},{},{},{},{},{},{},{},{}]", x.from.value, x.to.value,
                       x.group.value, x.begin, x.end, number_of(x.became),
                       places[x.name], x.term.value, json_string(x.text));
  });
}

void write_data(std::ostream& out, const timeline& run) {
  auto id = [](auto& x) { return to_string(x); };
  auto rows = [](auto& x) { return row(x); };
  out << "{";
  write_rows(out, "members", run.members, id);
  write_rows(out, "groups", run.groups, id);
  write_rows(out, "bands", run.bands, rows);
  write_rows(out, "spans", run.spans, rows);
  write_rows(out, "marks", run.marks, rows);
  write_rows(out, "requests", run.requests, rows);
  write_rows(out, "blocks", run.blocks, rows);
  write_arrows(out, run);
  out << fmt::format("\"steps\":{},\"end\":{},\"failure\":{}}}\n",
                     run.axis == timeline::axis_t::steps, run.end,
                     json_string(run.failure));
}

} // namespace

void write_page(std::ostream& out, const timeline& run,
                const page_heading& heading) {
  std::ostringstream data;
  write_data(data, run);
  auto notice = run.failure.empty()
                  ? std::string{}
                  : fmt::format("<p class=\"failure\">Failed: {}</p>",
                                html_escaped(run.failure));
  out << fmt::format(embedded::timeline_page_html,
                     fmt::arg("title", html_escaped(heading.title)),
                     fmt::arg("style", embedded::timeline_page_css),
                     fmt::arg("origin", html_escaped(heading.text)),
                     fmt::arg("failure", notice), fmt::arg("run", data.view()),
                     fmt::arg("script", embedded::timeline_page_js));
}

} // namespace caf::raft::testing
