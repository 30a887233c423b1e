// Comparisons and listings of keys (key.h), as they are or as they were.
#pragma once

#include <cstddef>
#include <vector>

#include "lockservice/objects/edit.h"
#include "lockservice/objects/keys/key_store.h"

namespace lockservice::detail {

// For these two, `keys` are those of the span, in the order of their names.
bool IsMet(const CompareKeys& compare, const std::vector<const KeyRecord*>& keys);
KeyPage PageOf(const ListKeys& list, std::vector<const KeyRecord*> keys, std::size_t weight_max);

// The history must reach back to ReadKeys::at.
KeyPage Read(const KeyStore& store, const ReadKeys& read);

}  // namespace lockservice::detail
