#pragma once

// Must come before the other headers of CAF 1.x. Only version.hpp includes this
// file.

// typed_broker.hpp of CAF 1.0 and 1.1 needs this header and does not include
// it.
#include <caf/log/io.hpp>

#include <caf/config.hpp>

#if CAF_MAJOR_VERSION == 1 && CAF_MINOR_VERSION == 0

#  include <caf/detail/type_list.hpp>

namespace caf::detail {

/// CAF 1.0 removes a signature from an interface in a way that doubles the work
/// with every signature after it: compiling a behavior with twenty handlers
/// would need tens of gigabytes. If the handlers are in the order of the
/// interface, as ours are, the signature to remove is always the first.
template <class Value, class... Ts, class... Out>
struct tl_remove_impl<type_list<Value, Ts...>, Value, type_list<Out...>> {
  using type = type_list<Out..., Ts...>;
};

} // namespace caf::detail

#endif
