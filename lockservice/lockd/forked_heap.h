// Memory for the process that writes a snapshot (service/group/forked_state.h).
//
// A fork copies one thread. mimalloc has no handlers for that: if another thread was in the middle
// of freeing a block, the copy waits for it for ever in its next allocation. So with
// QUORATE_FORKED_HEAP, which goes with mimalloc, lockd has its own operators new and delete. They
// call malloc and free in the server, and take pages straight from the system in the copy. glibc's
// allocator and those of the sanitizers need none of this.
#pragma once

namespace lockservice {

// In a forked process, before it allocates anything. It must stay without threads, and ends with
// exit code 1 if the system has no memory for it.
void UseForkedHeap();

}  // namespace lockservice
