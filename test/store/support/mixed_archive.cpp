#include "store/support/mixed_archive.hpp"

#include <boost/endian/conversion.hpp>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

namespace kvnode::testing {

namespace {

namespace fs = std::filesystem;

std::string content_of(const fs::path& path) {
  std::ostringstream result;
  result << std::ifstream{path, std::ios::binary}.rdbuf();
  return std::move(result).str();
}

struct block {
  size_t offset;
  size_t size;
  raft::index_t first;
};

/// Follows docs/internals/formats.md. The last block may be cut off.
std::vector<block> blocks_in(const std::string& segment) {
  constexpr size_t header_size = 48;
  std::vector<block> result;
  for (size_t at = 0; at + header_size <= segment.size();) {
    auto number = [&](size_t i) {
      return boost::endian::load_little_u64(
        reinterpret_cast<const unsigned char*>(&segment[at + 8 * i]));
    };
    result.push_back({at, header_size + number(3), raft::index_t{number(2)}});
    at += result.back().size;
  }
  return result;
}

} // namespace

mixed_archive::mixed_archive(const std::vector<fs::path>& copies, dice draw)
  : draw_(std::move(draw)) {
  for (auto count = 1 + draw_(4); count > 0; --count)
    fs::copy(copies.at(draw_(copies.size())), home_.path,
             fs::copy_options::recursive
               | fs::copy_options::overwrite_existing);
  for (auto& all : find_archives(home_.path)) {
    for (auto& x : all.files.segments)
      add_segment(x, all.id);
    for (auto& x : all.files.bases)
      add_base(x);
    for (auto& x : all.files.gaps)
      newest_before_damage_ = std::max(newest_before_damage_, x.index);
  }
}

bool mixed_archive::covers(raft::index_t until) const {
  auto after = std::ranges::upper_bound(bases_, until);
  if (after == bases_.begin())
    return false;
  auto reached = *std::prev(after);
  for (auto& x : readable_)
    if (x.first <= reached + 1)
      reached = std::max(reached, x.last);
  return reached >= until;
}

void mixed_archive::add_segment(const archive::file& x,
                                raft::cluster_id cluster) {
  auto last = archive::last_index({{}, {x}, {}}, cluster);
  auto before = content_of(x.path);
  auto after = maybe_damage(x, before);
  auto blocks = blocks_in(before);
  newest_before_damage_
    = std::max({newest_before_damage_, last,
                blocks.empty() ? raft::index_t{} : blocks.back().first});
  auto& prefix = readable_.emplace_back(entry_range{x.index, x.index - 1});
  for (size_t i = 0; i < blocks.size(); ++i) {
    auto [offset, size, first] = blocks[i];
    if (offset + size > after.size()
        || after.compare(offset, size, before, offset, size) != 0)
      continue;
    auto end = i + 1 < blocks.size() ? blocks[i + 1].first - 1 : last;
    newest_ = std::max(newest_, end);
    if (first == prefix.last + 1)
      prefix.last = end;
  }
}

void mixed_archive::add_base(const archive::file& x) {
  newest_before_damage_ = std::max(newest_before_damage_, x.index);
  if (auto before = content_of(x.path); maybe_damage(x, before) == before) {
    bases_.push_back(x.index);
    newest_ = std::max(newest_, x.index);
  }
}

std::string mixed_archive::maybe_damage(const archive::file& x,
                                        std::string content) {
  if (content.empty() || draw_(3) > 0)
    return content;
  auto at = draw_(content.size());
  auto size = 1 + draw_(content.size() - at);
  switch (draw_(4)) {
    case 0:
      fs::remove(x.path);
      return {};
    case 1:
      content.resize(at);
      break;
    case 2:
      content.replace(at, size, size, '\0');
      break;
    default:
      content[at] ^= 1;
  }
  std::ofstream{x.path, std::ios::binary} << content;
  return content;
}

} // namespace kvnode::testing
