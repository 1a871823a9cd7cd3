#include "caf/raft/admin/console.hpp"

// The files in console/ (caf_raft_target_embedded_list in cmake/helpers.cmake).
#include "admin_console.hpp"

#include <fmt/format.h>

#include <memory>
#include <utility>

namespace caf::raft::admin {

namespace {

/// Not `boost::replace_all`, which moves each byte through a deque.
void redirect_imports(std::string& script) {
  constexpr std::string_view start = "from './";
  for (auto at = script.find(start); at != script.npos;
       at = script.find(start, at + 1))
    script.insert(at + start.size(), 1, '?');
}

class console_site {
public:
  explicit console_site(console_files files) {
    for (auto& [name, content] : embedded::admin_console)
      files.try_emplace(std::string{name}, content);
    // The policy has `connect-src http: https:` since the page also asks the other
    // members, whose addresses are not known here.
    page_header_ = fmt::format(
      "Content-Type: text/html; charset=utf-8\r\n"
      "Content-Security-Policy: {}\r\n"
      "Referrer-Policy: no-referrer\r\n",
      trimmed(files.extract("content_security_policy.txt").mapped()));
    for (auto& [name, content] : files) {
      // The scripts import each other as the files that they are, so that tests can
      // import them, too.
      if (name.ends_with(".js"))
        redirect_imports(content);
      auto& answer = answers_[name];
      answer.text = std::move(content);
      answer.header = header_of(name);
    }
  }

  console_site(const console_site&) = delete;
  console_site& operator=(const console_site&) = delete;

  http_answer answer(const http_request& from) const {
    auto mark = from.target.find('?');
    auto file = answers_.find(
      mark == from.target.npos ? "" : from.target.substr(mark + 1));
    auto is_browser = from.accept
                      && from.accept->find("text/html") != from.accept->npos;
    if (file == answers_.end() && is_browser)
      file = answers_.find("page.html");
    auto result = routing::reading.has(from.method) && file != answers_.end()
                    ? file->second
                    : error_answer(404, "not_found",
                                   "only browsers get a page here");
    result.depends_on_accept = true;
    return result;
  }

private:
  std::string_view header_of(std::string_view name) const {
    if (name.ends_with(".js"))
      return "Content-Type: text/javascript\r\n";
    if (name.ends_with(".css"))
      return "Content-Type: text/css\r\n";
    if (name.ends_with(".svg"))
      return "Content-Type: image/svg+xml\r\n";
    return page_header_;
  }

  std::string page_header_;
  std::map<std::string, http_answer, std::less<>> answers_;
};

} // namespace

route_row console_route(const console_files& more) {
  // Its files are the same everywhere. They ask for a token before they ask for anything
  // else.
  return {"/", routing::any_method, routing::for_all,
          [site = std::make_shared<console_site>(more)](const routed_request& x)
            -> plan { return site->answer(x.request); }};
}

} // namespace caf::raft::admin
