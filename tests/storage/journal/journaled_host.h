// The storages of a host on its journal, for one life of the process.
#pragma once

#include "storage/journal/journal.h"
#include "tests/storage/leveldb_disk.h"

namespace paxos::storage {

struct JournaledHost {
  static std::string GroupIn(const std::string& root, std::size_t group) {
    return root + "/" + std::to_string(group);
  }
  static void Init(const std::string& root, std::size_t count, FileSystem& files) {
    EXPECT_EQ(files.CreateDirectory(root), Status::Ok());
    for (std::size_t i = 0; i < count; ++i)
      EXPECT_EQ(InitDirectory(GroupIn(root, i), kIdentity, kGroup, files), Status::Ok());
  }

  // Opens and replays each group.
  JournaledHost(const std::string& root, std::size_t count, const Post& post,
                FileSystem& on = QuickFileSystem::Get())
      : files(on),
        options{.folder = root + "/journal",
                .generation_bytes = 16 * 1024,
                .idle_time = std::chrono::hours{1},
                .anchor_interval = std::chrono::hours{1}},
        content(detail::ReadJournal(options.folder)) {
    for (std::size_t i = 0; i < count; ++i)
      groups.push_back(content ? Replay(GroupIn(root, i), post) : content.error());
  }

  void Attach() {
    static std::uint64_t last_share = 0;
    journal = *detail::Journal::Open(options, {content->last_number}, files);
    for (const auto& group : groups)
      EXPECT_EQ((*group)->AttachTo(*journal, ++last_share), Status::Ok());
  }

  Result<std::unique_ptr<LevelDbStorage>> Replay(const std::string& directory, const Post& post) {
    detail::HostParts given;
    const auto share =
        content->shares.find(detail::ShareId{ReadIdentity(directory)->journal_share});
    if (share != content->shares.end()) given.journal_share = &share->second;
    return OpenNode(directory, post, files, SmallFiles(), given);
  }

  FileSystem& files;
  detail::JournalOptions options;
  Result<detail::JournalContent> content;
  std::unique_ptr<detail::Journal> journal;
  std::vector<Result<std::unique_ptr<LevelDbStorage>>> groups;
};

}  // namespace paxos::storage
