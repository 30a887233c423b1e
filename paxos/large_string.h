// Freeing a gigabyte at once holds the lock of the address space for some tenths of a second. That
// stops the other threads of the process, long enough for elections in every group of a host.
#pragma once

#include <string>

namespace paxos::detail {

// Empties `bytes`, and gives their pages back in slices, between which other threads get the lock.
void FreeInSlices(std::string& bytes);

}  // namespace paxos::detail
