// What time it is: the library's only reading of the machine's clocks.
#pragma once

#include "paxos/base/kernel_clocks.h"

namespace paxos::net {

// From any thread. Of one thread, no reading has a smaller TimeOf than the one before.
KernelClocks ReadKernelClocks();

// The time that everything here goes by: TimeOf(ReadKernelClocks()). It counts the time in suspend
// (a lease that a suspended clock does not see expire is a lease held for ever), and knows nothing
// of the calendar.
//
// It may be compared with CLOCK_BOOTTIME, which a time daemon steers: it follows that clock, but
// runs at most 0.1 % faster or slower than the hardware. While a daemon corrects no more than a
// quartz's error, the two differ by less than a millisecond. After a larger correction, such as 5 s
// within a minute, they differ for up to an hour and a half.
//
// Another process follows on its own, so never hand it an Instant: give it a time on CLOCK_BOOTTIME
// (OnBootTime), or how much time is left.
Instant Now();

namespace detail {
// What this thread has read last.
Instant LastNow();
}  // namespace detail

}  // namespace paxos::net
