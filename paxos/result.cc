#include "paxos/result.h"

namespace paxos {

void FailOverUnreadError(const Status& error) {
  CheckFailed("RESULT",
              "the program took the value of a Result that holds an error: test the Result first "
              "and read error(), error",
              __FILE__, __LINE__, error.ToString() + '\0');
}

}  // namespace paxos
