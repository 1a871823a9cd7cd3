#pragma once

// The kinds of values that say who and where a member is. See option_values.hpp.

#include "kvnode/options/option_values.hpp"

#include <caf/raft/types.hpp>

namespace kvnode {

/// As `node_settings::listen`.
option_value addresses_to_listen_at(std::string& to);

option_value member_addresses(std::vector<std::string>& to);

option_value id_of_cluster(caf::raft::cluster_id& to);

option_value member_name(std::string& to);

/// `http://HOST:PORT` or `https://HOST:PORT`, with or without a slash at the end.
option_value urls_for_clients(std::vector<std::string>& to);

/// As browsers send them: `https://app.example.com:8443`.
option_value web_origins(std::vector<std::string>& to);

/// As `parse_url` takes them.
option_value urls_to_listen_at(std::vector<std::string>& to);

/// As IANA or Go names them.
option_value cipher_names(std::vector<std::string>& to);

} // namespace kvnode
