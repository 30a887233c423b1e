// A group's share of its host's journal, for those who read the group's directory.
#pragma once

#include <optional>
#include <string>

#include "quorate/result.h"
#include "storage/journal/journal.h"

namespace paxos::service::detail {

// For who reads a group's directory without its host. None: the directory names no share, or its
// identity is unreadable. kConflict: no journal beside it has that share.
Result<std::optional<storage::detail::JournalShare>> ReadJournalShare(const std::string& directory);
// Where its journal would be.
std::string JournalBeside(const std::string& directory);

}  // namespace paxos::service::detail
