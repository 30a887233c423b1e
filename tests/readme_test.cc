// The manual shows code and tags; both must be what the tree has.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>
#include <vector>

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

// The pages at the root, and all those in the folders of sources.
std::vector<std::string> PagesOfTheManual() {
  const std::filesystem::path root = QUORATE_SOURCE_DIR;
  std::vector<std::string> pages{"README.md", "CONTRIBUTING.md", "SECURITY.md"};
  for (const char* folder : {"bench", "cli", "deploy", "docs", "lockservice", "net", "paxos",
                             "service", "sim", "storage", "tests"})
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root / folder))
      if (entry.path().extension() == ".md")
        pages.push_back(entry.path().lexically_relative(root).string());
  return pages;
}

struct PageSnippet {
  std::string source;  // the compiled file that the line before the block names, if any
  std::string code;
};

std::vector<PageSnippet> SnippetsOfPage(const std::string& page) {
  const std::string text = ReadDocument(page);
  const std::string fence = "```cpp\n";
  const std::regex from(R"( *<!-- from (\S+\.(cc|h)) -->\s*)");
  std::vector<PageSnippet> snippets;
  for (auto at = text.find(fence); at != std::string::npos; at = text.find(fence, at + 1)) {
    const auto line = text.rfind('\n', text.rfind('\n', at) - 1) + 1;
    const std::string before = text.substr(line, at - line);
    const auto begin = at + fence.size();
    std::smatch named;
    snippets.push_back({.source = std::regex_match(before, named, from) ? named.str(1) : "",
                        .code = text.substr(begin, text.find("```", begin) - begin)});
  }
  return snippets;
}

TEST(ReadmeTest, EachSnippetIsInTheFileThatItNames) {
  for (const std::string& page : PagesOfTheManual()) {
    for (const auto& [source, code] : SnippetsOfPage(page)) {
      if (source.empty()) continue;
      EXPECT_NE(Unindented(ReadDocument(source)).find(Unindented(code)), std::string::npos)
          << page << " shows code that " << source << " does not have:\n"
          << code;
    }
  }
}

TEST(ReadmeTest, PagesForEmbeddersShowOnlyCodeThatIsCompiled) {
  std::set<std::string> with_code;
  for (const std::string& page : PagesOfTheManual()) {
    if (page != "README.md" && !page.starts_with("docs/embed/")) continue;
    for (const auto& [source, code] : SnippetsOfPage(page)) {
      EXPECT_NE(source, "") << page << " does not say where this is from:\n" << code;
      with_code.insert(page);
    }
  }
  for (const char* page :
       {"README.md", "docs/embed/guide.md", "docs/embed/parts.md", "docs/embed/simulate.md"})
    EXPECT_TRUE(with_code.contains(page)) << page;
}

// A tag in the table of rules that nothing checks would be a promise nobody keeps.
TEST(ReadmeTest, EachRuleIsCheckedWhereverItRuns) {
  const std::filesystem::path root = QUORATE_SOURCE_DIR;
  std::string code;
  for (const char* folder : {"quorate", "paxos", "storage", "net", "service"})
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
