#include "caf/raft/support/shown_certificates.hpp"

#include "caf/raft/support/automatic_certificate.hpp"

#include <doctest/doctest.h>

#include <chrono>

using namespace caf::raft;

TEST_CASE("of several certificates, the one that ends first is reported") {
  using std::chrono::days;
  wall_time now{std::chrono::floor<days>(std::chrono::system_clock::now())};
  auto valid_for = [now](days time) {
    auto texts = automatic_certificate(tls_purpose::clients, {"localhost"},
                                       {now - days(1), now + time});
    return tls_context::make(texts.value(), tls_purpose::clients).value();
  };
  shown_certificates all;
  all.add(nullptr);
  CHECK(!all.most_urgent(now));
  auto lasting = valid_for(days(300));
  auto brief = valid_for(days(3));
  all.add(lasting);
  all.add(brief);
  CHECK((all.most_urgent(now).value().left == days(3)));
  brief = nullptr;
  CHECK((all.most_urgent(now).value().left == days(300)));
}
