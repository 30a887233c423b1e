#include "storage/files/table_files.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/storage/temp_directory.h"

namespace paxos::storage::table_files_test {

TEST(TableFilesTest, ManyTablesAreReadThroughFewDescriptors) {
  const auto open_files = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
  };
  const TempDirectory temp;
  const auto before = open_files();
  detail::TableFiles files(16);
  std::vector<std::unique_ptr<leveldb::RandomAccessFile>> tables;
  while (tables.size() < 200) {
    const std::string name = std::to_string(tables.size());
    std::ofstream(temp / name) << name;
    leveldb::RandomAccessFile* table = nullptr;
    ASSERT_TRUE(files.Open(temp / name, &table).ok());
    tables.emplace_back(table);
  }
  std::string scratch(8, ' ');
  leveldb::Slice read;
  for (std::size_t i = 0; i < tables.size(); ++i) {
    ASSERT_TRUE(tables[i]->Read(0, 8, &read, scratch.data()).ok());
    EXPECT_EQ(read.ToString(), std::to_string(i));
  }
  EXPECT_LE(open_files(), before + 16);
  std::filesystem::remove(temp / "0");
  EXPECT_TRUE(tables[0]->Read(0, 8, &read, scratch.data()).IsCorruption());
  tables.clear();
  EXPECT_EQ(open_files(), before);
}

}  // namespace paxos::storage::table_files_test
