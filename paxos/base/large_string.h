// How the memory of a large state, and of its bytes, goes back to the kernel.
//
// Freeing a gigabyte at once holds the lock of the address space for some tenths of a second. That
// stops the other threads of the process, long enough for elections in every group of a host. And a
// string that grows in the usual way is in memory twice while it moves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace paxos::detail {

// Empties `bytes`, and gives their pages back in slices, between which other threads get the lock.
// `last_use` gets each slice first, in order, and one empty slice of an empty string.
void FreeInSlices(std::string& bytes, const std::function<void(std::string_view)>& last_use = {});

// Makes room for `size` bytes in all. A large string gives its old pages back while it moves.
void Reserve(std::string& bytes, std::size_t size);

// Appends `tail` to `bytes`, and empties it. Neither is in memory twice meanwhile.
void MoveToEnd(std::string& bytes, std::string& tail);

// Call it when a state of about that size was freed. glibc would keep the memory for the thread
// that had allocated it, and the next state is built by another. It does nothing for a small state.
void ReturnFreedMemory(std::uint64_t state_bytes);

}  // namespace paxos::detail
