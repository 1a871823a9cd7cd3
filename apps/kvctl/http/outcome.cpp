#include "kvctl/http/outcome.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace kvctl {

namespace {

/// Returns the message of kvnode's errors, which have a JSON body.
/// @returns `nullopt` if this is not one of them, but the error of a proxy.
std::optional<std::string> message_in(const reply& x) {
  auto body = nlohmann::json::parse(x.body, nullptr, false);
  if (!body.is_object() || !body.contains("error"))
    return std::nullopt;
  auto message = body.find("message");
  if (message == body.end() || !message->is_string())
    return std::nullopt;
  return message->get<std::string>();
}

} // namespace

outcome judge(effect_t effect, const reply& x) {
  auto open = effect == effect_t::none ? outcome::not_done : outcome::unknown;
  if (x.kind == reply::kind_t::not_sent)
    return outcome::not_done;
  if (x.kind == reply::kind_t::lost)
    return open;
  if (x.status >= 200 && x.status < 300)
    return outcome::done;
  // A proxy does not know what became of a request that it has forwarded.
  if (!message_in(x))
    return open;
  switch (x.status) {
    case 404:
    case 412:
      return outcome::refused;
    case 408:
    case 409:
    case 429:
    case 503:
      return outcome::not_done;
    case 504:
      return open;
    default:
      return outcome::invalid;
  }
}

bool is_served(const reply& x) {
  return x.kind == reply::kind_t::answered && x.status < 500;
}

bool is_machine_failure(const reply& x) {
  return message_in(x)
         && nlohmann::json::parse(x.body).at("error") == "machine_failed";
}

std::string reason_of(const reply& x) {
  if (x.kind != reply::kind_t::answered)
    return x.problem;
  auto message = message_in(x);
  if (!message)
    return fmt::format("HTTP status {} without an error of kvnode: is this a "
                       "member's HTTP port?",
                       x.status);
  if (x.status == 412 && x.version)
    return fmt::format("{} ({})", *message, *x.version);
  if (x.status == 400 && message->ends_with("only https"))
    return *message
           + "; write https:// before the address in --endpoints or "
             "KVCTL_ENDPOINTS";
  // This is how they answer POST /txn and the routes of leases.
  if (x.status == 400 && message->starts_with("POST and DELETE on a bare path"))
    return "this member runs a release without transactions, watches and "
           "leases. "
           "Update all members";
  if (x.status == 401)
    return *message
           + "; kvctl sends the first line of --token-file, or else "
             "KVCTL_TOKEN";
  if (x.status == 413 && !message->starts_with("the request reads"))
    return *message + "; kvnode's --max-value sets the limit";
  return *message;
}

} // namespace kvctl
