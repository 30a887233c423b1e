// README.md shows code and tags; both must be what the tree has.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>

#include "test_paths.h"

namespace {

std::string ReadDocument(const std::string& path) {
  std::ifstream file(std::string(QUORATE_SOURCE_DIR) + "/" + path);
  return {std::istreambuf_iterator<char>(file), {}};
}

// Each line without its indentation, and with a line break on both sides.
std::string Unindented(const std::string& text) {
  return "\n" + std::regex_replace(text, std::regex("(^|\n) +"), "$1");
}

// The line before a block names the compiled file that it is taken from. Returns how many there
// are.
int ExpectCodeIsFromCompiledFiles(const std::string& page) {
  const std::string text = ReadDocument(page);
  const std::string fence = "```cpp\n";
  int blocks = 0;
  for (auto at = text.find(fence); at != std::string::npos; at = text.find(fence, at + 1)) {
    ++blocks;
    const auto line = text.rfind('\n', at - 2) + 1;
    const std::string before = text.substr(line, at - 1 - line);
    const std::string code =
        text.substr(at + fence.size(), text.find("```", at + 1) - at - fence.size());
    std::smatch named;
    if (!std::regex_match(before, named, std::regex("<!-- from (\\S+\\.(cc|h)) -->"))) {
      ADD_FAILURE() << page << " does not say where this is from:\n" << code;
      continue;
    }
    EXPECT_NE(Unindented(ReadDocument(named[1])).find(Unindented(code)), std::string::npos)
        << page << " shows code that " << named[1] << " does not have:\n"
        << code;
  }
  return blocks;
}

TEST(ReadmeTest, PagesForEmbeddersShowOnlyCodeThatIsCompiled) {
  for (const char* page : {"README.md", "net/service/GUIDE.md", "net/service/README.md",
                           "sim/machine/README.md", "storage/contract/README.md"})
    EXPECT_GT(ExpectCodeIsFromCompiledFiles(page), 0) << page;
}

// A tag in the table of rules that nothing checks would be a promise nobody keeps.
TEST(ReadmeTest, EachRuleIsCheckedWhereverItRuns) {
  const std::filesystem::path root = QUORATE_SOURCE_DIR;
  std::string code;
  for (const char* folder : {"paxos", "storage"})
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root / folder))
      if (entry.is_regular_file() && entry.path().extension() != ".md")
        code += ReadDocument(std::filesystem::relative(entry, root).string());
  const std::string page = ReadDocument("docs/guarantees.md");
  const std::regex row("\\| ([A-Z][0-9]) \\|");
  std::set<std::string> tags;
  for (std::sregex_iterator it(page.begin(), page.end(), row), end; it != end; ++it)
    tags.insert((*it)[1]);
  EXPECT_GE(tags.size(), 16u);
  for (const std::string& tag : tags)
    EXPECT_NE(code.find("PAXOS_CHECK(\"" + tag + "\""), std::string::npos) << tag;
}

}  // namespace
