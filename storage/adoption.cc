#include "storage/adoption.h"

#include <algorithm>
#include <set>
#include <sstream>

#include "storage/files/replace_file.h"

namespace paxos::storage {
namespace {

std::string MembersPath(const std::string& directory) { return directory + "/members"; }

std::string TitleOf(GenesisDigest digest) { return "genesis " + ShortText(digest) + "\n"; }

// In words if the directory has them.
std::string WhatItIsFor(const std::string& directory, GenesisDigest digest) {
  const std::string title = TitleOf(digest);
  const Result<std::string> text = ReadFile(MembersPath(directory));
  const std::size_t end = text ? text->find('\n', title.size()) : std::string::npos;
  if (end != std::string::npos && text->starts_with(title))
    return text->substr(title.size(), end - title.size());
  return "other founders or another alpha (their digest is " + ShortText(digest) + ")";
}

}  // namespace

std::string IdentityPath(const std::string& directory) { return directory + "/identity"; }

Status WriteIdentity(FileSystem& files, const std::string& directory, const Identity& identity) {
  return detail::ReplaceFileOn(files, IdentityPath(directory), ToFileText(identity));
}

Status WriteMembers(FileSystem& files, const std::string& directory, const Genesis& genesis) {
  return detail::ReplaceFileOn(
      files, MembersPath(directory),
      TitleOf(genesis.digest()) + ShortText(genesis) +
          "\nThe cluster began with these. Its members are in the log: ask the running "
          "cluster to list or change them.\n");
}

// The file begins like this: "genesis 6464849094\nmembers 1, 2, 3 with alpha 64\n".
std::optional<Genesis> detail::ReadMembers(const std::string& directory) {
  std::istringstream words(ReadFile(MembersPath(directory)).value_or(""));
  std::string word;
  std::string digest;
  words >> word >> digest >> word;
  std::set<NodeId> founders;
  for (std::uint64_t id = 0; words >> id && id != 0; words.ignore()) founders.insert(NodeId(id));
  words.clear();
  std::uint32_t alpha = 0;
  words >> word >> word >> alpha;
  if (founders.empty() || founders.size() > kVotersMax) return std::nullopt;
  const Genesis genesis{alpha, Membership(std::vector<NodeId>(founders.begin(), founders.end()))};
  return ShortText(genesis.digest()) == digest ? std::optional(genesis) : std::nullopt;
}

Status CheckGenesis(const std::string& directory, const Identity& identity, const Genesis& given) {
  const bool is_known = identity.genesis != GenesisDigest{};
  if (!is_known || identity.genesis == given.digest()) return Status::Ok();
  return RefuseGenesis(WhatItIsFor(directory, identity.genesis), given);
}

Status AdoptGenesis(FileSystem& files, const std::string& directory, const Genesis& given,
                    Identity* identity) {
  if (Status same = CheckGenesis(directory, *identity, given); !same.ok()) return same;
  if (identity->genesis == given.digest()) return Status::Ok();
  Identity complete = *identity;
  complete.genesis = given.digest();
  if (!given.membership.Lists(identity->node))
    complete.format = std::max(complete.format, kMembersFormat);
  Status written = WriteMembers(files, directory, given);
  if (written.ok()) written = WriteIdentity(files, directory, complete);
  if (written.ok()) *identity = complete;
  return written.Annotate("write down the founders");
}

}  // namespace paxos::storage
