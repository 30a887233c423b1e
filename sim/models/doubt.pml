/* Rule N2 (paxos/recovery/doubt.h) for Spin: three nodes and one slot. tests/sim/doubt_model_test
 * searches all histories.
 *
 * Node 0 may lose its last record twice, also while it is in doubt. Node 1 may find a torn record
 * once, which loses nothing. A message that was sent can arrive at any time, or never.
 *
 * Each of these breaks the rule, and must lead to two chosen values:
 *   -DNO_DOUBT   the node goes on voting
 *   -DMAJORITY   it recovers with the promises of any majority
 */
#ifndef BALLOTS
#define BALLOTS 3
#endif
#define ROUNDS_PER_RECOVERY 8
#define ROUND(ballot) ((ballot) / 3)
#define IS_FOR_RECOVERY(ballot) (ROUND(ballot) % ROUNDS_PER_RECOVERY == 0)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define IS_MAJORITY(nodes) ((nodes) == 3 || (nodes) > 4)
#define KNOWN_ROUND ROUND(MAX(seen[n], MAX(disk[n].promised, disk[n].used)))
#ifdef MAJORITY
#define RECOVERS_WITH(nodes) IS_MAJORITY(nodes)
#else
#define RECOVERS_WITH(nodes) ((nodes) == 7)
#endif

/* A ballot is 3 * round + node, and a vote is 2 * ballot + value. Sets of nodes are bits. */
typedef Disk { byte promised; byte used; byte vote };
typedef Messages { byte ballot; byte promisers; byte reported[3]; byte proposal; byte voters };

Disk disk[3];
Disk before; /* node 0's, without its last record */
Messages sent[BALLOTS];
bool in_doubt[3];
byte preparing[3], answered[3], seen[3]; /* in memory */
byte bad_records[3];
byte chosen; /* a set of values */
hidden byte i, best;

inline note_record() {
  if
  :: n == 0 && bad_records[0] < 2 ->
     before.promised = disk[0].promised; before.used = disk[0].used; before.vote = disk[0].vote
  :: else
  fi
}

inline prepare(rounds_apart) {
  preparing[n] = 3 * (KNOWN_ROUND / rounds_apart + 1) * rounds_apart + n;
  note_record();
  disk[n].used = preparing[n];
  answered[n] = 0; seen[n] = 0; i = 0;
  do
  :: sent[i].ballot != 0 && sent[i].ballot != preparing[n] -> i++
  :: else -> break
  od;
  sent[i].ballot = preparing[n]
}

inline promise(given) {
  if :: preparing[n] < given -> preparing[n] = 0 :: else fi;
  disk[n].promised = given
}

inline find_best(m, nodes) {
  best = 0;
  for (i : 0 .. 2) {
    if :: nodes & (1 << i) -> best = MAX(best, sent[m].reported[i]) :: else fi
  };
  preparing[n] = 0
}

inline end_phase_1(m, nodes) {
  if
  :: d_step {
       sent[m].ballot != 0 && preparing[n] == sent[m].ballot && (sent[m].promisers & nodes) == nodes && !in_doubt[n] ->
       find_best(m, nodes);
       sent[m].proposal = 2 * sent[m].ballot + (best != 0 -> best % 2 : n == 2) }
  :: d_step {
       sent[m].ballot != 0 && preparing[n] == sent[m].ballot && (sent[m].promisers & nodes) == nodes && in_doubt[n] &&
       RECOVERS_WITH(nodes) && (nodes & (1 << n)) ->
       find_best(m, nodes);
       if :: best != 0 -> note_record(); disk[n].vote = 2 * sent[m].ballot + best % 2 :: else fi;
       in_doubt[n] = false }
  fi
}

inline receive(m) {
  if
  :: d_step { /* Prepare */
       sent[m].ballot > disk[n].promised &&
       (IS_FOR_RECOVERY(sent[m].ballot) -> preparing[n] <= sent[m].ballot : !in_doubt[n]) ->
       note_record();
       promise(sent[m].ballot);
       sent[m].promisers = sent[m].promisers | (1 << n); sent[m].reported[n] = disk[n].vote }
  :: d_step { /* Accept */
       sent[m].proposal != 0 && sent[m].ballot >= disk[n].promised && sent[m].ballot >= preparing[n] &&
       disk[n].vote != sent[m].proposal && !in_doubt[n] ->
       note_record();
       promise(sent[m].ballot);
       disk[n].vote = sent[m].proposal;
       sent[m].voters = sent[m].voters | (1 << n);
       if :: IS_MAJORITY(sent[m].voters) -> chosen = chosen | (1 << (sent[m].proposal % 2)) :: else fi;
       assert(chosen != 3) }
  :: end_phase_1(m, 3)
  :: end_phase_1(m, 5)
  :: end_phase_1(m, 6)
  :: end_phase_1(m, 7)
  fi
}

#define HAS_BALLOTS (sent[BALLOTS - 1].ballot == 0)

inline hear_pre_vote_reply(peer) {
  d_step { HAS_BALLOTS && in_doubt[n] && peer != n && !(answered[n] & (1 << (peer))) ->
           answered[n] = answered[n] | (1 << (peer));
           seen[n] = MAX(seen[n], disk[peer].promised / (3 * ROUNDS_PER_RECOVERY) * 3 * ROUNDS_PER_RECOVERY) }
}

active [3] proctype Node() {
  byte n = _pid;
end:
  do
  :: d_step { HAS_BALLOTS && !in_doubt[n] -> prepare(1) }
  :: hear_pre_vote_reply(0)
  :: hear_pre_vote_reply(1)
  :: hear_pre_vote_reply(2)
  :: d_step { HAS_BALLOTS && (answered[n] | (1 << n)) == 7 && in_doubt[n] ->
              prepare(ROUNDS_PER_RECOVERY) }
  :: d_step {
       bad_records[n] < 2 - n ->
       bad_records[n]++;
       if
       :: n == 0 -> disk[0].promised = before.promised; disk[0].used = before.used; disk[0].vote = before.vote
       :: else
       fi;
#ifndef NO_DOUBT
       in_doubt[n] = true;
#endif
       preparing[n] = 0; answered[n] = 0; seen[n] = 0 }
  :: receive(0)
  :: receive(1)
  :: receive(2)
#if BALLOTS > 3
  :: receive(3)
#endif
  od
}
