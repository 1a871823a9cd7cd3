#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/field_kinds.hpp"
#include "caf/raft/detail/ieee.hpp"
#include "caf/raft/detail/record_bounds.hpp"
#include "caf/raft/detail/type_lister.hpp"
#include "caf/raft/stored_as.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

// A small codec for the commands, queries and answers of applications that do
// not need a format of their own. A plain struct needs nothing: its members are
// stored in their order. Any other type lists its members once, for both
// writing and reading:
//
//     class account {
//       template <class Archive>
//       friend void fields(Archive& ar, account& x) {
//         ar(x.owner_, x.balance_);
//       }
//       ...
//     };
//
// If you cannot list the members, specialize `stored_as` (stored_as.hpp). The
// format:
//
//     integers, enums          8 bytes, little-endian
//     double, float            8 bytes: the IEEE 754 bits, but only one NaN
//     bool                     1 byte
//     strings, bytes           their length, then the bytes
//     containers, std::array   their length, then the elements; those of a map
//                              are pairs, those of an unordered container are
//                              sorted by the bytes of their keys
//     std::optional            1 byte, 0 or 1, then the value
//     std::variant             1 byte, the position of the type, then the value
//     structs, pairs, tuples   their members
//
// Old logs must stay readable: add new members only at the end, and give them
// defaults, which they keep if an older version wrote the value. This also
// holds for types within other types (record_bounds.hpp).

namespace caf::raft {

template <class T>
bytes to_fields(const T& x);

class field_writer {
public:
  template <class... Ts>
  void operator()(Ts&... xs) {
    (put(xs), ...);
  }

  bytes take();

  /// Returns the size without the bounds of the records. The first release
  /// wrote only this part.
  size_t size_without_bounds() const {
    return out_.size();
  }

  /// Changes the order of all hash tables in a value, for tests. The `fields` of
  /// an application need not take an archive of the tests.
  template <class T>
  static void reorder_tables(T& x) {
    field_writer out;
    out.reorders_ = true;
    out(x);
  }

private:
  template <class T>
  void put(T& x) {
    using detail::field_kind;
    static_assert(alignof(detail::field_rules<T>) > 0);
    constexpr auto kind = detail::kind_of<T>();
    if constexpr (kind == field_kind::boolean) {
      byte(x);
    } else if constexpr (kind == field_kind::number) {
      word(static_cast<uint64_t>(x));
    } else if constexpr (kind == field_kind::floating) {
      word(detail::to_ieee(x));
    } else if constexpr (kind == field_kind::raw) {
      word(x.size());
      append(std::as_bytes(std::span{x}));
    } else if constexpr (kind == field_kind::container) {
      word(x.size());
      if constexpr (detail::keyed<T> && requires { typename T::hasher; })
        put_sorted(x);
      else
        for (auto& element : x)
          put_element<T>(element);
    } else if constexpr (kind == field_kind::optional) {
      byte(x ? 1 : 0);
      if (x)
        put(*x);
    } else if constexpr (kind == field_kind::variant) {
      static_assert(std::variant_size_v<T> <= 256);
      byte(x.index());
      std::visit([this](auto& value) { this->put_alternative(value); }, x);
    } else if constexpr (kind == field_kind::converted) {
      typename stored_as<T>::type stored = stored_as<T>::write(x);
      put(stored);
    } else if constexpr (kind == field_kind::record) {
      put_record(x);
    }
  }

  /// Takes constant numbers, too, for example the keys of a map whose elements
  /// an application writes itself: the first release accepted them.
  template <class T>
  requires std::is_integral_v<T> || std::is_enum_v<T>
  void put(const T& x) {
    auto copy = x;
    put(copy);
  }

  void byte(size_t x);
  void word(uint64_t x);
  void append(bytes_view xs);

  /// @returns The number of the record, for `end_record`.
  size_t begin_record();
  void end_record(size_t number);

  /// Writes the elements of a hash table in the order of their encoded keys. Tables
  /// with the same elements may iterate over them in different orders.
  template <class T>
  void put_sorted(T& xs) {
    if constexpr (requires { xs.rehash(xs.bucket_count()); })
      if (reorders_) {
        auto is_sparse = xs.bucket_count() > 8 * (xs.size() + 1);
        xs.rehash(is_sparse ? 0 : 2 * xs.bucket_count() + 1);
      }
    std::vector<std::pair<bytes, typename T::iterator>> all;
    all.reserve(xs.size());
    for (auto i = xs.begin(); i != xs.end(); ++i)
      if constexpr (detail::keyed_map<T>)
        all.emplace_back(raft::to_fields(i->first), i);
      else
        all.emplace_back(raft::to_fields(*i), i);
    // As text, since g++ 12 with -O3 warns wrongly of comparing the vectors.
    std::ranges::sort(all, {}, [](auto& x) { return as_text(x.first); });
    for (auto& [key, place] : all)
      put_element<T>(*place);
  }

