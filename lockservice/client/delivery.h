// How the outcome of a call gets from the session's thread to the caller, whether the caller blocks
// (SessionThread::Await) or has passed a completion token (async_io.h).
#pragma once

#include <functional>
#include <utility>

namespace lockservice::detail {

// Returns the outcome. It runs at most once, on the caller's thread or executor, so it may change
// the caller's Lock. If it is destroyed without having run, it gives back what was granted.
template <class Outcome>
using Delivery = std::function<Outcome()>;

// Is called once: on the session's thread, or else on the one that calls, opens or closes.
template <class Outcome>
using OnEnd = std::function<void(Delivery<Outcome>)>;

// For a call that ends with a `From`, whose caller wants `convert(from)`.
template <class From, class Outcome, class Convert>
OnEnd<From> Converting(OnEnd<Outcome> on_end, Convert convert) {
  return [on_end = std::move(on_end), convert = std::move(convert)](Delivery<From> from) {
    on_end([convert, from = std::move(from)]() -> Outcome { return convert(from()); });
  };
}

}  // namespace lockservice::detail
