#include "kvctl/cli/hints.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <numeric>

namespace kvctl {

namespace {

struct usual_guess {
  /// Each between spaces.
  std::string_view words;
  std::string_view hint;
};

/// What people know from etcdctl, consul, redis-cli and curl.
constexpr usual_guess usual_guesses[] = {
  {" read cat show ", "Use get KEY"},
  {" write create insert ", "Use put KEY VALUE"},
  {" unset erase ", "Use del KEY"},
  {" keys scan ", "Use list [PREFIX]"},
  {" --keys-only ", "Leave it out: list [PREFIX] prints no values"},
  {" kv ", "Leave it out: kvctl get KEY"},
  {" info cluster cluster-health ", "Use status or health"},
  {" peers nodes ", "Use member list"},
  {" add join --peer-urls ", "Use member add HOST:PORT"},
  {" move-leader transfer ", "Use leader move [ID]"},
  {" update demote ", "put changes a key, POST /members/ID a member"},
  {" cas ", "put has conditions: --create, --if-exists, --if-version"},
  {" keep-alive keepalive ", "Use lease renew ID"},
  {" timetolive ", "Use lease show ID"},
  {" --rev ", "watch has --from REVISION"},
  {" --prev-kv ", "watch has --previous"},
  {" snapshot ", "Use backup FILE, or backup verify FILE"},
  {" restore export import ", "kvnode restore and kvnode export work on files"},
  {" --prefix --recurse --recursive -r ",
   "Only get, list and watch take a prefix; del deletes one key, txn several"},
  {" --host --port --url --addr --server -e -p ", "Use --endpoints HOST:PORT"},
  {" --cluster ", "Leave it out, and name all members with --endpoints"},
  {" --cacert --ca --ca-file --insecure --insecure-skip-tls-verify -k ",
   "Name the authority with --tls-ca FILE"},
  {" --cert --key ", "Use --tls-cert FILE and --tls-key FILE"},
  {" --token --user --password -u ",
   "Use --token-file FILE or KVCTL_TOKEN: others can see a command line"},
  {" --command-timeout --dial-timeout -t ", "Use --timeout"},
  {" --format -j ", "Use --json"},
  {" -v -V ", "Use --version"},
};

/// How many characters must be added, removed or replaced to make one text of
/// the other.
size_t edit_distance(std::string_view from, std::string_view to) {
  std::vector<size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (auto c : from) {
    auto diagonal = row[0]++;
    for (size_t i = 1; i < row.size(); ++i) {
      auto replaced = diagonal + (c == to[i - 1] ? 0 : 1);
      diagonal = row[i];
      row[i] = std::min({replaced, row[i] + 1, row[i - 1] + 1});
    }
  }
  return row.back();
}

/// Zero for the right letters in another order or case.
size_t typing_errors(std::string typed, const std::string& meant) {
  for (auto& c : typed)
    c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return std::is_permutation(typed.begin(), typed.end(), meant.begin(),
                             meant.end())
           ? 0
           : edit_distance(typed, meant);
}

} // namespace

std::string hint_for(std::string_view word,
                     const std::vector<std::string>& known) {
  for (auto& x : usual_guesses)
    if (x.words.find(fmt::format(" {} ", word)) != x.words.npos)
      return std::string{x.hint};
  auto errors = [&](const std::string& x) {
    return typing_errors(std::string{word}, x);
  };
  auto best
    = std::min_element(known.begin(), known.end(),
                       [&](auto& x, auto& y) { return errors(x) < errors(y); });
  size_t allowed = word.size() < 6 ? 1 : 2;
  if (best == known.end() || errors(*best) > allowed)
    return {};
  return fmt::format("Did you mean {}?", *best);
}

} // namespace kvctl
