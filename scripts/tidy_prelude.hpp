// Read by clang-tidy before each file. The headers of Cap'n Proto 0.9 compare a C string
// with a StringPtr, which needs this operator with clang 16 and later (P2468).

#pragma once
#pragma clang system_header

namespace kj {

class StringPtr;

bool operator==(const char* x, const StringPtr& y);

} // namespace kj
