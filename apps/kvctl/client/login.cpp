#include "kvctl/client/login.hpp"

#include "kvctl/text/output.hpp"

#include <memory>

namespace kvctl {

environment as_user(const std::string& name, const std::string& password,
                    const environment& env) {
  request login{.method = "POST",
                .target = "/v3/auth/authenticate",
                .body = json{{"name", name}, {"password", password}}.dump()};
  auto result = env;
  result.send = [&env, login, token = std::make_shared<std::string>()](
                  const endpoint& to, const request& asked,
                  const time_limits& limits) {
    auto send_with_token = [&] {
      auto x = asked;
      if (!token->empty() && !x.is_probe)
        x.headers.emplace_back("Authorization", "Bearer " + *token);
      return env.send(to, x, limits);
    };
    auto answer = send_with_token();
    if (answer.kind != reply::kind_t::answered || answer.status != 401)
      return answer;
    answer = env.send(to, login, limits);
    // The request itself was refused, whatever has become of the login.
    if (answer.kind != reply::kind_t::answered || answer.status >= 500)
      return reply{.kind = reply::kind_t::not_sent,
                   .problem = "cannot log in: " + reason_of(answer)};
    if (answer.status != 200)
      return answer;
    *token = json::parse(answer.body).at("token").get<std::string>();
    return send_with_token();
  };
  return result;
}

} // namespace kvctl
