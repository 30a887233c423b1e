// Lets a visitor list the alternatives that it treats alike. An unconstrained template would also
// take an alternative that is added later, where a forgotten case should be a compile error.
#pragma once

#include <concepts>

namespace lockservice::detail {

template <class T, class... Listed>
concept OneOf = (std::same_as<T, Listed> || ...);

}  // namespace lockservice::detail
