#include "kvctl/http/http_client.hpp"

#include "kvctl/http/connection.hpp"

#include "kvnode/text.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

namespace kvctl {

namespace {

namespace http = boost::beast::http;

using std::chrono::milliseconds;
using steady = std::chrono::steady_clock;

/// The largest value, in base64, is 86 MiB.
constexpr size_t max_answer_bytes = size_t{128} << 20;

/// How often a listener is called while its stream is silent.
constexpr milliseconds listener_interval{100};

reply no_answer(reply::kind_t kind, std::string problem,
                std::string advice = {}) {
  reply result;
  result.kind = kind;
  result.problem = std::move(problem);
  result.advice = std::move(advice);
  return result;
}

} // namespace

/// A connection that is ready for a request.
struct open_connection {
  connection socket;
  std::unique_ptr<channel> by;
};

namespace {

/// Completes the handshake, if the connection has TLS.
tls_problem begin_tls(int fd, channel& by, steady::time_point until,
                      const std::function<void()>& on_progress) {
  while (auto events = by.shake_hands()) {
    if (events < 0)
      return by.problem();
    if (wait_for(fd, events, until) == 0)
      return {"no answer to TLS in time"};
    on_progress();
  }
  return {};
}

// -- the request and its answer -----------------------------------------------

std::string_view view(boost::beast::string_view x) {
  return {x.data(), x.size()};
}

/// Returns the number in an entity tag, also if a proxy has changed it: 7 for
/// `"7"` and `W/"7-gzip"`.
std::optional<uint64_t> version_in(std::string_view etag) {
  etag.remove_prefix(std::min(etag.find('"'), etag.size()));
  etag.remove_prefix(etag.empty() ? 0 : 1);
  return kvnode::parse_number(
    etag.substr(0, etag.find_first_not_of("0123456789")));
}

/// Sends one request over a connection and receives the answer.
class exchange {
public:
  /// @param fd      The socket of `by`.
  exchange(int fd, channel& by, std::string text, const time_limits& limits,
           steady::time_point until)
    : fd_(fd),
      channel_(by),
      text_(std::move(text)),
      silence_(limits.silence),
      until_(until) {
    restart();
  }

  reply run(const request& req) {
    while (true) {
      // A member that refuses a request answers before it has all of it.
      auto wanted = can_send_ && !is_sent() ? POLLIN | POLLOUT : POLLIN;
      auto silent_until = steady::now() + silence_;
      auto events = wait_for(fd_, wanted, std::min(until_, silent_until));
      if (events == 0)
        return failed("no answer in time");
      if ((events & POLLOUT) != 0)
        send_some();
      if ((events & ~POLLOUT) != 0 && !receive_some())
        return at_end();
      auto result = parse();
      if (req.listen && parser_->is_header_done()
          && parser_->get().result_int() == 200)
        return stream(req, result ? std::move(result->body) : take_body(),
                      result.has_value());
      if (result)
        return std::move(*result);
    }
  }

  /// Whether another request can follow the one that has run.
  bool leaves_open() const {
    return is_sent() && received_.empty() && parser_->is_done()
           && parser_->keep_alive();
  }

private:
  using parser = http::response_parser<http::string_body>;

  void restart() {
    parser_.emplace();
    parser_->eager(true);
    parser_->body_limit(max_answer_bytes);
  }

  std::string take_body() {
    parser_->body_limit(max_answer_bytes);
    return std::exchange(parser_->get().body(), {});
  }

  /// Hands over the body until it ends, breaks or is not wanted any more.
  reply stream(const request& req, std::string part, bool is_last) {
    auto heard = steady::now();
    while (req.listen(part) && !is_last) {
      if (wait_for(fd_, POLLIN, steady::now() + listener_interval) != 0) {
        heard = steady::now();
        is_last = !receive_some();
      }
      auto result = parse();
      is_last = is_last || result || steady::now() - heard > req.max_silence;
      part = result ? std::move(result->body) : take_body();
    }
    return answer();
  }

  bool is_sent() const {
    return sent_ == text_.size();
  }

  reply failed(std::string problem) const {
    auto may_be_done = is_sent() && !channel_.is_refused();
    return no_answer(may_be_done ? reply::kind_t::lost
                                 : reply::kind_t::not_sent,
                     std::move(problem), channel_.problem().advice);
  }

  void send_some() {
    auto n = channel_.send(std::string_view{text_}.substr(sent_));
    if (n > 0)
      sent_ += static_cast<size_t>(n);
    else if (errno != EAGAIN && errno != EINTR)
      // The member may have answered before it closed.
      can_send_ = false;
  }

  /// @returns False at the end of the answer, or if the connection broke.
  bool receive_some() {
    char chunk[64 << 10];
    auto n = channel_.receive(chunk, sizeof(chunk));
    if (n > 0)
      received_.append(chunk, static_cast<size_t>(n));
    return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
  }

  /// @returns The answer, if it is complete.
  std::optional<reply> parse() {
    while (!received_.empty()) {
      boost::beast::error_code error;
      auto used = parser_->put(
        boost::asio::const_buffer{received_.data(), received_.size()}, error);
      received_.erase(0, used);
      if (error == http::error::need_more)
        return std::nullopt;
      if (error)
        return failed("the answer is not HTTP: " + error.message());
      if (parser_->is_done() && parser_->get().result_int() >= 200)
        return answer();
      if (parser_->is_done())
        restart(); // This was "100 Continue".
    }
    return std::nullopt;
  }

