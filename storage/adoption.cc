#include "storage/adoption.h"

#include <algorithm>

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

// Complete under another name first, so that the file is never there in part.
Status Replace(FileSystem& files, const std::string& path, const std::string& text) {
  const std::string unfinished = path + ".new";
  const Result<std::unique_ptr<File>> file = files.Create(unfinished);
  if (!file) return file.error();
  Status status = (*file)->WriteAt(0, text);
  if (status.ok()) status = (*file)->Sync();
  if (status.ok()) status = files.Rename(unfinished, path);
  if (status.ok()) status = files.SyncDirectory(DirectoryOf(path));
  return status;
}

}  // namespace

std::string IdentityPath(const std::string& directory) { return directory + "/identity"; }

Status WriteIdentity(FileSystem& files, const std::string& directory, const Identity& identity) {
  return Replace(files, IdentityPath(directory), ToFileText(identity));
}

Status WriteMembers(FileSystem& files, const std::string& directory, const Genesis& genesis) {
  return Replace(files, MembersPath(directory),
                 TitleOf(genesis.digest()) + ShortText(genesis) +
                     "\nThe cluster began with these. Its members are in the log: ask the running "
                     "cluster to list or change them.\n");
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
