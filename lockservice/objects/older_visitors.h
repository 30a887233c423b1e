// Programs that were written for exclusive locks visit Operation, Query and QueryReply with one
// case for each alternative that there was. They go on compiling, since each newer alternative
// derives from an older one, or converts to an empty Touch, GetTotals or Totals. Newer answers come
// only to newer requests, so such a program never takes one for Totals.
//
// In the product that would let a forgotten case pass for another one. So each of its visitors has
//
//   template <class Other>
//   Result operator()(const Other&) const = delete;
//
// which fits better than a base class or a conversion. No other case is an unconstrained template:
// alternatives that are treated alike are listed in a OneOf.
#pragma once

#include <concepts>

namespace lockservice {

struct Touch;
struct GetTotals;
struct Totals;

namespace detail {

// Exactly one of these types, and none that derives from one or converts to one.
template <class T, class... Listed>
concept OneOf = (std::same_as<T, Listed> || ...);

}  // namespace detail

}  // namespace lockservice
