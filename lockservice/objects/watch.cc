#include "lockservice/objects/watch.h"

#include <array>

namespace lockservice {

const char* Name(Change change) {
  constexpr std::array kNames{"granted", "released", "expired", "taken-over", "removed",
                              "broken",  "left",     "cleared", "put",        "deleted"};
  return IsKnown(change) ? kNames.at(static_cast<std::size_t>(change)) : "unknown";
}

}  // namespace lockservice
