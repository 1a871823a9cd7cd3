#include "kvnode/service/passwords.hpp"

#include <caf/raft/http/tokens.hpp>

#include <openssl/crypto.h>

#include <crypt.h>

#include <algorithm>
#include <thread>

namespace kvnode {

namespace {

/// @param setting A hash, or a salt for a new one.
std::string run_bcrypt(const std::string& password, const char* setting) {
  auto memory = std::make_unique<crypt_data>();
  const auto* result = crypt_rn(password.c_str(), setting, memory.get(),
                                sizeof(crypt_data));
  return result != nullptr ? result : "";
}

} // namespace

size_t places_for_hashes() {
  return std::max(1U, std::thread::hardware_concurrency() / 2);
}

bool is_valid_password(std::string_view x) {
  return x.size() <= max_password && x.find('\0') == x.npos;
}

std::string hash_password(const std::string& password, unsigned cost) {
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> salt{};
  crypt_gensalt_rn("$2a$", cost, nullptr, 0, salt.data(), salt.size());
  return run_bcrypt(password, salt.data());
}

bool password_fits(const std::string& password, const std::string& hash,
                   unsigned cost) {
  if (!hash.starts_with("$2") || password.find('\0') != password.npos) {
    hash_password(password, cost);
    return false;
  }
  auto own = run_bcrypt(password, hash.c_str());
  return own.size() == hash.size()
         && CRYPTO_memcmp(own.data(), hash.data(), hash.size()) == 0;
}

std::string fingerprint_of(const std::string& password,
                           const std::string& hash) {
  static const auto secret = draw_token();
  return hash_of_session(secret + hash + '\n' + password);
}

std::string hash_of_session(std::string_view secret) {
  auto hash = hash_of(secret);
  return {hash.begin(), hash.end()};
}

/// Has no dot: after a move to etcd, that would wait for the entry instead of refusing.
std::string session_token(std::string_view secret, raft::index_t entry) {
  return std::string{secret} + '-' + std::to_string(entry.value);
}

std::optional<session_name> parse_session_token(std::string_view token) {
  auto dash = token.rfind('-');
  auto entry = dash != token.npos ? parse_number(token.substr(dash + 1))
                                  : std::nullopt;
  if (!entry || !begins_with_token(token))
    return std::nullopt;
  return session_name{hash_of_session(token.substr(0, dash)),
                      raft::index_t{*entry}};
}

} // namespace kvnode
