#include "backup_file/backup_file.hpp"

#include <openssl/evp.h>
#include <zstd.h>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <new>
#include <optional>
#include <utility>

namespace backup_file {

namespace {

// The head and the tail are frames that zstd skips, so `zstd -d` gives the content.
constexpr std::string_view skippable_frame = "\x5b\x2a\x4d\x18";
constexpr size_t frame_head_size = 8;

constexpr std::string_view signature = "KVBACKUP";
constexpr uint64_t format = 1;
constexpr size_t number_size = 8;
/// The format and the members of `summary`.
constexpr size_t head_numbers = 7;
constexpr size_t head_size = frame_head_size + signature.size()
                             + head_numbers * number_size;

/// etcdctl expects the hash after a multiple of this size.
constexpr size_t block_size = 512;
constexpr size_t hash_size = 32;

constexpr int compression_level = 1;
/// A reader needs 2 to the power of this many bytes.
constexpr int max_window_log = 23;

constexpr size_t buffer_size = 128 << 10;

void add_number(std::string& to, uint64_t x, size_t size = number_size) {
  for (size_t i = 0; i < size; ++i, x >>= 8)
    to += static_cast<char>(x & 0xff);
}

uint64_t take_number(std::string_view& from) {
  uint64_t result = 0;
  for (auto i = number_size; i > 0; --i)
    result = result << 8 | static_cast<unsigned char>(from[i - 1]);
  from.remove_prefix(number_size);
  return result;
}

/// @param size Of the whole frame.
std::string begin_frame(size_t size) {
  std::string result{skippable_frame};
  add_number(result, size - frame_head_size, 4);
  return result;
}

std::string head_of(const summary& x) {
  auto result = begin_frame(head_size).append(signature);
  for (auto number : {format, x.cluster, x.member, x.index, x.revision,
                      static_cast<uint64_t>(x.time), x.keys})
    add_number(result, number);
  return result;
}

/// Returns the bytes between the content and the hash.
/// @param before The size of the head and the content.
std::string padding_after(uint64_t before) {
  auto zeros = (block_size - (before + frame_head_size) % block_size)
               % block_size;
  return begin_frame(frame_head_size + zeros + hash_size).append(zeros, '\0');
}

/// @param head The first bytes of a file; all of them if it has no whole head.
summary parse_head(std::string_view head) {
  if (head.size() < frame_head_size + signature.size()
      || !head.starts_with(skippable_frame)
      || !head.substr(frame_head_size).starts_with(signature))
    throw unreadable{head.empty() ? "the file is empty"
                                  : "the file is not a backup of kvnode"};
  if (head.size() < head_size)
    throw unreadable{"the backup is cut short"};
  head.remove_prefix(frame_head_size + signature.size());
  if (auto found = take_number(head); found != format)
    throw unreadable{"the backup is damaged, or needs a newer kvnode: it has "
                     "format "
                     + std::to_string(found) + ", and this one reads format 1"};
  return {.cluster = take_number(head),
          .member = take_number(head),
          .index = take_number(head),
          .revision = take_number(head),
          .time = static_cast<int64_t>(take_number(head)),
          .keys = take_number(head)};
}

/// Gives the bytes of a file to a function until that returns false.
void read_pieces(const std::string& path,
                 const std::function<bool(std::string_view)>& take) {
  std::unique_ptr<FILE, int (*)(FILE*)> file{
    path == "-" ? fdopen(fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0), "rb")
                : std::fopen(path.c_str(), "rbe"),
    &std::fclose};
  std::string buffer(buffer_size, '\0');
  while (file) {
    auto size = std::fread(buffer.data(), 1, buffer.size(), file.get());
    if (std::ferror(file.get()) != 0)
      break;
    if (!take({buffer.data(), size}) || size < buffer.size())
      return;
  }
  throw unreadable{std::string{"cannot read the file: "}
                   + std::strerror(errno)};
}

} // namespace

/// The SHA-256 of the bytes so far, and their number.
class file_hash {
public:
  file_hash() {
    if (!state_ || EVP_DigestInit_ex(state_.get(), EVP_sha256(), nullptr) != 1)
      throw std::runtime_error{"OpenSSL cannot compute SHA-256"};
  }

  void add(std::string_view bytes) {
    EVP_DigestUpdate(state_.get(), bytes.data(), bytes.size());
    size_ += bytes.size();
  }

  /// Returns the end of a file with these bytes.
  std::string finish() {
    auto result = padding_after(size_);
    add(result);
    unsigned char hash[hash_size];
    EVP_DigestFinal_ex(state_.get(), hash, nullptr);
    return result.append(reinterpret_cast<const char*>(hash), hash_size);
  }

private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state_{EVP_MD_CTX_new(),
                                                            &EVP_MD_CTX_free};
  uint64_t size_ = 0;
};

std::string time_text(int64_t time) {
  time_t seconds = time / 1'000'000;
  tm parts{};
  gmtime_r(&seconds, &parts);
  char text[64];
  return {text, std::strftime(text, sizeof(text), "%FT%TZ", &parts)};
}

