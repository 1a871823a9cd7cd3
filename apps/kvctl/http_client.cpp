#include "kvctl/http_client.hpp"

#include "kvnode/text.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <fmt/format.h>

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

namespace kvctl {

namespace {

namespace http = boost::beast::http;

using std::chrono::milliseconds;
using steady = std::chrono::steady_clock;

/// The largest value, in base64, is 86 MiB.
constexpr size_t max_answer_bytes = size_t{128} << 20;

std::string text_of(int error) {
  return std::generic_category().message(error);
}

reply no_answer(reply::kind_t kind, std::string problem,
                std::string advice = {}) {
  reply result;
  result.kind = kind;
  result.problem = std::move(problem);
  result.advice = std::move(advice);
  return result;
}

/// Waits until a socket is ready.
/// @returns The events that `poll` reports; zero after a timeout.
int wait_for(int fd, int events, steady::time_point until) {
  while (true) {
    auto left = std::chrono::ceil<milliseconds>(until - steady::now());
    if (left <= milliseconds{0})
      return 0;
    pollfd entry{fd, static_cast<short>(events), 0};
    auto n = ::poll(&entry, 1, static_cast<int>(left.count()));
    if (n > 0)
      return entry.revents;
    if (n < 0 && errno != EINTR)
      return 0;
  }
}

// -- connecting ---------------------------------------------------------------

struct free_addresses {
  void operator()(addrinfo* x) const {
    freeaddrinfo(x);
  }
};

struct addresses {
  /// The result of `getaddrinfo`.
  int error = 0;
  std::unique_ptr<addrinfo, free_addresses> first;
};

addresses look_up(const std::string& host, const std::string& port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* first = nullptr;
  addresses result;
  result.error = getaddrinfo(host.c_str(), port.c_str(), &hints, &first);
  if (result.error == 0)
    result.first.reset(first);
  return result;
}

/// Looks up a host on a thread of its own, since the system cannot cancel that.
/// @returns `nullopt` if it takes too long.
std::optional<addresses> look_up(const endpoint& x, steady::time_point until) {
  std::packaged_task<addresses()> task{
    [host = x.host, port = std::to_string(x.port)] {
      return look_up(host, port);
    }};
  auto result = task.get_future();
  std::thread{std::move(task)}.detach();
  if (result.wait_until(until) != std::future_status::ready)
    return std::nullopt;
  return result.get();
}

/// A socket, or the reason why there is none.
class connection {
public:
  explicit connection(std::string problem) : problem_(std::move(problem)) {
    // nop
  }

  explicit connection(const addrinfo& to)
    : fd_(::socket(to.ai_family, to.ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC,
                   to.ai_protocol)) {
    if (fd_ < 0)
      problem_ = text_of(errno);
  }

  connection(connection&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)),
      problem_(std::move(other.problem_)) {
    // nop
  }

  connection& operator=(connection&& other) noexcept {
    std::swap(fd_, other.fd_);
    std::swap(problem_, other.problem_);
    return *this;
  }

  ~connection() {
    if (fd_ >= 0)
      ::close(fd_);
  }

  void open(const addrinfo& to, steady::time_point until) {
    if (fd_ < 0 || ::connect(fd_, to.ai_addr, to.ai_addrlen) == 0)
      return;
    auto error = errno;
    if (error == EINPROGRESS && wait_for(fd_, POLLOUT, until) == 0) {
      error = ETIMEDOUT;
    } else if (error == EINPROGRESS) {
      socklen_t size = sizeof(error);
      ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (error != 0)
      problem_ = text_of(error);
  }

  int fd() const {
    return fd_;
  }

  /// Empty if it is connected.
  const std::string& problem() const {
    return problem_;
  }

private:
  int fd_ = -1;
  std::string problem_;
};

/// Connects to the first address of an endpoint that accepts.
connection connect_to(const endpoint& to, milliseconds limit) {
  auto until = steady::now() + limit;
  auto found = look_up(to, until);
  if (!found)
    return connection{"no answer from the name server"};
  if (found->error != 0)
    return connection{std::string{gai_strerror(found->error)}};
  int64_t left = 0;
  for (auto* x = found->first.get(); x != nullptr; x = x->ai_next)
    ++left;
  connection result{std::string{"the name has no address"}};
  for (auto* x = found->first.get(); x != nullptr; x = x->ai_next) {
    // Leave time for the other addresses.
    auto now = steady::now();
    result = connection{*x};
    result.open(*x, now + (until - now) / left--);
    if (result.problem().empty())
      break;
  }
  return result;
}

/// Completes the handshake, if the connection has TLS.
tls_problem begin_tls(int fd, channel& by, steady::time_point until) {
  while (auto events = by.shake_hands()) {
    if (events < 0)
      return by.problem();
    if (wait_for(fd, events, until) == 0)
      return {"no answer to TLS in time"};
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

  reply run() {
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
      if (auto result = parse())
        return std::move(*result);
    }
  }

private:
  using parser = http::response_parser<http::string_body>;

  void restart() {
    parser_.emplace();
    parser_->eager(true);
    parser_->body_limit(max_answer_bytes);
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
    return failed("the connection was closed without an answer. Is this a "
                  "member's HTTP port?");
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
  explicit reply_collector(size_t size)
    : replies_(size, no_answer(reply::kind_t::lost, "no answer in time")),
      missing_(size) {
    // nop
  }

  void add(size_t position, reply x) {
    std::lock_guard guard{mutex_};
    is_served_ = is_served_ || is_served(x);
    replies_[position] = std::move(x);
    --missing_;
    changed_.notify_one();
  }

  /// Waits for all replies, but at most for `grace` after the first endpoint
  /// has served the request.
  std::vector<reply> wait(std::optional<milliseconds> grace) {
    std::unique_lock guard{mutex_};
    changed_.wait(guard,
                  [&] { return missing_ == 0 || (grace && is_served_); });
    if (grace)
      changed_.wait_for(guard, *grace, [&] { return missing_ == 0; });
    return replies_;
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<reply> replies_;
  size_t missing_;
  bool is_served_ = false;
};

} // namespace

reply send_request(const endpoint& to, const request& req,
                   const time_limits& limits, const credentials& me) {
  auto begin = steady::now();
  auto until = begin + limits.total;
  auto socket = connect_to(to, limits.connect);
  if (!socket.problem().empty())
    return no_answer(reply::kind_t::not_sent, socket.problem());
  auto by = to.has_tls ? std::make_unique<channel>(socket.fd(), me.tls, to.host)
                       : std::make_unique<channel>(socket.fd());
  if (auto problem = begin_tls(socket.fd(), *by, begin + limits.connect);
      !problem.text.empty())
    return no_answer(reply::kind_t::not_sent, problem.text, problem.advice);
  return exchange{socket.fd(), *by, wire_text(to, req, me.token), limits, until}
    .run();
}

std::vector<reply> send_to_all(const std::vector<endpoint>& to,
                               const request& req, const time_limits& limits,
                               const credentials& me) {
  auto replies = std::make_shared<reply_collector>(to.size());
  for (size_t i = 0; i < to.size(); ++i) {
    auto ask = [replies, i, member = to[i], req, limits, me] {
      try {
        replies->add(i, send_request(member, req, limits, me));
      } catch (const std::exception& ex) {
        replies->add(i, no_answer(reply::kind_t::lost, ex.what()));
      }
    };
    std::thread{std::move(ask)}.detach();
  }
  return replies->wait(limits.grace);
}

} // namespace kvctl
