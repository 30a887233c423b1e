// A system call that can block, reads time or chance, or reaches a network must not get to the real
// kernel. The replaced calls cover what Quorate and its libraries use. If simulated code makes
// another such call, a seccomp filter ends its process and names the call.
#pragma once

namespace paxos::sim::os {

// The exit code of such a process.
inline constexpr int kUnreplacedCall = 99;

// For this process and all that it forks. It does nothing where the kernel has no seccomp.
void GuardAgainstOtherCalls();

}  // namespace paxos::sim::os
