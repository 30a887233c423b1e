// What net/ asks of a plain socket. Those that it opens do not block, and close on exec: a program
// that this process starts and that lives longer would keep a connection or a port open.
#pragma once

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string>

#include "net/loop/address.h"
#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos::net {

void CloseOnExec(int fd);

// Calls until no signal comes between.
template <class Call, class... Arguments>
auto Uninterrupted(Call call, Arguments... arguments) {
  for (;;) {
    const auto result = call(arguments...);
    if (result >= 0 || errno != EINTR) return result;
  }
}

// Listens on the first address that the host stands for; on all of this machine if it is empty.
// kIo says why not.
Result<int> Listen(const Address& address, int backlog);

// Begins to connect to a numeric address. Once the socket can be written to, ErrorOf says how that
// went. kUnavailable if it cannot begin.
Result<int> BeginToConnect(const Address& address);

// What went wrong with a socket since it was last asked, as errno has it; 0 if nothing did.
int ErrorOf(int fd);
// As the system words it.
std::string TextOf(int error);

// Whether the kernel has connected the socket to itself.
bool IsSelfConnected(int fd);

// For a stream of small frames: no Nagle delay, and a bound on unacknowledged data. Does not block,
// and closes on exec.
void TuneSocket(int fd, Duration unacknowledged_max);

// Asks an other side that has been silent for so long (in whole seconds) whether it still exists.
// It is asked once a second, from half of TuneSocket's bound on at the latest, and the connection
// ends when the silence reaches that bound. With a bound below 3 s it is asked only once.
void ProbeSilence(int fd, Duration after);

// Bytes written to the socket that the other side has not taken yet.
std::size_t UntakenBytes(int fd);

// AF_INET, AF_INET6 or AF_UNIX.
int FamilyOf(int fd);

// The port of this end; 0 if it has none.
std::uint16_t PortOf(int fd);

// The other end; its host is "local" for a Unix socket and "unknown" for one that is gone.
Address RemoteOf(int fd);

namespace detail {
// None of these waits. A socket that has failed counts for all.
bool IsReadable(int fd);
bool IsWritable(int fd);
// Whether the other side has closed, also if bytes before that are unread.
bool HasEnded(int fd);
}  // namespace detail

}  // namespace paxos::net
