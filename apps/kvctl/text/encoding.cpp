#include "kvctl/text/encoding.hpp"

#include <caf/raft/support/plain_text.hpp>

#include <kj/encoding.h>

namespace kvctl {

std::string percent_encoded(std::string_view text) {
  std::string result
    = kj::encodeUriComponent(kj::arrayPtr(text.data(), text.size())).cStr();
  constexpr std::string_view slash = "%2F";
  for (auto at = result.find(slash); at != result.npos;
       at = result.find(slash, at))
    result.replace(at, slash.size(), "/");
  return result;
}

std::string base64_decoded(std::string_view text) {
  auto decoded = kj::decodeBase64(kj::arrayPtr(text.data(), text.size()));
  auto result = decoded.asChars();
  return {result.begin(), result.end()};
}

std::string token_in(std::string_view text) {
  auto all = caf::raft::plain_text(text);
  return std::string{kvnode::trimmed(all.substr(0, all.find('\n')))};
}

} // namespace kvctl
