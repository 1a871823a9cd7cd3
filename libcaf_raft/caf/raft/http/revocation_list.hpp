#pragma once

#include "caf/raft/support/openssl_ptr.hpp"
#include "caf/raft/support/watched_files.hpp"

#include <mutex>

namespace caf::raft::admin {

/// The revoked certificates of clients, from a file with lists in PEM, or one in DER. The file
/// is trusted as it is: neither its signature nor its age is checked.
class revocation_list {
public:
  static result_of<std::shared_ptr<revocation_list>>
  open(const std::string& name);

  /// For any thread.
  bool has(X509* certificate) const;

  /// As `watched_files::refresh`. After a failure, the former lists stay.
  result_of<bool> refresh();

private:
  explicit revocation_list(const std::string& name)
    : name_(name),
      file_({name}) {
    // nop
  }

  result_of<done> read();

  std::string name_;
  watched_files file_;
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<X509_CRL>> lists_;
};

} // namespace caf::raft::admin
