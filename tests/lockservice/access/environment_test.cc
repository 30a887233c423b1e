#include "lockservice/access/environment.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace lockservice::access_environment_test {

TEST(EnvironmentTest, ATokenIsTheSameWithAnyLineEnd) {
  for (const char* text :
       {"secret", "secret\n", "secret\r\n", "secret\r", "\xef\xbb\xbfsecret \n\n"})
    EXPECT_EQ(detail::TokenIn(text).value_or("refused"), "secret") << text;
}

TEST(EnvironmentTest, ATokenInUtf16IsToldToBeSavedAsUtf8) {
  const auto token = detail::TokenIn(std::string("\xff\xfes\0\n\0", 6));
  ASSERT_FALSE(token.has_value());
  EXPECT_TRUE(token.error().message().ends_with("save the file as UTF-8"));
}

TEST(EnvironmentTest, ATokenIsOneLineOfAtMost1024Bytes) {
  for (const char* text : {"", "\r\n", "one\ntwo", "one\rtwo"})
    EXPECT_FALSE(detail::TokenIn(text).has_value()) << text;
  EXPECT_TRUE(detail::TokenIn(std::string(1024, 'x') + "\r\n").has_value());
  EXPECT_EQ(detail::TokenIn(std::string(1025, 'x')).error().message(),
            "has 1025 bytes; a token has at most 1024");
}

TEST(EnvironmentTest, OptionsFromAFileWithCrlfLoseTheirLineEnds) {
  std::vector<std::string> words = {"lockd", "--tls", "tls\r", "\\\r", "\r", "", "\\", "a b\r\n"};
  std::vector<char*> argv;
  argv.reserve(words.size());
  for (std::string& word : words) argv.push_back(word.data());
  const int left = detail::DropLineEnds(static_cast<int>(argv.size()), argv.data());
  EXPECT_EQ(std::vector<std::string>(argv.begin(), argv.begin() + left),
            (std::vector<std::string>{"lockd", "--tls", "tls", "", "\\", "a b"}));
}

}  // namespace lockservice::access_environment_test
