#include "kvctl/grammar.hpp"

namespace kvctl {

namespace {

/// Adds an option whose value must not be empty, as that of an unset variable.
CLI::Option* add_value(CLI::App& app, const char* name, std::string& to,
                       const char* type, const char* text) {
  auto check = [](const std::string& x) -> std::string {
    return x.empty() ? "the value is missing" : "";
  };
  return app.add_option(name, to, text)->type_name(type)->check(check);
}

void describe_common(CLI::App& app, raw_options& xs) {
  constexpr auto group = "Common options";
  add_value(app, "--endpoints", xs.endpoints, "HOST:PORT,...",
            "HTTP addresses of members, tried in turn, with https:// if they "
            "want TLS; by default those in KVCTL_ENDPOINTS, or 127.0.0.1:9121")
    ->group(group);
  add_value(app, "--timeout", xs.timeout, "TIME",
            "How long each request may take, with all its repetitions: 500ms, "
            "5s, 2m, or a number of milliseconds [10s]")
    ->group(group);
  add_value(app, "--token-file", xs.token_file, "FILE",
            "The token to send, on the first line; by default KVCTL_TOKEN")
    ->group(group);
  add_value(app, "--tls-ca", xs.tls_ca, "FILE",
            "The authority that issues the certificates of https:// members; "
            "by default KVCTL_TLS_CA, or those that the system trusts")
    ->group(group);
  add_value(app, "--tls-cert", xs.tls_cert, "FILE",
            "The certificate to show, if kvnode wants one; by default "
            "KVCTL_TLS_CERT")
    ->group(group);
  add_value(app, "--tls-key", xs.tls_key, "FILE",
            "Its key, if that is in another file; by default KVCTL_TLS_KEY")
    ->group(group);
  app.add_flag("--json", xs.json, "Print JSON")->group(group);
  add_value(app, "-o,--output", xs.output, "FORMAT", "json or text [text]")
    ->group(group);
  // The name that etcdctl has for it. An empty group hides an option.
  add_value(app, "-w,--write-out", xs.output, "FORMAT", "")->group("");
}

CLI::App& add_command(CLI::App& to, raw_options& xs, const char* name,
                      const char* text) {
  auto& result = *to.add_subcommand(name, text);
  result.group("Commands");
  describe_common(result, xs);
  return result;
}

void add_subject(CLI::App& app, raw_options& xs, const char* name,
                 const char* text) {
  app.add_option(name, xs.subject, text)->required()->type_name("");
}

void add_consistency(CLI::App& app, raw_options& xs) {
  add_value(app, "--consistency", xs.consistency, "NAME",
            "linearizable: see every write that was answered before; lease: "
            "the same, faster, but relies on clocks; at-least:VERSION: see the "
            "write that has this version; at-most:TIME: see all but the "
            "writes of that time; local: "
            "read the copy of one member, which may be outdated "
            "[linearizable]");
}

CLI::Option* add_version(CLI::App& app, raw_options& xs) {
  return add_value(app, "--if-version", xs.if_version, "VERSION",
                   "Only if the key has this version");
}

void describe_put(CLI::App& app, raw_options& xs) {
  add_subject(app, xs, "KEY", "The key, 1 to 4096 bytes");
  auto* value = app
                  .add_option_function<std::string>(
                    "VALUE", [&xs](const std::string& x) { xs.value = x; },
                    "The value; -: read it from stdin")
                  ->type_name("");
  add_value(app, "-f,--file", xs.file, "FILE", "Read the value from a file")
    ->excludes(value);
  auto* absent = app.add_flag("--create", xs.if_absent,
                              "Only if the key does not exist");
  auto* present = app.add_flag("--if-exists", xs.if_present,
                               "Only if the key exists");
  auto* version = add_version(app, xs);
  absent->excludes(present);
  absent->excludes(version);
  present->excludes(version);
  auto* ttl = add_value(app, "--ttl", xs.ttl, "TIME",
                        "Delete the key after this time, unless it is written "
                        "again: 30s, 5m, 2h, or a number of seconds");
  add_value(app, "--lease", xs.lease, "ID", "Delete the key with this lease")
    ->excludes(ttl);
  app.footer(
    "A KEY or VALUE that may begin with a dash goes after --. There, a "
    "VALUE of -\nstands for itself.");
}

void describe_keys(CLI::App& app, raw_options& xs, command_list& to) {
  auto& get = add_command(app, xs, "get", "Print the value of a key");
  add_subject(get, xs, "KEY", "The key");
  auto* prefix = get.add_flag(
    "--prefix", xs.is_prefix,
    "Print all keys that begin with KEY, each followed by its value");
  add_value(get, "--limit", xs.limit, "N", "At most this many keys")
    ->needs(prefix);
  add_consistency(get, xs);
  to.emplace_back(&get, command_t::get);
  auto& put = add_command(app, xs, "put", "Write a value; prints its version");
  put.alias("set");
  describe_put(put, xs);
  to.emplace_back(&put, command_t::put);
  auto& del = add_command(app, xs, "del", "Delete a key");
  del.alias("delete")->alias("rm");
  add_subject(del, xs, "KEY", "The key");
  add_version(del, xs);
  to.emplace_back(&del, command_t::del);
  auto& list = add_command(app, xs, "list", "List keys in order");
  list.alias("ls");
  list.add_flag("--prefix")->group("");
  list.add_option("PREFIX", xs.subject, "Only keys that begin with this")
    ->type_name("");
  add_value(list, "--limit", xs.limit, "N", "At most this many keys");
  add_consistency(list, xs);
  to.emplace_back(&list, command_t::list);
}

void describe_watch(CLI::App& app, raw_options& xs) {
  app.add_option("KEY", xs.subject, "The key")->type_name("");
  app.add_flag("--prefix", xs.is_prefix,
               "Watch all keys that begin with KEY; without KEY, all keys");
  add_value(app, "--from", xs.from, "REVISION",
            "Begin with the changes of this revision [the next one]");
  app.add_flag("--previous", xs.with_previous,
               "Also print the value before each change");
  app.add_flag("--keys-only", xs.keys_only, "Print no values");
  add_value(app, "--limit", xs.limit, "N",
            "End with the revision that has the N-th change");
}

void describe_coordination(CLI::App& app, raw_options& xs, command_list& to) {
  auto& watch = add_command(app, xs, "watch",
                            "Print the changes of keys as they happen");
  describe_watch(watch, xs);
  to.emplace_back(&watch, command_t::watch);
  auto& txn = add_command(app, xs, "txn",
                          "Compare, read and write several keys in one step");
  add_value(txn, "FILE", xs.file, "", "The transaction as JSON [stdin]");
  txn.footer(R"(Example: {"if": {"key": "a", "version": 7},
          "then": [{"put": {"key": "b", "value": "hello"}}, {"delete": "a"}],
          "else": {"get": "a"}})");
  to.emplace_back(&txn, command_t::txn);
  auto& lock = add_command(app, xs, "lock",
                           "Wait for a lock, and hold it while a command runs");
  add_subject(lock, xs, "NAME", "The name of the lock");
  // Only for the help: the parser never gets these words.
  lock
    .add_option("COMMAND", "The command and its arguments, after all options; "
                           "without one, the lock is held until a signal")
    ->type_name("");
  add_value(lock, "--ttl", xs.ttl, "TIME",
            "How long the lock stays if kvctl dies or is cut off [10s]");
  add_value(lock, "--max-wait", xs.max_wait, "TIME",
            "Give up if others have the lock for this long: 30s, 5m; 0: at "
            "once [no limit]");
  to.emplace_back(&lock, command_t::lock);
}

void describe_leases(CLI::App& app, raw_options& xs, command_list& to) {
  auto& lease = add_command(
    app, xs, "lease", "Manage leases, which delete their keys when they end");
  lease.require_subcommand(1);
  auto& grant = add_command(lease, xs, "grant", "Make a lease; prints its id");
  add_value(grant, "TIME", xs.ttl, "",
            "How long it lasts: 30s, 5m, 2h, or a number of seconds")
    ->required();
  to.emplace_back(&grant, command_t::lease_grant);
  auto add_for_one = [&](const char* name, const char* text,
                         command_t command) {
    auto& parser = add_command(lease, xs, name, text);
    add_subject(parser, xs, "ID", "Its id, a decimal number");
    to.emplace_back(&parser, command);
  };
  add_for_one("renew", "Let the time of a lease begin again",
              command_t::lease_renew);
  add_for_one("show", "Show the time and the keys of a lease",
              command_t::lease_show);
  add_for_one("revoke", "End a lease and delete its keys",
              command_t::lease_revoke);
  auto& list = add_command(lease, xs, "list", "List the leases");
  list.alias("ls");
  to.emplace_back(&list, command_t::lease_list);
}

void describe_backups(CLI::App& app, raw_options& xs, command_list& to) {
  auto& backup = add_command(app, xs, "backup",
                             "Save the whole store as one checked file");
  backup.require_subcommand(0, 1);
  backup.add_option("FILE", xs.subject, "The file to write; -: stdout")
    ->type_name("");
  add_value(backup, "--consistency", xs.consistency, "NAME",
            "As for get; local works at a member without a majority "
            "[linearizable]");
  to.emplace_back(&backup, command_t::backup);
  auto& verify = add_command(backup, xs, "verify",
                             "Say if a backup is whole, and what it has");
  add_subject(verify, xs, "FILE", "The backup; -: stdin");
  to.emplace_back(&verify, command_t::backup_verify);
  auto& keys = add_command(app, xs, "import",
                           "Put back the keys that kvnode export has printed");
  add_value(keys, "FILE", xs.file, "", "Its output [stdin]");
  keys.add_flag("--overwrite", xs.overwrites, "Also replace keys that exist");
  to.emplace_back(&keys, command_t::import_keys);
}

void add_change_options(CLI::App& app, raw_options& xs) {
  app.add_flag("--dry-run", xs.dry_run, "Show the result, change nothing");
  add_value(app, "--if-index", xs.if_index, "INDEX",
            "Only if the members are at this index, as shown by member list "
            "--json");
}

void add_wait(CLI::App& app, raw_options& xs) {
  app.add_flag("--wait", xs.wait,
               "Wait until the member is a voter, as long as kvnode allows");
}

void describe_members(CLI::App& app, raw_options& xs, command_list& to) {
  auto& member = add_command(app, xs, "member", "Show and change the members");
  member.alias("members")->require_subcommand(0, 1);
  to.emplace_back(&member, command_t::member_list);
  auto& list = add_command(member, xs, "list", "List the members");
  list.alias("ls");
  to.emplace_back(&list, command_t::member_list);
  auto& add = add_command(member, xs, "add", "Add a member");
  add_subject(add, xs, "HOST:PORT",
              "Where the member accepts peers, as in kvnode's --cluster");
  add_value(add, "--id", xs.id, "N", "Its id [the next free one]");
  add.add_flag("--learner", xs.learner, "It gets the log, but does not vote");
  add_wait(add, xs);
  add_change_options(add, xs);
  to.emplace_back(&add, command_t::member_add);
  auto& remove = add_command(member, xs, "remove",
                             "Remove a member, which shuts itself down");
  remove.alias("delete")->alias("del")->alias("rm");
  add_subject(remove, xs, "MEMBER", "Its id, or its HOST:PORT for peers");
  add_change_options(remove, xs);
  to.emplace_back(&remove, command_t::member_remove);
  auto& promote = add_command(member, xs, "promote",
                              "Make a learner a voter once it has caught up");
  add_subject(promote, xs, "ID", "Its id");
  add_wait(promote, xs);
  add_change_options(promote, xs);
  to.emplace_back(&promote, command_t::member_promote);
}

void describe_cluster(CLI::App& app, raw_options& xs, command_list& to) {
  auto& leader = add_command(app, xs, "leader", "Show which member leads");
  leader.require_subcommand(0, 1);
  to.emplace_back(&leader, command_t::leader);
  auto& move = add_command(leader, xs, "move", "Let another member lead");
  add_value(move, "ID", xs.subject, "",
            "The new leader [the voter with the most entries]");
  to.emplace_back(&move, command_t::leader_move);
  auto& status = add_command(app, xs, "status",
                             "Show the state of the members at all endpoints");
  to.emplace_back(&status, command_t::status);
  auto& explain = add_command(app, xs, "explain",
                              "Say what the members at all endpoints wait for, "
                              "and what helps");
  to.emplace_back(&explain, command_t::explain);
  auto& health = add_command(
    app, xs, "health", "Fail unless the members at all endpoints can serve");
  to.emplace_back(&health, command_t::health);
  auto& support = add_command(app, xs, "support",
                              "Write the logs, status, metrics and options of "
                              "all members to a file, without keys or secrets");
  add_subject(support, xs, "FILE", "The file to write, as JSON; - for stdout");
  to.emplace_back(&support, command_t::support);
  auto& compare = add_command(
    app, xs, "compare",
    "Have the members compare their states; one that has diverged is rebuilt");
  to.emplace_back(&compare, command_t::compare);
  auto& endpoint = add_command(
    app, xs, "endpoint", "The names that etcdctl has for health and status");
  endpoint.require_subcommand(1);
  to.emplace_back(&add_command(endpoint, xs, "health",
                               "The same as kvctl health"),
                  command_t::health);
  to.emplace_back(&add_command(endpoint, xs, "status",
                               "The same as kvctl status"),
                  command_t::status);
}

} // namespace

command_list describe_commands(CLI::App& app, raw_options& xs) {
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  // Before the commands, which inherit it.
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.set_version_flag("--version", "kvctl " CAF_RAFT_VERSION,
                       "Print the version and exit");
  describe_common(app, xs);
  app.require_subcommand(1);
  command_list result;
  describe_keys(app, xs, result);
  describe_coordination(app, xs, result);
  describe_leases(app, xs, result);
  describe_backups(app, xs, result);
  describe_members(app, xs, result);
  describe_cluster(app, xs, result);
  add_command(app, xs, "help", "Print the help of kvctl or of a command")
    .add_option("COMMAND", xs.topic, "The command")
    ->type_name("");
  add_command(app, xs, "version", "Print the version");
  app.footer(
    "Exit status: 0 done; 1 not found, or a condition does not hold; 2 "
    "invalid;\n3 not done, and safe to repeat; 4 it may or may not be "
    "done.");
  return result;
}

} // namespace kvctl
