#include "caf/raft/http/revocation_list.hpp"

#include <openssl/pem.h>

#include <algorithm>

namespace caf::raft::admin {

result_of<std::shared_ptr<revocation_list>>
revocation_list::open(const std::string& name) {
  std::shared_ptr<revocation_list> result{new revocation_list{name}};
  if (auto ok = result->read(); !ok)
    return ok.error();
  return result;
}

bool revocation_list::has(X509* certificate) const {
  std::lock_guard guard{mutex_};
  return std::ranges::any_of(lists_, [&](auto& x) {
    return X509_CRL_get0_by_cert(x.get(), nullptr, certificate) == 1;
  });
}

result_of<bool> revocation_list::refresh() {
  return file_.refresh([this] { return read(); });
}

result_of<done> revocation_list::read() {
  auto text = read_file(name_);
  if (!text)
    return text.error();
  decltype(lists_) next;
  openssl_ptr<BIO> pem{BIO_new_mem_buf(text->c_str(), -1)};
  while (auto* x = PEM_read_bio_X509_CRL(pem.get(), nullptr, nullptr, nullptr))
    next.emplace_back(x, X509_CRL_free);
  auto is_whole = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  if (openssl_ptr<BIO> der{BIO_new_file(name_.c_str(), "rb")};
      der && next.empty())
    if (auto* x = d2i_X509_CRL_bio(der.get(), nullptr))
      next.emplace_back(x, X509_CRL_free);
  ERR_clear_error();
  if (next.empty() || !is_whole)
    return failure{errc::invalid_argument,
                   name_ + " is not a revocation list in PEM or DER"};
  std::lock_guard guard{mutex_};
  lists_.swap(next);
  return done{};
}

} // namespace caf::raft::admin
