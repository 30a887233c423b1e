// Which founders and which alpha a data directory is for (rule M1). They never change: who the
// members are today is in the log.
//
// The digest in the file `identity` decides. The file `members` says the same in words, so that a
// refusal can name both sides; it is believed only while it names that digest:
//
//   genesis 6464849094
//   founders 1, 2, 3 with alpha 64
//   The cluster began with these. ...
//
// A directory that was made without them has digest 0, and takes what the first node that is
// started on it was started with.
#pragma once

#include <optional>
#include <string>

#include "paxos/core/genesis.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"
#include "storage/identity.h"

namespace paxos::storage {

// kForeign if the disk of `identity` is for others than `given`. Writes nothing.
Status CheckGenesis(const std::string& directory, const Identity& identity, const Genesis& given);

// The same; but a disk that has none makes `given` its own, durably and in `*identity`.
Status AdoptGenesis(FileSystem& files, const std::string& directory, const Genesis& given,
                    Identity* identity);

std::string IdentityPath(const std::string& directory);

// Each replaces its file durably, and whole or not at all.
Status WriteMembers(FileSystem& files, const std::string& directory, const Genesis& genesis);
Status WriteIdentity(FileSystem& files, const std::string& directory, const Identity& identity);

namespace detail {
// What WriteMembers wrote; none if the file is missing or damaged.
std::optional<Genesis> ReadMembers(const std::string& directory);
}  // namespace detail

}  // namespace paxos::storage
