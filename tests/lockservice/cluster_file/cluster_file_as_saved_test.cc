// The cluster file as people and their editors save it.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "lockservice/cluster_file/cluster_file.h"

namespace lockservice::cluster_file_cluster_file_as_saved_test {
namespace {

using paxos::NodeId;

ClusterFile TwoNodes() {
  ClusterFile file;
  file.cluster = paxos::ClusterId(77);
  file.nodes = {{"n1", NodeId(101), {"10.0.0.1", 7101}, {"10.0.0.1", 7201}},
                {"n2", NodeId(102), {"10.0.0.2", 7101}, {"10.0.0.2", 7201}}};
  return file;
}

std::string With(const std::string& what, const std::string& by) {
  std::string json = ToJson(TwoNodes());
  return json.replace(json.find(what), what.size(), by);
}

// ASCII in two bytes each.
std::string Utf16(const std::string& text, bool is_big_endian) {
  std::string bytes;
  for (const char c : text) bytes += is_big_endian ? std::string{'\0', c} : std::string{c, '\0'};
  return bytes;
}

void ExpectSame(const std::string& saved) {
  const auto file = ParseClusterFile(saved);
  ASSERT_TRUE(file.has_value()) << file.error().ToString();
  EXPECT_EQ(*file, TwoNodes());
}

TEST(ClusterFileAsSavedTest, AByteOrderMarkIsNoText) {
  ExpectSame("\xef\xbb\xbf" + ToJson(TwoNodes()));
}

TEST(ClusterFileAsSavedTest, AFileInAnotherEncodingIsToldToBeSavedAsUtf8) {
  const std::string json = ToJson(TwoNodes());
  for (const std::string& saved : {"\xff\xfe" + Utf16(json, false), Utf16(json, false),
                                   "\xfe\xff" + Utf16(json, true), With("n1", "m\xfcnchen")}) {
    const auto file = ParseClusterFile(saved);
    ASSERT_FALSE(file.has_value());
    EXPECT_TRUE(file.error().message().ends_with("save the file as UTF-8"));
  }
}

TEST(ClusterFileAsSavedTest, CommentsAndTrailingCommasAreForPeople) {
  ExpectSame("// made by hand\n" + With("\"alpha\": 64,", "/* slots */ \"alpha\": 64,"));
  ExpectSame(With("}\n  ]", "},\n  ],") + "// the end\n");
}

// Released versions wrote what was typed.
TEST(ClusterFileAsSavedTest, SpacesAroundAnAddressAreNotPartOfIt) {
  ExpectSame(With("\"10.0.0.2:7201\"", "\" 10.0.0.2:7201\""));
}

TEST(ClusterFileAsSavedTest, ASyntaxErrorSaysWhereItIs) {
  const auto file = ParseClusterFile(With("\"alpha\": 64,", "\"alpha\" 64,"));
  ASSERT_FALSE(file.has_value());
  EXPECT_EQ(file.error().message(), "the file: is not JSON: line 4, column 11: syntax error");
}

TEST(ClusterFileAsSavedTest, AKeyThatStandsTwiceIsRefusedHoweverItIsSpelled) {
  const auto file = ParseClusterFile(With("\"alpha\": 64,", R"("alpha": 64, "alpha": 8,)"));
  ASSERT_FALSE(file.has_value());
  EXPECT_TRUE(file.error().message().ends_with(
      R"(line 4, column 16: the key "alpha" stands twice in one object)"));
  EXPECT_FALSE(ParseClusterFile(With("\"id\": 102", R"("id": 103, "i\u0064": 102)")).has_value());
}

class ClusterFileErrorTest : public ::testing::Test {
 protected:
  ClusterFileErrorTest() {
    std::string pattern = std::filesystem::temp_directory_path() / "cluster-file-XXXXXX";
    directory = mkdtemp(pattern.data());
  }
  ~ClusterFileErrorTest() override { std::filesystem::remove_all(directory); }

  // What is said of the file behind its name.
  [[nodiscard]] std::string ErrorOf(const std::string& text) const {
    const std::string path = directory / "c.json";
    std::ofstream(path, std::ios::binary) << text;
    const auto file = ReadClusterFile(path);
    if (file.has_value()) return "no error";
    const std::string message = file.error().message();
    return message.substr(message.find(path) + path.size());
  }

  std::filesystem::path directory;
};

TEST_F(ClusterFileErrorTest, AFieldThatIsWrongIsNamedWithItsPlace) {
  EXPECT_EQ(ErrorOf(With("\"alpha\": 64", "\"alfa\": 64")),
            ", line 4, column 3: alfa: is not a field of this file");
  EXPECT_EQ(ErrorOf("\xef\xbb\xbf// first\n" + With("\"id\": 102", "\"id\": \"102\"")),
            ", line 8, column 20: nodes[1].id: must be a whole number from 0 to 9007199254740992");
}

TEST_F(ClusterFileErrorTest, AFieldThatIsMissingHasThePlaceOfWhatLacksIt) {
  EXPECT_EQ(ErrorOf(With("\"id\": 102, ", "")), ", line 7, column 6: nodes[1].id: is missing");
  EXPECT_EQ(ErrorOf(With("\"alpha\": 64,", "")), ": alpha: is missing");
}

}  // namespace
}  // namespace lockservice::cluster_file_cluster_file_as_saved_test
