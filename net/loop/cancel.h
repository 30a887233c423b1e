// What an asynchronous operation needs to be declared, without Asio's headers.
#pragma once

#include <functional>

namespace paxos::net {

// Asks an operation to end early. From any thread, at any time, and more than once.
using Cancel = std::function<void()>;

template <class T, class Begin, class Token>
auto CompleteWith(Token&& token, Begin begin);  // To use Async..., #include <quorate/asio.h>

}  // namespace paxos::net