  /// Copies a key, since it is constant and `fields` takes its object as a mutable
  /// reference.
  template <class T, class Element>
  void put_element(Element& x) {
    if constexpr (detail::keyed_map<T>) {
      auto key = x.first;
      auto entry = std::tie(key, x.second);
      put(entry);
    } else if constexpr (detail::keyed<T>) {
      auto key = x;
      put(key);
    } else {
      put(x);
    }
  }

  template <class T>
  void put_alternative(T& x) {
    if constexpr (!std::is_same_v<T, std::monostate>)
      put(x);
  }

  template <class T>
  void put_record(T& x) {
    auto number = begin_record();
    detail::list_members(*this, x);
    end_record(number);
  }

  bytes out_;
  std::vector<record_bounds> records_;
  bool reorders_ = false;
};

class field_reader {
public:
  /// @param is_record Whether the value was written as one object with members.
  explicit field_reader(bytes_view from, bool is_record = false)
    : left_(from),
      bounds_(left_, is_record) {
    // nop
  }

  /// Reads nothing, and passes the members of an object to the lister.
  field_reader(detail::type_lister<field_reader>& lister, bytes_view object)
    : bounds_(left_),
      lister_(&lister),
      listed_(object) {
    // nop
  }

  template <class... Ts>
  void operator()(Ts&... xs) {
    if (lister_ == nullptr)
      (get(xs), ...);
    else
      lister_->add_members(listed_, xs...);
  }

  /// Returns whether no member was truncated.
  bool ok() const {
    return ok_;
  }

  /// Returns whether a number did not fit into its member.
  bool has_narrowed() const {
    return has_narrowed_;
  }

  /// Returns whether everything was read, also in each nested record.
  bool at_end() const {
    return nothing_left() && !skipped_;
  }

  /// Returns whether everything was read, except members of nested types that
  /// only later versions know.
  bool nothing_left() const {
    return ok_ && left_.empty();
  }

private:
  template <class T>
  void get(T& x) {
    using detail::field_kind;
    static_assert(alignof(detail::field_rules<T>) > 0);
    constexpr auto kind = detail::kind_of<T>();
    if constexpr (kind == field_kind::boolean) {
      if (auto* from = take(1))
        x = *from != std::byte{0};
    } else if constexpr (kind == field_kind::number) {
      get_number(x);
    } else if constexpr (kind == field_kind::floating) {
      if (uint64_t from = 0; word(from) && !detail::from_ieee(from, x))
        fail();
    } else if constexpr (kind == field_kind::raw) {
      get_bytes(x);
    } else if constexpr (kind == field_kind::container) {
      get_elements(x);
    } else if constexpr (kind == field_kind::optional) {
      get_optional(x);
    } else if constexpr (kind == field_kind::variant) {
      get_variant(x);
    } else if constexpr (kind == field_kind::converted) {
      // A missing value keeps its default.
      typename stored_as<T>::type stored = stored_as<T>::write(x);
      get(stored);
      if (ok_ && !stored_as<T>::read(stored, x))
        fail();
    } else if constexpr (kind == field_kind::record) {
      get_record(x);
    }
  }

  template <class T>
  void get_number(T& x) {
    uint64_t from = 0;
    if (!word(from))
      return;
    x = static_cast<T>(from);
    if constexpr (detail::has_portable_sign<T>())
      has_narrowed_ = has_narrowed_ || static_cast<uint64_t>(x) != from;
  }

  void fail() {
    ok_ = false;
    left_ = {};
  }

  /// @returns Null if nothing is left: the member keeps its default.
  const std::byte* take(size_t n) {
    if (left_.empty() && n > 0)
      return nullptr;
    if (left_.size() < n) {
      fail();
      return nullptr;
    }
    auto* result = left_.data();
    left_ = left_.subspan(n);
    return result;
  }

  /// The library runs only on little-endian processors (entry.cpp).
  bool word(uint64_t& x) {
    auto* from = take(8);
    if (from != nullptr)
      std::memcpy(&x, from, sizeof(x));
    return from != nullptr;
  }

  /// Reads the number of elements. Fails before memory is allocated if the
  /// remaining bytes cannot contain so many. An array may have become longer,
  /// but not shorter: its other elements keep their defaults.
  template <class T>
  bool length(const T& xs, uint64_t& n) {
    if (!word(n))
      return false;
    using element = typename detail::element_of<T>::type;
    auto most = is_bounded<element>() ? max_records() : left_.size();
    if (n > most || (detail::is_array<T> && n > xs.size()))
      fail();
    return ok_;
  }

