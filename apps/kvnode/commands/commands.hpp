#pragma once

// The commands of kvnode that start no member. Each has a file in this folder, and a row in
// main.cpp. They return the exit status, or throw an exception with a line for the operator.

#include "kvnode/options/arguments.hpp"

#include <string>

namespace kvnode {

int run_archive(const argument_list& args);
int run_certs(const argument_list& args);
int run_export(const argument_list& args);
int run_log(const argument_list& args);
int run_recover(const argument_list& args);
int run_restore(const argument_list& args);
int run_snapshot(const argument_list& args);
int run_token(const argument_list& args);

/// As `run_certs`, but returns the text instead of printing it.
std::string make_certificates(const argument_list& args);

/// The same for `run_token`.
std::string make_token(const argument_list& args);

} // namespace kvnode