  /// Handles the end of the connection, which ends an answer without a length.
  reply at_end() {
    if (!channel_.problem().text.empty())
      return failed(channel_.problem().text);
    boost::beast::error_code error;
    if (parser_->got_some())
      parser_->put_eof(error);
    if (!error && parser_->is_done())
      return answer();
    return failed("the connection was closed without an answer (is this a "
                  "member's HTTP port?)");
  }

  reply answer() {
    auto& from = parser_->get();
    reply result;
    result.kind = reply::kind_t::answered;
    result.status = from.result_int();
    result.version = version_in(view(from[http::field::etag]));
    result.body = std::move(from.body());
    return result;
  }

  int fd_;
  channel& channel_;
  std::string text_;
  size_t sent_ = 0;
  bool can_send_ = true;
  milliseconds silence_;
  steady::time_point until_;
  std::string received_;
  std::optional<parser> parser_;
};

/// Collects the replies of several endpoints, each from its own thread.
class reply_collector {
public:
  reply_collector(size_t size, const time_limits& limits)
    : limits_(limits),
      replies_(size, no_answer(reply::kind_t::lost, "no answer in time")),
      missing_(size) {
    // nop
  }

  /// Waits until the head start of the favorite is over.
  /// @returns Whether to ask this endpoint.
  bool await_turn(size_t position) {
    if (!limits_.favorite || position == *limits_.favorite)
      return true;
    std::unique_lock guard{mutex_};
    changed_.wait_for(guard, limits_.head_start,
                      [&] { return !missing_.contains(*limits_.favorite); });
    return !has_favorite_served();
  }

  void note_progress(size_t position) {
    std::lock_guard guard{mutex_};
    missing_.note_progress(position, steady::now());
  }

  void add(size_t position, reply x) {
    std::lock_guard guard{mutex_};
    missing_.note_reply(position, x, steady::now());
    replies_[position] = std::move(x);
    changed_.notify_all();
  }

  /// Waits for the replies, as long as the limits say.
  std::vector<reply> wait() {
    std::unique_lock guard{mutex_};
    while (!missing_.empty() && !has_favorite_served()) {
      auto end = limits_.grace ? missing_.end_of(*limits_.grace) : std::nullopt;
      if (!end)
        changed_.wait(guard);
      else if (steady::now() < *end)
        changed_.wait_until(guard, *end);
      else
        break;
    }
    return replies_;
  }

private:
  bool has_favorite_served() const {
    return limits_.favorite && is_served(replies_[*limits_.favorite]);
  }

  time_limits limits_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<reply> replies_;
  missing_replies missing_;
};

} // namespace

/// The connections that probes have left open, one for each endpoint.
class http_client::pool {
public:
  void keep(const endpoint& to, open_connection x) {
    std::lock_guard guard{mutex_};
    all_.insert_or_assign(key_of(to), std::move(x));
  }

  /// @returns `nullopt` if there is none, or if the member has closed it.
  std::optional<open_connection> take(const endpoint& to) {
    std::lock_guard guard{mutex_};
    auto found = all_.extract(key_of(to));
    if (found.empty())
      return std::nullopt;
    pollfd entry{found.mapped().socket.fd(), POLLIN, 0};
    if (::poll(&entry, 1, 0) != 0)
      return std::nullopt;
    return std::move(found.mapped());
  }

private:
  static std::string key_of(const endpoint& x) {
    return (x.has_tls ? "https://" : "http://") + to_string(x);
  }

  std::mutex mutex_;
  std::map<std::string, open_connection> all_;
};

http_client::http_client(credentials me)
  : me_(std::move(me)),
    idle_(std::make_shared<pool>()) {
  // nop
}

reply http_client::send(const endpoint& to, const request& req,
                        const time_limits& limits) const {
  return send(to, req, limits, [] {});
}

reply http_client::send(const endpoint& to, const request& req,
                        const time_limits& limits,
                        const std::function<void()>& on_progress) const {
  auto begin = steady::now();
  auto open = idle_->take(to);
  if (!open) {
    auto socket = connect_to(to, limits.connect);
    if (!socket.problem().empty())
      return no_answer(reply::kind_t::not_sent, socket.problem());
    on_progress();
    auto by = to.has_tls
                ? std::make_unique<channel>(socket.fd(), me_.tls, to.host)
                : std::make_unique<channel>(socket.fd());
    if (auto problem = begin_tls(socket.fd(), *by, begin + limits.connect,
                                 on_progress);
        !problem.text.empty())
      return no_answer(reply::kind_t::not_sent, problem.text, problem.advice);
    open = open_connection{std::move(socket), std::move(by)};
  }
  exchange once{open->socket.fd(), *open->by, wire_text(to, req, me_.token),
                limits, begin + limits.total};
  auto result = once.run(req);
  if (req.is_probe && once.leaves_open())
    idle_->keep(to, std::move(*open));
  return result;
}

std::vector<reply> http_client::send_to_all(const std::vector<endpoint>& to,
                                            const request& req,
                                            const time_limits& limits) const {
  auto replies = std::make_shared<reply_collector>(to.size(), limits);
  for (size_t i = 0; i < to.size(); ++i) {
    auto ask = [self = *this, replies, i, member = to[i], req, limits] {
      try {
        if (replies->await_turn(i))
          replies->add(i, self.send(member, req, limits,
                                    [&] { replies->note_progress(i); }));
      } catch (const std::exception& ex) {
        replies->add(i, no_answer(reply::kind_t::lost, ex.what()));
      }
    };
    std::thread{std::move(ask)}.detach();
  }
  return replies->wait();
}

} // namespace kvctl
