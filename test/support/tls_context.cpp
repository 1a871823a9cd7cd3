#include "caf/raft/support/tls_context.hpp"

#include "caf/raft/data/renewal.hpp"
#include "caf/raft/support/pem.hpp"
#include "caf/raft/support/shown_certificates.hpp"
#include "caf/raft/support/tls_session.hpp"
#include "fixtures/tls_support.hpp"

#include <doctest/doctest.h>

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace net;

namespace {

/// Certificates in a temporary directory.
struct stored_certificates {
  stored_certificates() {
    std::filesystem::create_directories(directory);
  }

  ~stored_certificates() {
    std::filesystem::remove_all(directory);
  }

  /// Replaces a file in one step.
  static void write(const std::string& name, const std::string& text) {
    std::ofstream{name + ".new"} << text;
    std::filesystem::rename(name + ".new", name);
  }

  void write(const tls_texts& texts) {
    write(files.certificate, texts.certificate);
    write(files.key, texts.key);
    write(files.authority, texts.authority);
  }

  std::string directory = std::filesystem::temp_directory_path()
                          / ("caf_raft_tls_" + std::to_string(getpid()));
  tls_files files{directory + "/a.crt", directory + "/a.key",
                  directory + "/ca.crt"};
  test_authority authority;
};

std::string problem_of(const tls_texts& texts, tls_purpose purpose) {
  auto result = tls_context::make(texts, purpose);
  return result ? "" : result.error().text;
}

/// Makes a key on a curve, or one of RSA that is too short at any security level.
openssl_ptr<EVP_PKEY> key_of_kind(const std::string& kind) {
  return openssl_ptr<EVP_PKEY>{
    kind == "short RSA"
      ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", size_t{768})
      : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", kind.c_str())};
}

/// Returns a list that revokes a certificate.
openssl_ptr<X509_CRL> list_with(const tls_texts& texts) {
  auto all = certificates_in(texts.certificate, "certificate");
  auto* x = all->front().get();
  openssl_ptr<X509_CRL> result{X509_CRL_new()};
  auto* item = X509_REVOKED_new();
  X509_REVOKED_set_serialNumber(item, X509_get_serialNumber(x));
  X509_REVOKED_set_revocationDate(item, X509_getm_notBefore(x));
  X509_CRL_add0_revoked(result.get(), item);
  X509_CRL_set_issuer_name(result.get(), X509_get_issuer_name(x));
  X509_CRL_set1_lastUpdate(result.get(), X509_get0_notBefore(x));
  X509_CRL_sign(result.get(), key_of_kind("P-256").get(), EVP_sha256());
  return result;
}

bool shake_hands(const tls_context& of_client, const tls_context& of_server) {
  tls_session client{of_client.current().get(), tls_session::end_t::client};
  tls_session server{of_server.current().get(), tls_session::end_t::server};
  for (auto *from = &client, *to = &server;; std::swap(from, to)) {
    auto sent = from->take_output();
    if (sent.empty())
      return client.problem().empty() && server.problem().empty();
    to->feed(sent);
    to->next();
  }
}

/// Gives a certificate a new key, and an `extendedKeyUsage` unless that is empty.
/// @param signer Null: the new key.
tls_texts altered(const std::string& pem, const std::string& kind,
                  const std::string& usage, EVP_PKEY* signer) {
  auto all = certificates_in(pem, "certificate");
  REQUIRE(all);
  auto* x = all->front().get();
  auto key = key_of_kind(kind);
  REQUIRE(X509_set_pubkey(x, key.get()) == 1);
  if (!usage.empty()) {
    openssl_ptr<X509_EXTENSION> extension{
      X509V3_EXT_conf_nid(nullptr, nullptr, NID_ext_key_usage, usage.c_str())};
    REQUIRE(X509_add_ext(x, extension.get(), -1) == 1);
  }
  REQUIRE(X509_sign(x, signer != nullptr ? signer : key.get(), EVP_sha256())
          > 0);
  return {pem_of(x), pem_of(key.get())};
}

/// Returns the certificate of member 1, followed by that of its authority.
tls_texts chain_with(const std::string& own_key,
                     const std::string& authority_key,
                     const std::string& authority_usage) {
  auto root = altered(test_authority{}.certificate(1).authority, authority_key,
                      authority_usage, nullptr);
  auto usual = issue_certificate(root,
                                 {"test", {}, server_id{1}, years(2020, 2100)});
  REQUIRE(usual);
  auto signer = key_in(root.key);
  REQUIRE(signer);
  auto own = altered(usual->certificate, own_key, "", signer->get());
  return {own.certificate + root.certificate, own.key, root.certificate};
}

} // namespace

TEST_CASE("a certificate with which no handshake succeeds is refused") {
  struct row {
    std::string own_key;
    std::string authority_key;
    std::string authority_usage;
    bool is_for_members;
    bool is_for_clients;
  };
  for (auto& x : std::vector<row>{
         {"P-256", "P-256", "", true, true},
         {"P-521", "P-384", "serverAuth,clientAuth", true, true},
         {"secp256k1", "P-256", "", false, false},
         {"P-224", "P-256", "", false, false},
         {"short RSA", "P-256", "", false, false},
         {"P-256", "short RSA", "", false, false},
         {"P-256", "P-256", "clientAuth", false, false},
         {"P-256", "P-256", "serverAuth", false, true},
       }) {
    INFO(x.own_key, ", ", x.authority_key, ", ", x.authority_usage);
    auto texts = chain_with(x.own_key, x.authority_key, x.authority_usage);
    for (auto purpose : {tls_purpose::members, tls_purpose::clients}) {
      auto works = purpose == tls_purpose::members ? x.is_for_members
                                                   : x.is_for_clients;
      auto problem = problem_of(texts, purpose);
      CAPTURE(problem);
      CHECK(
        (works ? problem.empty() : problem.starts_with("no connection can")));
      auto running = tls_context::make(test_authority{}.certificate(1),
                                       purpose);
      REQUIRE(running);
      CHECK(static_cast<bool>((*running)->replace(texts)) == works);
    }
  }
}

TEST_CASE("a certificate that cannot be used is refused with the reason") {
  test_authority authority;
  auto good = authority.certificate(1);
  auto other = authority.certificate(2);
  auto stranger = test_authority{}.certificate(1);
  CHECK(problem_of(good, tls_purpose::members).empty());
  struct row {
    tls_texts texts;
    std::string problem;
  };
  for (auto& x : std::vector<row>{
         {{"", good.key, good.authority}, "the certificate is not in PEM"},
         {{"x", good.key, good.authority}, "the certificate is not in PEM"},
         {{good.certificate.substr(0, 100), good.key, good.authority},
          "the certificate is damaged"},
         {{good.certificate, "", good.authority}, "the key is not in PEM"},
         {{good.certificate, "-----BEGIN ENCRYPTED PRIVATE KEY-----\n", ""},
          "the key has a passphrase"},
         {{good.certificate, other.key, good.authority}, "do not match"},
         {{good.certificate, good.key, "x"}, "the authority is not in PEM"},
         {{good.certificate, good.key, stranger.authority},
          "other members would not trust"},
         {{good.certificate, good.key, ""}, "other members would not trust"},
       }) {
    CAPTURE(x.problem);
    auto problem = problem_of(x.texts, tls_purpose::members);
    CAPTURE(problem);
    CHECK(problem.find(x.problem) != problem.npos);
  }
  // The authority of clients need not be that of the server.
  CHECK(problem_of({good.certificate, good.key, stranger.authority},
                   tls_purpose::clients)
          .empty());
  CHECK(
    problem_of({good.certificate, good.key, ""}, tls_purpose::clients).empty());
}

TEST_CASE("a certificate is valid as long as its authority is") {
  test_authority authority;
  auto context
    = authority.context(authority.certificate(1, {}, years(2010, 2050)));
  CHECK(context->present().period == years(2020, 2050));
  // An expired one can be loaded: the member must start, and others decide.
  context = authority.context(authority.certificate(1, {}, years(2020, 2021)));
  CHECK(context->present().period == years(2020, 2021));
}

TEST_CASE("a renewed authority counts, even behind its expired predecessor") {
  auto root = make_authority(key_algorithm::p256, years(2020, 2100));
  auto own = issue_certificate(root,
                               {"test", {}, server_id{1}, years(2020, 2050)})
               .value();
  auto copy = certificates_in(root.certificate, "authority").value();
  auto* expired = copy.front().get();
  ASN1_TIME_set_string(X509_getm_notAfter(expired), "210101000000Z");
  REQUIRE(X509_sign(expired, key_in(root.key).value().get(), EVP_sha256()) > 0);
  own.authority = pem_of(expired) + root.certificate;
  auto context = tls_context::make(own, tls_purpose::members).value();
  CHECK(context->present().period == years(2020, 2050));
}

TEST_CASE("a renewal does not hide that the authority ends") {
  test_authority authority;
  auto now = year(2100) - std::chrono::days(20);
  auto renewed
    = authority.context(authority.certificate(1, {}, {now, year(2101)}));
  auto x = renewed->status(now);
  CHECK(x.ends_with_authority);
  CHECK(should_renew(x.lifetime, x.left));
  x = renewed->status(year(2099));
  CHECK(x.left > x.lifetime);
  auto ends_with_authority = [&](int until) {
    return authority.context(authority.certificate(1, {}, years(2020, until)))
      ->status(now)
      .ends_with_authority;
  };
  CHECK(ends_with_authority(2100));
  CHECK(!ends_with_authority(2099));
}

TEST_CASE("a short-lived certificate does not hide one that is due") {
  test_authority authority;
  using std::chrono::days;
  auto now = year(2050) - days(10);
  auto due = authority.context(authority.certificate(1, {}, years(2020, 2050)));
  auto fresh
    = authority.context(authority.certificate(1, {}, {now, now + days(9)}));
  shown_certificates all;
  all.add(fresh);
  all.add(due);
  CHECK(all.most_urgent(now)->expires == year(2050));
}

TEST_CASE("a refused file shows, whichever certificate expires first") {
  stored_certificates stored;
  stored.write(stored.authority.certificate(1));
  auto context = tls_context::open(stored.files, tls_purpose::members).value();
  auto urgent = stored.authority.context(
    stored.authority.certificate(1, {}, years(2020, 2040)));
  shown_certificates all;
  all.add(context);
  all.add(urgent);
  CHECK(!all.most_urgent(year(2030))->is_outdated);
  stored.write(stored.files.authority, "nonsense");
  CHECK(context->refresh());
  CHECK(!context->refresh());
  CHECK(all.most_urgent(year(2030))->is_outdated);
  CHECK(all.most_urgent(year(2030))->expires == year(2040));
}

TEST_CASE("an authority that cannot sign is refused") {
  auto by = make_authority(key_algorithm::p256, years(2020, 2100));
  openssl_ptr<EVP_PKEY> key{EVP_PKEY_Q_keygen(nullptr, nullptr, "X25519")};
  by.key = pem_of(key.get());
  CHECK(!issue_certificate(by, {.name = "a", .period = years(2020, 2100)}));
}

TEST_CASE("a certificate may be saved by any editor") {
  stored_certificates stored;
  auto texts = stored.authority.certificate(1);
  for (auto* x : {&texts.certificate, &texts.key, &texts.authority})
    std::replace(x->begin(), x->end(), '\n', '\r');
  stored.write(texts);
  CHECK(tls_context::open(stored.files, tls_purpose::members));
}

TEST_CASE("a certificate follows its files") {
  stored_certificates stored;
  CHECK(!tls_context::open(stored.files, tls_purpose::members));
  stored.write(stored.authority.certificate(1));
  auto opened = tls_context::open(stored.files, tls_purpose::members);
  REQUIRE(opened);
  auto& context = **opened;
  auto first = context.current();
  auto refreshed = [&] {
    auto result = context.refresh();
    REQUIRE(result);
    return *result;
  };
  CHECK(!refreshed());
  auto next = stored.authority.certificate(2);
  // Somebody replaces one file after the other.
  stored.write(stored.files.key, next.key);
  CHECK(!refreshed());
  CHECK(context.current() == first);
  stored.write(stored.files.certificate, next.certificate);
  CHECK(refreshed());
  CHECK(context.current() != first);
  CHECK(context.present().names.members == std::vector{server_id{2}});
  CHECK(!refreshed());
}

TEST_CASE("a key from a pipe is kept while other files change") {
  stored_certificates stored;
  auto texts = stored.authority.certificate(1);
  stored.write(texts);
  std::array<int, 2> ends{};
  REQUIRE(pipe(ends.data()) == 0);
  REQUIRE(write(ends[1], texts.key.data(), texts.key.size())
          == std::ssize(texts.key));
  close(ends[1]);
  auto& key = stored.files.key;
  auto other_name = "/dev/fd/" + std::to_string(ends[0]);
  std::filesystem::remove(key);
  std::filesystem::create_symlink(other_name, key);
  auto context = tls_context::open(stored.files, tls_purpose::members).value();
  CHECK(drained_pipe() == key);
  CHECK(read_bytes(other_name).value() == texts.key);
  CHECK(!context->refresh().value());
  stored.write(stored.files.authority, texts.authority + "\n");
  CHECK(context->refresh().value());
  close(ends[0]);
  // Nobody writes to this one.
  std::filesystem::remove(key);
  REQUIRE(mkfifo(key.c_str(), 0600) == 0);
  CHECK(!context->refresh().value());
  CHECK(!context->refresh());
}

TEST_CASE("a certificate follows its files after a chdir") {
  stored_certificates stored;
  stored.write(stored.authority.certificate(1));
  auto before = std::filesystem::current_path();
  std::filesystem::current_path(stored.directory);
  auto opened = tls_context::open({"a.crt", "a.key", "ca.crt"},
                                  tls_purpose::members);
  std::filesystem::current_path(before);
  REQUIRE(opened);
  stored.write(stored.authority.certificate(2));
  auto refreshed = (*opened)->refresh();
  REQUIRE(refreshed);
  CHECK(*refreshed);
}

TEST_CASE("files that do not fit are reported once, and only if they stay") {
  stored_certificates stored;
  stored.write(stored.authority.certificate(1));
  auto opened = tls_context::open(stored.files, tls_purpose::members);
  REQUIRE(opened);
  auto& context = **opened;
  auto first = context.current();
  stored.write(stored.files.key, "nonsense");
  CHECK(context.refresh());
  auto problem = context.refresh();
  REQUIRE(!problem);
  CHECK(problem.error().text.find(stored.files.certificate)
        != std::string::npos);
  CHECK(context.refresh());
  CHECK(context.current() == first);
  stored.write(stored.authority.certificate(1));
  auto repaired = context.refresh();
  REQUIRE(repaired);
  CHECK(*repaired);
}

TEST_CASE("the certificate of another member does not replace ours") {
  test_authority authority;
  auto context = authority.context(authority.certificate(1));
  context->check_next([](const tls_texts&, const certificate_names& names) {
    return identity_problem(names, server_id{1}, "db1:1");
  });
  auto first = context->current();
  auto refused = context->replace(authority.certificate(2));
  REQUIRE(!refused);
  CHECK(refused.error().text.find("for member 2") != std::string::npos);
  CHECK(context->current() == first);
  CHECK(context->replace(authority.certificate(1)));
  CHECK(context->current() != first);
}

TEST_CASE("the log warns once a day before a certificate expires") {
  test_authority authority;
  std::vector<std::string> lines;
  logger log{[&](log_level level, std::string_view line) {
               lines.push_back(std::string{to_string(level)} + ": "
                               + std::string{line});
             },
             {}};
  auto context
    = authority.context(authority.certificate(1, {}, years(2030, 2031)));
  auto end = year(2031);
  auto days = [](int count) { return std::chrono::hours(24) * count; };
  context->watch(log, end - days(31));
  CHECK(lines.empty());
  context->watch(log, end - days(29));
  context->watch(log, end - days(29) + std::chrono::hours(23));
  REQUIRE(lines.size() == 1);
  CHECK(lines[0]
        == "warning: the certificate expires in 29 days, at 2031-01-01 00:00 "
           "UTC: replace its file before");
  context->watch(log, end - days(28));
  CHECK(lines.size() == 2);
  // The end is not overlooked since there was a warning shortly before.
  context->watch(log, end - std::chrono::hours(1));
  context->watch(log, end);
  REQUIRE(lines.size() == 4);
  CHECK(lines[3].starts_with("error: the certificate has expired"));
  context->watch(log, end + std::chrono::hours(23));
  CHECK(lines.size() == 4);
}

TEST_CASE(
  "the log names the clock if a certificate is not valid at this time") {
  test_authority authority;
  std::vector<std::string> errors;
  logger log{[&](log_level level, std::string_view line) {
               if (level == log_level::error)
                 errors.emplace_back(line);
             },
             {}};
  auto context
    = authority.context(authority.certificate(1, {}, years(2030, 2031)));
  context->watch(log, year(2040));
  context->watch(log, year(2001));
  context->watch(log, year(2030));
  REQUIRE(errors.size() == 2);
  CHECK(errors[0].find("clock of this machine says 2040") != std::string::npos);
  CHECK(errors[1].find("not valid before 2030") != std::string::npos);
  CHECK(errors[1].find("clock of this machine says 2001") != std::string::npos);
}

TEST_CASE(
  "both ends name the clock if a certificate is not valid at this time") {
  test_authority authority;
  auto valid = authority.context(authority.certificate(1));
  for (auto period : {years(2020, 2021), years(2098, 2099)}) {
    auto other = authority.context(authority.certificate(2, {}, period));
    tls_session client{valid->current().get(), tls_session::end_t::client};
    tls_session server{other->current().get(), tls_session::end_t::server};
    for (auto* to : {&server, &client, &server}) {
      to->feed((to == &server ? client : server).take_output());
      to->next();
    }
    CHECK(client.problem().find("clock") != std::string::npos);
    CHECK(server.problem().find("clock") != std::string::npos);
  }
}

TEST_CASE("a valid certificate is not replaced by one of another time") {
  test_authority authority;
  auto expired = authority.certificate(1, {}, years(2020, 2021));
  auto early = authority.certificate(1, {}, years(2098, 2099));
  auto context = authority.context(expired);
  // Perhaps the clock is wrong, and nothing is lost.
  CHECK(context->replace(early));
  CHECK(context->replace(authority.certificate(1)));
  for (auto& texts : {expired, early}) {
    auto refused = context->replace(texts);
    REQUIRE(!refused);
    CHECK(refused.error().text.find("clock") != std::string::npos);
  }
}

TEST_CASE(
  "a revoked certificate is refused at both ends, once its list is read") {
  stored_certificates f;
  auto good = f.authority.certificate(2);
  auto bad = f.authority.certificate(3);
  f.write(f.authority.certificate(1));
  f.files.revoked = f.directory + "/a.crl";
  f.write(f.files.revoked, pem_of(list_with(f.authority.certificate(4)).get()));
  auto own = tls_context::open(f.files, tls_purpose::members).value();
  auto working_directions = [&](const tls_texts& x) {
    auto other = f.authority.context(x);
    return int{shake_hands(*own, *other)} + int{shake_hands(*other, *own)};
  };
  CHECK(working_directions(bad) == 2);
  SUBCASE("in PEM, after another list") {
    f.write(f.files.revoked,
            *read_file(f.files.revoked) + pem_of(list_with(bad).get()));
  }
  SUBCASE("in DER") {
    openssl_ptr<BIO> file{BIO_new_file(f.files.revoked.c_str(), "wb")};
    i2d_X509_CRL_bio(file.get(), list_with(bad).get());
  }
  CHECK(own->refresh().value());
  f.write(f.files.revoked, pem_of(list_with(good).get()).substr(0, 100));
  CHECK_FALSE(own->refresh().value());
  CHECK(working_directions(bad) == 0);
  CHECK(working_directions(good) == 2);
  CHECK_FALSE(tls_context::open(f.files, tls_purpose::members));
  INFO("a list in DER after one in PEM is not ignored");
  f.write(f.files.revoked, pem_of(list_with(bad).get()));
  {
    openssl_ptr<BIO> file{BIO_new_file(f.files.revoked.c_str(), "ab")};
    i2d_X509_CRL_bio(file.get(), list_with(good).get());
  }
  CHECK_FALSE(tls_context::open(f.files, tls_purpose::members));
}

TEST_CASE("no list of a file is skipped, however it was saved") {
  stored_certificates f;
  auto bad = f.authority.certificate(3);
  f.write(f.authority.certificate(1));
  f.files.revoked = f.directory + "/a.crl";
  auto ways_to_save = [](X509_CRL* list) {
    auto plain = pem_of(list);
    auto spread = [&](std::string result, size_t before, size_t after) {
      for (auto x : plain + "\n")
        result.append(before, '\0').append(1, x).append(after, '\0');
      return result;
    };
    unsigned char* der = nullptr;
    auto size = i2d_X509_CRL(list, &der);
    std::string binary{der, der + size};
    OPENSSL_free(der);
    auto short_label = plain;
    for (int i = 0; i < 2; ++i)
      short_label.erase(short_label.find("X509 "), 5);
    using namespace std::literals;
    return std::vector{
      plain, plain + "\n", "\xef\xbb\xbf" + plain, binary,
      spread("\xff\xfe", 0, 1), spread("\xfe\xff", 1, 0),
      // A comment in Chinese, with the byte of DER's object identifiers.
      spread("\xff\xfe\x06\x74\n\0"s, 0, 1),
      // Only the ways above have to be accepted.
      spread("\xff\xfe\0\0"s, 0, 3), " " + plain, "#" + plain, short_label};
  };
  auto other = ways_to_save(list_with(f.authority.certificate(4)).get());
  auto wanted = ways_to_save(list_with(bad).get());
  auto revoked = f.authority.context(bad);
  auto accepts = [&](const std::string& content) {
    f.write(f.files.revoked, content);
    auto own = tls_context::open(f.files, tls_purpose::members);
    CHECK_FALSE((own && shake_hands(**own, *revoked)));
    return static_cast<bool>(own);
  };
  for (size_t i = 0; i < wanted.size(); ++i) {
    CAPTURE(i);
    CHECK(accepts(wanted[i]) == (i < 7));
    for (auto& x : other) {
      accepts(x + wanted[i]);
      accepts(wanted[i] + x);
    }
  }
}

TEST_CASE("a member takes a list that revokes it, but no revoked certificate") {
  stored_certificates f;
  auto first = f.authority.certificate(1);
  auto next = f.authority.certificate(1);
  f.write(first);
  f.files.revoked = f.directory + "/a.crl";
  f.write(f.files.revoked, pem_of(list_with(next).get()));
  auto context = tls_context::open(f.files, tls_purpose::members).value();
  f.write(f.files.revoked,
          *read_file(f.files.revoked) + pem_of(list_with(first).get()));
  CHECK(context->refresh().value());
  CHECK(!tls_context::open(f.files, tls_purpose::members));
  f.write(next);
  CHECK(!context->refresh().value());
  CHECK(!context->refresh());
}

TEST_CASE("an authority can be replaced although the list is still its own") {
  stored_certificates f;
  f.write(f.authority.certificate(1));
  f.files.revoked = f.directory + "/a.crl";
  f.write(f.files.revoked, pem_of(list_with(f.authority.certificate(4)).get()));
  auto context = tls_context::open(f.files, tls_purpose::clients).value();
  // Any certificate with another name will do.
  f.write(f.files.authority, f.authority.certificate(2).certificate);
  CHECK(context->refresh().value());
}

TEST_CASE("a revocation list that can keep nobody out is refused") {
  stored_certificates f;
  f.write(f.authority.certificate(1));
  f.files.revoked = f.directory + "/a.crl";
  auto list = list_with(f.authority.certificate(4));
  f.write(f.files.revoked, pem_of(list.get()));
  REQUIRE(tls_context::open(f.files, tls_purpose::clients));
  SUBCASE("without an authority") {
    f.files.authority.clear();
  }
  SUBCASE("of another authority") {
    auto own = certificates_in(f.authority.certificate(1).certificate, "own");
    X509_CRL_set_issuer_name(list.get(),
                             X509_get_subject_name(own->front().get()));
    X509_CRL_sign(list.get(), key_of_kind("P-256").get(), EVP_sha256());
    f.write(f.files.revoked, pem_of(list.get()));
  }
  auto refused = tls_context::open(f.files, tls_purpose::clients);
  REQUIRE(!refused);
  CHECK(refused.error().text.find("revocation list") != std::string::npos);
}
