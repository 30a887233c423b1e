// Golden transcripts: a story in commands, and what the replicas said. tests/scenarios has the
// stories, and docs/internals/testing.md says how to read them. The commands:
//
//   nodes 3 alpha=2 ...        begins the story with n1, n2 and n3 and empty disks. Options: alpha,
//                              level (2 for snapshots, 3 for members that change),
//                              batch_commands_max, fetch_bytes_max, tail_bytes_max,
//                              own_disk_stall_max, read_lease (with level=3)
//   past n2 promised 3.1 | past n2 accepted 5 1.2 v | past n2 chosen 1 1.2 v | forgot n2 3
//                              says what a disk holds before the story
//   campaign n1 | resign n1 | propose n1 a b | read n1 | link-down n1 n2
//                              gives a node an input. The commands of one propose arrive together
//   tick n1 50ms               moves n1's clock, and lets it look at its timers
//   sleep n1 60s               moves n1's clock only, as if the process were stopped
//   sync n1 | sync n1 2        makes all batches durable, or the two oldest
//   crash n1 | crash n1 1 | restart n1
//                              a crash loses the batches that are not synced, or all of them but
//                              the oldest
//   deliver n1->n2 Accept slot=5 | deliver-all n1->*
//                              delivers the oldest such message, or all of them. * stands for any
//                              node; a type and fields narrow the choice
//   repeat | drop | hold | release, each with a message as above
//                              delivers a copy; loses all such messages; sets one aside; puts it
//                              back on the wire
//   cut n1 n2 | heal n1 n2     loses what the two send each other from then on, or ends that. cut
//                              n1->n2 works in one direction
//   stick n1 | unstick n1      makes settle leave this disk alone, or sync it again
//   settle                     syncs disks and delivers messages until nothing is left to do, while
//                              time stands still
//   elect n1 n2 n3             n1 campaigns and hears n2 and n3 only. What it sends to others is
//                              lost
//   choose n1 x n2             n1 proposes x and hears n2 only
//   beat n1 | beat n1 3        moves all clocks by a heartbeat, lets n1 look at its timers, and
//                              settles; once, or three times
//   join n4                    starts one more node, which waits to be added
//   add n1 n4 | add n1 n4 for n3 | remove n1 n3 | hand-over n1 n2
//                              asks n1 once to add, replace or remove a member, or to make n2 the
//                              leader, and prints its answer
//   save n1                    makes n1 take a snapshot and forget the log that it covers
//   members n1                 prints the configuration of n1's next slot, and the one to come.
//                              "v1: 1 2 3, 4 learns for 3" is a version, its voters, and the others
//   show n1                    prints role, promise, chosen prefix and disk
//   quietly COMMAND            prints only what is applied, answered, and who leads
//   briefly COMMAND            the same, with each slot only where it is applied first
//   silently COMMAND           prints nothing
#pragma once

#include <string>
#include <string_view>

namespace paxos::scenario {

// Plays a transcript: "> command" lines are carried out, comments ("# ...") and blank lines are
// kept, everything else is replaced by what is said now. Throws std::runtime_error with the line's
// number if a command makes no sense or the replicas disagree.
std::string Play(std::string_view transcript);

}  // namespace paxos::scenario
