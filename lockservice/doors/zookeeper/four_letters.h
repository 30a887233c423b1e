// ZooKeeper's four-letter words, which come in place of a first request. Health checks send ruok,
// srvr or isro, and kazoo reads the version from envi. They need no rights.
#pragma once

#include <string>
#include <string_view>

#include "lockservice/doors/door.h"

namespace lockservice::doors::zookeeper {

// As the length of a frame, it would be far too large.
bool IsFourLetterWord(std::string_view bytes);
std::string AnswerFourLetters(std::string_view word, const DoorContext& context);

}  // namespace lockservice::doors::zookeeper