  template <class T>
  void get_bytes(T& x) {
    uint64_t n = 0;
    if (!length(x, n))
      return;
    auto* data = reinterpret_cast<const typename T::value_type*>(take(n));
    if constexpr (detail::is_array<T>)
      std::copy_n(data, n, x.begin());
    else
      x.assign(data, data + n);
  }

  template <class T>
  void get_elements(T& xs) {
    uint64_t n = 0;
    if (!length(xs, n))
      return;
    if constexpr (!detail::is_array<T>)
      xs.clear();
    for (uint64_t i = 0; i < n && ok_; ++i) {
      if constexpr (detail::is_array<T>) {
        get_element(xs[i]);
      } else if constexpr (detail::keyed<T>) {
        typename detail::element_of<T>::type x{};
        get_element(x);
        xs.insert(xs.end(), std::move(x));
        if (xs.size() <= i)
          fail(); // The same key twice.
      } else {
        get_element(xs.emplace_back());
      }
    }
  }

  template <class T>
  void get_optional(T& x) {
    auto* from = take(1);
    if (from == nullptr)
      return;
    if (*from == std::byte{0})
      x.reset();
    else if (*from == std::byte{1})
      get_content(x.emplace());
    else
      fail();
  }

  template <class... Ts>
  void get_variant(std::variant<Ts...>& x) {
    auto* from = take(1);
    if (from == nullptr)
      return;
    auto get_at = [&]<size_t... Is>(std::index_sequence<Is...>) {
      auto place = std::to_integer<size_t>(*from);
      return ((place == Is && (get_alternative(x.template emplace<Is>()), true))
              || ...);
    };
    if (!get_at(std::index_sequence_for<Ts...>{}))
      fail();
  }

  template <class T>
  void get_alternative(T& x) {
    if constexpr (!std::is_same_v<T, std::monostate>)
      get_content(x);
  }

  /// Reads the value of an optional or a variant.
  template <class T>
  void get_content(T& x) {
    // Without bounds, a record without members takes no bytes.
    if (detail::is_record<T>() && !bounds_.present())
      get(x);
    else
      get_element(x);
  }

  /// Reads a value that must be there: only the last members of a type may be
  /// missing.
  template <class T>
  void get_element(T& x) {
    if (is_bounded<T>() ? max_records() == 0 : left_.empty())
      fail();
    else
      get(x);
  }

  template <class T>
  bool is_bounded() const {
    return detail::is_record<T>() && bounds_.present();
  }

  /// Returns an upper limit for the number of records that can follow here.
  size_t max_records() const {
    return std::min(records_left_, bounds_.max_left());
  }

  /// Reads exactly one record, to its end: the writer may know fewer members,
  /// or more.
  template <class T>
  void get_record(T& x) {
    if (!bounds_.present())
      return detail::list_members(*this, x);
    if (!ok_ || max_records() == 0)
      return;
    record_bounds found;
    if (!bounds_.next(found) || found.size > left_.size()
        || found.inner >= records_left_)
      return fail();
    auto after = left_.subspan(found.size);
    auto records_after = records_left_ - 1 - found.inner;
    left_ = left_.first(found.size);
    records_left_ = found.inner;
    detail::list_members(*this, x);
    if (!ok_)
      return;
    skipped_ = skipped_ || !left_.empty() || records_left_ > 0;
    for (; records_left_ > 0; --records_left_)
      if (!bounds_.next(found))
        return fail();
    left_ = after;
    records_left_ = records_after;
  }

  bytes_view left_;
  /// The bounds of the records that begin in `left_`.
  bounds_reader bounds_;
  /// The number of records left in the record that is being read. Unlimited
  /// outside of records.
  size_t records_left_ = SIZE_MAX;
  bool ok_ = true;
  bool has_narrowed_ = false;
  bool skipped_ = false;
  detail::type_lister<field_reader>* lister_ = nullptr;
  bytes_view listed_;
};

/// Encodes a value by its `fields`.
template <class T>
bytes to_fields(const T& x) {
  field_writer out;
  // `fields` serves both directions and takes a mutable reference.
  if constexpr (sizeof(T) > detail::max_bytes_on_stack) {
    out(*detail::on_heap<T>{new T(x)}.value);
  } else {
    auto copy = x;
    out(copy);
  }
  return out.take();
}

/// Decodes a value by its `fields`.
/// @returns Whether the bytes were complete.
template <class T>
bool from_fields(bytes_view from, T& x) {
  field_reader in{from, detail::is_record<T>()};
  in(x);
  return in.ok();
}

} // namespace caf::raft
