// The requests that this server answers from its own state: those that read nodes, and those that
// set and remove watches.
#pragma once

#include "lockservice/doors/zookeeper/tree.h"
#include "lockservice/doors/zookeeper/watches.h"

namespace lockservice::doors::zookeeper {

struct Reading {
  const Tree& tree;
  Watches::Own& watches;
  LeaseId session;
  Reader& in;
  Writer& out;  // what it gets counts only if the verdict is ok
};

// Whether a request with these fields is long work. Its answer is still made at once, since no
// notification of a later change may pass it.
bool IsLongRead(Op op, std::string_view fields, const KeyFeed& feed);

// Any other opcode gets kUnimplemented.
Verdict AnswerRead(Op op, const Reading& reading);

// After changes were missed since `seen`: tells the watches what the present state shows, as after
// a new connection. False: there is a lasting one, for which that is not enough.
bool CatchUpWatches(const Tree& tree, Watches::Own& watches, Revision seen);

}  // namespace lockservice::doors::zookeeper
