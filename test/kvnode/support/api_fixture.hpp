#pragma once

// etcd's API in front of a store.

#include "kvnode/api/etcd/api.hpp"
#include "kvnode/support/fake_channel.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <string>
#include <vector>

namespace kvnode::testing {

namespace pb = etcd::pb;

struct switch_only final : change_source {
  bounds present() const override {
    return {.newest = version_t{1},
            .has_history = is_switched,
            .takes_senders = takes_senders};
  }

  progress read(version_t first,
                const std::function<void(const stored_key_change&)>&,
                const std::function<bool()>&) const override {
    return {.next = first};
  }

  void wake_after(const void*, version_t, std::function<void()>) override {
    // nop
  }

  bool is_switched = true;
  bool takes_senders = false;
};

/// A request to the gateway, and the status and the body of its answer. In that,
/// `@N` stands for a header with revision N, and `!CODE TEXT` for an error.
struct api_exchange {
  std::string_view path;
  std::string_view body;
  std::string_view answer;
};

struct api_fixture {
  api_fixture() {
    facts->member = raft::server_id{2};
    facts->cluster = 9;
    facts->term = 3;
    facts->has_leader = true;
    facts->has_caught_up = true;
    facts->changes = history;
    options.gateway = etcd::gateway_routes(facts);
    options.fallback = {"/", routing::any_method, routing::for_all, [](auto&) {
                          return plan{text_answer("not for the gateway")};
                        }};
    renew_channel();
  }

  void renew_channel() {
    running.reset();
    channel = std::make_unique<fake_channel>(store);
    channel->failure = failure;
    channel->own_copy = own_copy;
    channel->report.value = status;
  }

  /// Each token is its own name.
  void require_tokens(token_list all) {
    for (auto& x : all)
      x.hash = hash_of(x.name);
    options.tokens = facts->tokens = std::make_shared<token_file>(all);
  }

  std::string send(http_request request) {
    renew_channel();
    if (!token.empty())
      request.authorization = token;
    auto todo = route(request, options);
    if (todo.answer) {
      channel->answer(*todo.answer);
    } else {
      running = todo.open(*channel);
      if (running)
        running->on_message(request.body);
      channel->settle();
    }
    return fmt::format("{} {}", channel->status, fmt::join(channel->sent, ""));
  }

  static http_request request_for(http_method method, std::string_view target,
                                  std::string_view body = {}) {
    http_request result;
    result.method = method;
    result.target = target;
    result.body = body;
    return result;
  }

  std::string post(std::string_view path, std::string_view body) {
    return send(
      request_for(http_method::post, fmt::format("/v3/{}", path), body));
  }

  std::string get(std::string_view target) {
    return send(request_for(http_method::get, target));
  }

  static std::string expanded(std::string_view text) {
    if (auto mark = text.find('!'); mark != text.npos) {
      auto gap = text.find(' ', mark);
      return fmt::format(
        R"({0}{{"error":"{1}","message":"{1}","code":{2}}})",
        text.substr(0, mark),
        std::string{"etcdserver: "}.append(text.substr(gap + 1)),
        text.substr(mark + 1, gap - mark - 1));
    }
    std::string result;
    for (size_t i = 0; i < text.size(); ++i)
      result += text[i] != '@'
                  ? std::string(1, text[i])
                  : fmt::format(R"("header":{{"cluster_id":"9","member_id":)"
                                R"("2","revision":"{}","raft_term":"3"}})",
                                text[++i]);
    return result;
  }

  void expect(const std::vector<api_exchange>& all) {
    for (const auto& x : all) {
      CAPTURE(x.path);
      CAPTURE(x.body);
      CHECK(post(x.path, x.body) == expanded(x.answer));
    }
  }

  void open(std::string_view path, bool needs_leader = false) {
    renew_channel();
    running = methods({path, token, needs_leader}, *channel);
  }

  void deliver(const google::protobuf::Message& x) {
    running->on_message(x.SerializeAsString());
  }

  direct_store store;
  std::shared_ptr<switch_only> history = std::make_shared<switch_only>();
  std::shared_ptr<server_facts> facts = std::make_shared<server_facts>();
  grpc_opener methods = etcd::grpc_methods(facts);
  route_options options;
  std::unique_ptr<fake_channel> channel;
  std::unique_ptr<call> running;
  // For the next request.
  std::string token;
  raft::errc failure = raft::errc::none;
  direct_store* own_copy = nullptr;
  raft::status status;
};

} // namespace kvnode::testing
