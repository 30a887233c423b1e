#include "lockservice/lockd/directory/notes.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>

#include "storage/files/file_system.h"
#include "storage/files/replace_file.h"

namespace lockservice {

using paxos::Status;

bool IsPartOfDisk(const std::string& name) {
  constexpr std::array<std::string_view, 17> kParts{
      "identity",    "members", "anchor",    "db",        "moved",   "snapshots",
      "joined.json", "removed", "condemned", "witnessed", "serial",  "doubt",
      "differs",     "forked",  "making",    "running",   "ancestor"};
  std::string_view whole = name;
  if (whole.ends_with(".new")) whole.remove_suffix(4);
  return std::ranges::find(kParts, whole) != kParts.end();
}

bool IsBesideDisk(const std::string& name) {
  return name == "lost+found" || name == "joining" || name.starts_with("before-");
}

Status WriteNote(const std::string& path, const std::string& text) {
  return paxos::storage::ReplaceFile(path, text);
}

Status NoteRemoved(const std::string& directory) {
  return WriteNote(directory + "/removed", "The cluster has removed this server.\n");
}

bool IsNotedAsRemoved(const std::string& directory) {
  return paxos::storage::Exists(directory + "/removed").value_or(false);
}

Status NoteAddresses(const std::string& directory, const ClusterNode& self) {
  return WriteNote(directory + "/moved",
                   ShortText(self.peer) + "\n" + ShortText(self.client) + "\n");
}

// A note that cannot be read is written again once the log is replayed.
ClusterNode WithNotedAddresses(const std::string& directory, ClusterNode self) {
  std::istringstream note(paxos::storage::ReadFile(directory + "/moved").value_or(""));
  for (paxos::net::Address* address : {&self.peer, &self.client}) {
    std::string word;
    note >> word;
    *address = paxos::net::ParseAddress(word).value_or(*address);
  }
  return self;
}

}  // namespace lockservice
