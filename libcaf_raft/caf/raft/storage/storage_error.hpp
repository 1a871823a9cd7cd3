#pragma once

#include "caf/raft/error.hpp"

#include <cerrno>
#include <exception>
#include <string>
#include <system_error>
#include <utility>

namespace caf::raft::storage {

/// Whether an error number means that there is no free space.
inline bool is_no_space(int code) {
  return code == ENOSPC || code == EDQUOT || code == EFBIG;
}

/// The exception of `storage/`. It does not leave the layer: the public
/// functions return errors as values, with the help of `guarded`.
class storage_error : public std::exception {
public:
  storage_error(failure why, int code = 0) : why_(std::move(why)), code_(code) {
    // nop
  }

  /// Translates an error number of the operating system: `no_space` if a disk,
  /// a quota or a file size limit is full, otherwise `storage_failed`.
  /// @param attempt What failed, as in "cannot write to /data/LOCK".
  static storage_error from_errno(int code, const std::string& attempt) {
    auto kind = is_no_space(code) ? errc::no_space : errc::storage_failed;
    auto reason = std::generic_category().message(code);
    return {{kind, attempt + ": " + reason}, code};
  }

  const failure& why() const {
    return why_;
  }

  /// The error number of the operating system or of LMDB; zero if there is
  /// none.
  int code() const {
    return code_;
  }

  /// The same error, of another kind.
  storage_error as(errc kind) const {
    return {{.code = kind, .text = why_.text, .cause = why_.cause}, code_};
  }

  /// The same error, if its cause has turned out to be a full disk. LMDB reports a write
  /// that was cut short as EIO.
  storage_error as_full_disk() const {
    if (code_ != EIO)
      return as(errc::no_space);
    return from_errno(ENOSPC, why_.text.substr(0, why_.text.rfind(": ")));
  }

  const char* what() const noexcept override {
    return why_.text.c_str();
  }

private:
  failure why_;
  int code_;
};

/// Reports damage: something on disk is missing, unexpected or wrong.
inline storage_error damage(std::string text) {
  return storage_error{{.code = errc::storage_failed,
                        .text = std::move(text),
                        .cause = failure_cause::damage}};
}

/// Reports intact data that this program must not use, such as a newer format.
inline storage_error unusable(std::string text) {
  return storage_error{{errc::storage_failed, std::move(text)}, ENOTSUP};
}

/// Throws if a function of `std::filesystem` has failed.
inline void check_code(const std::error_code& code,
                       const std::string& attempt) {
  if (code)
    throw storage_error::from_errno(code.value(), attempt);
}

/// The result of a call of `f`: its value, or `done` if it has none.
template <class F>
auto result_of_call(F& f) {
  if constexpr (std::is_void_v<decltype(f())>) {
    f();
    return result_of<done>{done{}};
  } else if constexpr (requires { f().error(); }) {
    return f();
  } else {
    return result_of<decltype(f())>{f()};
  }
}

/// Runs `f`, and turns exceptions into the error of a `result_of`.
/// @param prefix Begins the text of such an error.
template <class F>
auto guarded(F&& f, std::string_view prefix = {})
  -> decltype(result_of_call(f)) {
  try {
    return result_of_call(f);
  } catch (const storage_error& x) {
    auto result = x.why();
    result.text.insert(0, prefix);
    return result;
  } catch (const std::system_error& x) {
    auto kind = is_no_space(x.code().value()) ? errc::no_space
                                              : errc::storage_failed;
    return failure{kind, std::string{prefix} + x.what()};
  } catch (const std::exception& x) {
    return failure{errc::storage_failed, std::string{prefix} + x.what()};
  }
}

} // namespace caf::raft::storage
