#include "lockservice/doors/http/message.h"

#include <gtest/gtest.h>

#include "lockservice/doors/encodings.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::http::message_test {

using namespace std::chrono_literals;

TEST(HttpMessageTest, ParsesAForm) {
  EXPECT_EQ(*ParseForm("a=1&&b=x+%2b%ff=&c"), (Fields{{"a", "1"}, {"b", "x +\xff="}, {"c", ""}}));
  EXPECT_FALSE(ParseForm("a=100%").has_value());
  std::string many;
  for (int i = 0; i < 257; ++i) many += "a&";
  EXPECT_FALSE(ParseForm(many).has_value());
}

TEST(HttpMessageTest, Base64KeepsBytesOfEveryLength) {
  EXPECT_EQ(EncodeBase64("\xfb\xff"), "+/8=");
  EXPECT_EQ(DecodeBase64("-_8"), "\xfb\xff");
  for (std::string bytes; bytes.size() < 300; bytes += static_cast<char>(bytes.size() * 7))
    EXPECT_EQ(DecodeBase64(EncodeBase64(bytes)), bytes);
  for (const char* text : {"a", "a b=", "YQ==="}) EXPECT_FALSE(DecodeBase64(text)) << text;
}

TEST(HttpMessageTest, HexNeedsWholeBytes) {
  EXPECT_EQ(DecodeHex("4aFf"), "J\xff");
  EXPECT_FALSE(DecodeHex("4af"));
  for (const char* text : {"4g", "-1", "+1", " 1", "0x"}) EXPECT_FALSE(DecodeHex(text)) << text;
  for (const char* text : {"a%", "a%4"}) EXPECT_FALSE(PercentDecode(text)) << text;
}

TEST(JsonObjectTest, KnowsTheEdgesOfUtf8) {
  for (const char* text : {"\xc2\x80", "\xe0\xa0\x80", "\xed\x9f\xbf", "\xf4\x8f\xbf\xbf"})
    EXPECT_TRUE(IsUtf8(text)) << EncodeHex(text);
  for (const char* text : {"\x80", "\xc1\xbf", "\xe0\x9f\xbf", "\xed\xa0\x80", "\xf0\x8f\xbf\xbf",
                           "\xf4\x90\x80\x80", "\xe2\x82", "\xe2\x82x"})
    EXPECT_FALSE(IsUtf8(text)) << EncodeHex(text);
}

TEST(JsonObjectTest, AddsTheExactBytesOfWhatIsNotText) {
  EXPECT_EQ(JsonObject().Bytes("a", "\"\\\n").Bytes("b", "x\xff").Close(),
            R"({"a":"\"\\\u000a","b":"x\ufffd","b_hex":"78ff"})");
}

TEST(JsonObjectTest, CutsSecondsToMilliseconds) {
  EXPECT_EQ(JsonObject().Seconds("a", 10s).Seconds("b", 1'050'999us).Seconds("c", -1ms).Close(),
            R"({"a":10,"b":1.05,"c":-0.001})");
}

}  // namespace lockservice::doors::http::message_test
