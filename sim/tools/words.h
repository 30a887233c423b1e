// Messages, records and commands in a few words, for pictures.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/core/message.h"
#include "paxos/core/record.h"

namespace paxos::sim {

// At most some hundred characters of it.
std::string Shortened(std::string text);

// How a state machine's commands read.
using CommandText = std::function<std::string(std::string_view command)>;
std::string TextAsItIs(std::string_view command);

std::string NameOf(const Message& message);
// The slot that it is about; 0: none.
std::uint64_t SlotOf(const Message& message);
std::uint64_t SlotOf(const Record& record);

std::string TextOf(const Message& message, const CommandText& text_of_command);
std::string TextOf(const std::vector<Record>& batch, const CommandText& text_of_command);

}  // namespace paxos::sim