// -- writer -------------------------------------------------------------------

struct writer::impl {
  void give(std::string_view bytes) {
    hash.add(bytes);
    to(bytes);
  }

  void compress(std::string_view content, ZSTD_EndDirective step) {
    ZSTD_inBuffer in{content.data(), content.size(), 0};
    for (auto is_done = false; !is_done;) {
      ZSTD_outBuffer out{buffer.data(), buffer.size(), 0};
      auto left = ZSTD_compressStream2(zstd.get(), &out, &in, step);
      if (ZSTD_isError(left) != 0)
        throw std::runtime_error{ZSTD_getErrorName(left)};
      if (out.pos > 0)
        give({buffer.data(), out.pos});
      is_done = step == ZSTD_e_end ? left == 0 : in.pos == in.size;
    }
  }

  sink to;
  file_hash hash;
  std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> zstd{ZSTD_createCCtx(),
                                                          &ZSTD_freeCCtx};
  std::string buffer = std::string(buffer_size, '\0');
};

writer::writer(const summary& about, sink to)
  : impl_(std::make_unique<impl>()) {
  auto* zstd = impl_->zstd.get();
  if (zstd == nullptr)
    throw std::bad_alloc{};
  ZSTD_CCtx_setParameter(zstd, ZSTD_c_compressionLevel, compression_level);
  // Unlike the hash, this covers the bytes before they were compressed.
  ZSTD_CCtx_setParameter(zstd, ZSTD_c_checksumFlag, 1);
  impl_->to = std::move(to);
  impl_->give(head_of(about));
}

writer::~writer() = default;

void writer::write(std::string_view content) {
  impl_->compress(content, ZSTD_e_continue);
}

void writer::finish() {
  impl_->compress({}, ZSTD_e_end);
  impl_->to(impl_->hash.finish());
}

// -- reader -------------------------------------------------------------------

struct reader::impl {
  void take_head(std::string_view& file) {
    auto piece = file.substr(0, head_size - head.size());
    file.remove_prefix(piece.size());
    head += piece;
    if (head.size() < head_size)
      return;
    about = parse_head(head);
    hash.add(head);
  }

  void take_content(std::string_view& file) {
    ZSTD_inBuffer in{file.data(), file.size(), 0};
    size_t left = 0;
    ZSTD_outBuffer out{};
    do {
      out = {buffer.data(), buffer.size(), 0};
      left = ZSTD_decompressStream(zstd.get(), &out, &in);
      if (ZSTD_isError(left) != 0)
        throw unreadable{std::string{"the backup is damaged: "}
                         + ZSTD_getErrorName(left)};
      if (out.pos > 0 && content)
        content({buffer.data(), out.pos});
    } while (left != 0 && (in.pos < in.size || out.pos == out.size));
    hash.add(file.substr(0, in.pos));
    file.remove_prefix(in.pos);
    if (left == 0)
      missing_tail = hash.finish();
  }

  void take_tail(std::string_view file) {
    if (!missing_tail->starts_with(file.substr(0, missing_tail->size())))
      throw unreadable{"the backup is damaged: its checksum is wrong"};
    if (file.size() > missing_tail->size())
      throw unreadable{"the file continues after the end of the backup"};
    missing_tail->erase(0, file.size());
  }

  sink content;
  std::string head;
  std::optional<summary> about;
  file_hash hash;
  std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> zstd{ZSTD_createDCtx(),
                                                          &ZSTD_freeDCtx};
  std::string buffer = std::string(buffer_size, '\0');
  /// Set at the end of the content: the bytes that must follow.
  std::optional<std::string> missing_tail;
};

reader::reader(sink content) : impl_(std::make_unique<impl>()) {
  if (!impl_->zstd)
    throw std::bad_alloc{};
  ZSTD_DCtx_setParameter(impl_->zstd.get(), ZSTD_d_windowLogMax,
                         max_window_log);
  impl_->content = std::move(content);
}

reader::~reader() = default;

void reader::write(std::string_view file) {
  if (!impl_->about)
    impl_->take_head(file);
  if (!file.empty() && !impl_->missing_tail)
    impl_->take_content(file);
  if (impl_->missing_tail)
    impl_->take_tail(file);
}

summary reader::finish() {
  auto result = parse_head(impl_->head);
  if (!impl_->missing_tail || !impl_->missing_tail->empty())
    throw unreadable{"the backup is cut short"};
  return result;
}

// -- files --------------------------------------------------------------------

summary read(const std::string& path, const sink& content) {
  reader from{content};
  read_pieces(path, [&](std::string_view piece) {
    from.write(piece);
    return true;
  });
  return from.finish();
}

summary read_summary(const std::string& path) {
  summary result;
  read_pieces(path, [&](std::string_view piece) {
    result = parse_head(piece);
    return false;
  });
  return result;
}

} // namespace backup_file
