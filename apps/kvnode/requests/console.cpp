#include "kvnode/requests/console.hpp"

// The files in console/ (caf_raft_target_embedded in cmake/helpers.cmake).
#include "api.js.hpp"
#include "bytes.js.hpp"
#include "chart.js.hpp"
#include "cluster.js.hpp"
#include "contacts.js.hpp"
#include "content_security_policy.txt.hpp"
#include "dom.js.hpp"
#include "draft.js.hpp"
#include "findings.js.hpp"
#include "icon.svg.hpp"
#include "json_text.js.hpp"
#include "key_api.js.hpp"
#include "key_dialog.js.hpp"
#include "key_history.js.hpp"
#include "key_tree.js.hpp"
#include "keys.js.hpp"
#include "lease_api.js.hpp"
#include "lease_page.js.hpp"
#include "lease_search.js.hpp"
#include "leases.js.hpp"
#include "locks.js.hpp"
#include "log.js.hpp"
#include "main.js.hpp"
#include "measures.js.hpp"
#include "member_dialog.js.hpp"
#include "member_findings.js.hpp"
#include "overview.js.hpp"
#include "page.html.hpp"
#include "prefix_dialog.js.hpp"
#include "prefix_field.js.hpp"
#include "reading.js.hpp"
#include "store_pages.js.hpp"
#include "store_summary.js.hpp"
#include "style.css.hpp"
#include "table.js.hpp"
#include "text.js.hpp"
#include "token.js.hpp"
#include "value_view.js.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/trim.hpp>

#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>

namespace kvnode {

namespace {

using console_files = std::map<std::string_view, http_answer>;

http_answer answer_with(std::string_view content, std::string_view header) {
  http_answer result;
  result.text = content;
  result.header = header;
  return result;
}

console_files make_console_files() {
  // The policy has `connect-src http: https:` since the page also asks the other
  // members, whose addresses are not known here.
  static const auto page = fmt::format(
    "Content-Type: text/html; charset=utf-8\r\n"
    "Content-Security-Policy: {}\r\n"
    "Referrer-Policy: no-referrer\r\n",
    boost::trim_copy(std::string{embedded::content_security_policy_txt}));
  static constexpr auto script = "Content-Type: text/javascript\r\n";
  console_files result{
    {"page.html", answer_with(embedded::page_html, page)},
    {"style.css",
     answer_with(embedded::style_css, "Content-Type: text/css\r\n")},
    {"icon.svg",
     answer_with(embedded::icon_svg, "Content-Type: image/svg+xml\r\n")},
  };
  const std::pair<std::string_view, std::string_view> scripts[] = {
    {"api.js", embedded::api_js},
    {"bytes.js", embedded::bytes_js},
    {"chart.js", embedded::chart_js},
    {"cluster.js", embedded::cluster_js},
    {"contacts.js", embedded::contacts_js},
    {"dom.js", embedded::dom_js},
    {"draft.js", embedded::draft_js},
    {"findings.js", embedded::findings_js},
    {"json_text.js", embedded::json_text_js},
    {"key_api.js", embedded::key_api_js},
    {"key_dialog.js", embedded::key_dialog_js},
    {"key_history.js", embedded::key_history_js},
    {"key_tree.js", embedded::key_tree_js},
    {"keys.js", embedded::keys_js},
    {"lease_api.js", embedded::lease_api_js},
    {"lease_page.js", embedded::lease_page_js},
    {"lease_search.js", embedded::lease_search_js},
    {"leases.js", embedded::leases_js},
    {"locks.js", embedded::locks_js},
    {"log.js", embedded::log_js},
    {"main.js", embedded::main_js},
    {"measures.js", embedded::measures_js},
    {"member_dialog.js", embedded::member_dialog_js},
    {"member_findings.js", embedded::member_findings_js},
    {"overview.js", embedded::overview_js},
    {"prefix_dialog.js", embedded::prefix_dialog_js},
    {"prefix_field.js", embedded::prefix_field_js},
    {"reading.js", embedded::reading_js},
    {"store_pages.js", embedded::store_pages_js},
    {"store_summary.js", embedded::store_summary_js},
    {"table.js", embedded::table_js},
    {"text.js", embedded::text_js},
    {"token.js", embedded::token_js},
    {"value_view.js", embedded::value_view_js},
  };
  for (auto& [name, content] : scripts) {
    auto& answer = result[name] = answer_with(content, script);
    // The scripts import each other as the files that they are, so that tests
    // can import them, too.
    boost::replace_all(answer.text, "from './", "from './?");
  }
  return result;
}

} // namespace

const http_answer* console_file(std::string_view name) {
  static const auto files = make_console_files();
  auto i = files.find(name);
  return i == files.end() ? nullptr : &i->second;
}

} // namespace kvnode
