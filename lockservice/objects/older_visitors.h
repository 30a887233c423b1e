// Programs that were written for exclusive locks visit Operation, Query and QueryReply with one
// case for each alternative that there was. They go on compiling, since each newer alternative
// derives from an older one, or converts to an empty Touch, GetTotals or Totals. Newer answers come
// only to newer requests, so such a program never takes one for Totals.
#pragma once

namespace lockservice {

struct Touch;
struct GetTotals;
struct Totals;

}  // namespace lockservice
