#include "store/support/front_clients.hpp"

#include <fmt/format.h>

#include <memory>
#include <string_view>

namespace kvnode::testing {

namespace {

using namespace std::chrono_literals;

pb::LeaseRequest request_for(lease_id id) {
  pb::LeaseRequest result;
  result.set_id(id);
  return result;
}

pb::PutRequest put_on(lease_id id, std::string_view token) {
  pb::PutRequest result;
  result.set_key(fmt::format("{}/key", token));
  result.set_lease(id);
  return result;
}

/// Knows the ids of the owner's leases, and must get nothing from that.
class other_tenant final : public front_client {
public:
  other_tenant(store_cluster& cluster, sim_fronts& fronts,
               const lease_id& lease)
    : front_client(cluster, fronts, other_token),
      lease_(lease) {
    // nop
  }

private:
  void begin() override {
    if (!cluster_.truth.has_lease(lease_))
      return;
    ++cluster_.seen["lease of another tenant tried"];
    auto never = [this](const auto&) {
      cluster_.complain("a tenant has changed the lease of another");
    };
    auto no_time = [this](const pb::LeaseResponse& x) {
      if (x.ttl() > 0)
        cluster_.complain("a tenant has got the time of another's lease");
    };
    switch (cluster_.draw(4)) {
      case 0:
        return call<pb::PutResponse>(put_method, put_on(lease_, other_token),
                                     1s, never);
      case 1:
        return call<pb::HeaderResponse>(revoke_method, request_for(lease_), 1s,
                                        never);
      case 2:
        return call<pb::LeaseResponse>(renew_method, request_for(lease_), 1s,
                                       no_time);
      default:
        return call<pb::LeaseResponse>(time_left_method, request_for(lease_),
                                       1s, no_time);
    }
  }

  const lease_id& lease_;
};

class owning_tenant final : public front_client {
public:
  owning_tenant(store_cluster& cluster, sim_fronts& fronts,
                lease_id first_lease)
    : front_client(cluster, fronts, owner_token),
      lease_(first_lease),
      other_(cluster, fronts, lease_) {
    // nop
  }

  void turn() override {
    other_.turn();
    front_client::turn();
  }

private:
  void begin() override {
    if (is_calm_)
      return;
    if (!cluster_.truth.has_lease(lease_))
      grant();
    else if (!has_key_)
      attach();
    else if (lease_ % 3 != 0)
      call<pb::HeaderResponse>(revoke_method, request_for(lease_), 1s,
                               [this](auto&) { rest(2s); });
  }

  void grant() {
    pb::LeaseGrantRequest request;
    request.set_id(++lease_);
    request.set_ttl(2);
    has_key_ = false;
    call<pb::LeaseResponse>(grant_method, request, 1s,
                            [this](auto&) { rest(500ms); });
  }

  void attach() {
    call<pb::PutResponse>(put_method, put_on(lease_, owner_token), 1s,
                          [this](auto&) {
                            has_key_ = true;
                            ++successes;
                            rest(500ms);
                          });
  }

  lease_id lease_;
  bool has_key_ = false;
  other_tenant other_;
};

} // namespace

std::unique_ptr<front_client>
make_tenants(store_cluster& cluster, sim_fronts& fronts, lease_id first_lease) {
  return std::make_unique<owning_tenant>(cluster, fronts, first_lease);
}

} // namespace kvnode::testing
