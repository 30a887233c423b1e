// The encodings of net/wire/encodings.h, under short names for the doors.
#pragma once

#include "net/wire/encodings.h"

namespace lockservice {

using paxos::net::detail::Character;
using paxos::net::detail::DecodeBase64;
using paxos::net::detail::DecodeHex;
using paxos::net::detail::EncodeBase64;
using paxos::net::detail::EncodeHex;
using paxos::net::detail::IsUtf8;
using paxos::net::detail::TakeCharacter;

}  // namespace lockservice
