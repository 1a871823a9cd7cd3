#pragma once

#include "kvctl/system/environment.hpp"

#include <string>

namespace kvctl {

/// Returns an environment whose `send` logs in as this user when a member asks for a
/// token, and then repeats the request. So it also works while users are off.
/// @param env Must outlive the result.
environment as_user(const std::string& name, const std::string& password,
                    const environment& env);

} // namespace kvctl
