// With the library's real messages, so that a change of their words is noticed.
#include "lockservice/lockd/help/own_words.h"

#include <gtest/gtest.h>

#include "paxos/core/genesis.h"
#include "storage/data_directory.h"
#include "tests/storage/temp_directory.h"

namespace lockservice::own_words_test {
namespace {

TEST(OwnWordsTest, NamesTheCommandThatMakesAFirstDirectory) {
  const paxos::storage::TempDirectory temp;
  for (const std::string& directory : {temp / "missing", temp / ""}) {
    const auto opened = paxos::storage::OpenStorage(directory, paxos::ClusterId{1},
                                                    paxos::NodeId{1}, paxos::GroupId{}, {}, {});
    ASSERT_FALSE(opened.has_value());
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "initialised, by `lockd init`",
                        WithOwnWords(opened.error().message()));
  }
}

TEST(OwnWordsTest, NamesTheCommandThatChangesMembers) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "`lockctl member`",
                      WithOwnWords(paxos::RefuseGenesis("others", {}).message()));
}

TEST(OwnWordsTest, LeavesOtherMessagesAlone) {
  EXPECT_EQ(WithOwnWords("link to b is up"), "link to b is up");
}

}  // namespace
}  // namespace lockservice::own_words_test
