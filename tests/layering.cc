#include "tests/layering.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <regex>

namespace layering {
namespace {

using Strings = std::vector<std::string>;

// A part of the tree, the files that make it up and what they may include. The first part whose
// pattern matches a path is the file's part; a path in none may include anything.
struct Part {
  std::string name;
  Files files;
  std::regex includes;
};

// The libraries, and the folders of each, from the bottom up. A file includes only from its own
// folder and from lower ones. storage/ is one folder.
constexpr std::array kOrder = {
    "paxos/base/",      "paxos/codec/",    "paxos/core/",      "paxos/log/",
    "paxos/election/",  "paxos/upgrade/",  "paxos/view/",      "paxos/members/",
    "paxos/compare/",   "paxos/reads/",    "paxos/snapshots/", "paxos/catch_up/",
    "paxos/recovery/",  "paxos/status/",   "paxos/replica/",   "paxos/apply/",
    "paxos/session/",   "paxos/typed/",    "paxos/dispatch/",  "storage/",
    "net/loop/",        "net/tls/",        "net/streams/",     "net/trunk/",
    "net/wire/",        "net/peers/",      "net/clients/",     "net/http/",
    "service/program/", "service/common/", "service/files/",   "service/monitor/",
    "service/client/",  "service/group/",  "service/tools/",   "service/host/",
    "service/fleet/",
};

// The API, and the headers whose paths the manual shows, stand under the rules of these folders.
// Those that get only a library declare what several of its folders implement or use.
std::string AtHome(std::string_view path) {
  static const auto homes = [] {
    const std::vector<std::pair<std::string, std::string>> named = {
        {"paxos/time", "paxos/base/"},
        {"paxos/types", "paxos/codec/"},
        {"paxos/(levels|options|output|storage|transport|state_machine|disk_state|state_source)",
         "paxos/core/"},
        {"paxos/(node_status|verdict)|quorate/status", "paxos/status/"},
        {"paxos/node", "paxos/apply/"},
        {"quorate/machine", "paxos/session/"},
        {"net/(runtime|slices|turn_watch)|quorate/(asio|transport)", "net/loop/"},
        {"net/(connection|listener)", "net/wire/"},
        {"net/(tcp_transport|node_loop)", "net/peers/"},
        {"net/service/(log|future|local_answer)|quorate/options", "service/common/"},
        {"net/service/certificates", "service/files/"},
        {"net/service/survey", "service/monitor/"},
        {"quorate/(client|typed)", "service/client/"},
        {"net/service/shell", "service/group/"},
        {"quorate/disk", "storage/"},
        {"quorate/sim", "sim/real/"},
        {"quorate/(result|version)", "paxos/"},
        {"quorate/(service|admin|host)", "service/"}};
    std::vector<std::pair<std::regex, std::string>> compiled;
    compiled.reserve(named.size());
    for (const auto& [stems, folder] : named)
      compiled.emplace_back(std::regex("(" + stems + ")[.](h|cc)"), folder);
    return compiled;
  }();
  if (path.starts_with('"')) return '"' + AtHome(path.substr(1, path.size() - 2)) + '"';
  for (const auto& [stems, folder] : homes)
    if (std::regex_match(path.begin(), path.end(), stems))
      return folder + std::string(path.substr(path.rfind('/') + 1));
  return std::string(path);
}

// A standard header has neither a folder nor a suffix. Intrinsics are instructions, not I/O: the
// core's checksum may use them.
const std::string kStd = "<[a-z_0-9]+>";
const std::string kIntrinsics = "<([a-z]+intrin|sys/auxv)\\.h>";
const std::string kPosix = "<([a-z_0-9]+|sys/[a-z_0-9]+|arpa/inet|netinet/[a-z_0-9]+)\\.h>";

const std::vector<Part>& Parts() {
  static const std::vector<Part> parts = {
      {"paxos/threads", Files({"paxos/base/(threads|wakeups|forks)\\.h"}),
       std::regex("\"paxos/base/(threads|forks)\\.h\"|" + kPosix + "|" + kStd)},
      {"paxos/large_string", Files({"paxos/base/large_string\\.cc"}),
       std::regex("\"paxos/.*|<(sys/mman|malloc)\\.h>|" + kStd)},
      {"paxos/stack", Files({"paxos/base/stack\\.cc"}),
       std::regex("\"paxos/.*|<pthread\\.h>|" + kStd)},
      {"paxos/typed", Files({"paxos/typed/.*"}),
       std::regex("\"paxos/.*|<boost/(serialization|archive|core)/.*|" + kStd)},
      {"paxos", Files({"paxos/.*"}), std::regex("\"paxos/.*|" + kIntrinsics + "|" + kStd)},
      {"the contract suite", Files({"storage/contract/.*"}),
       std::regex("\"(paxos/.*|storage/contract/.*|storage/post\\.h\")|<gtest/.*|" + kPosix + "|" +
                  kStd)},
      {"storage", Files({"storage/.*"}),
       std::regex("\"(paxos/|storage/(?!contract/)).*|<(leveldb|fmt)/.*|" + kPosix + "|" + kStd)},
      {"net/tls", Files({"net/tls/.*"}),
       std::regex("\"(paxos|net)/.*|<openssl/.*|" + kPosix + "|" + kStd)},
      {"the example store", Files({"examples/file_store/.*"}),
       std::regex("\"(paxos/.*|storage/contract/.*|[a-z_]+\\.h\")|" + kPosix + "|" + kStd)},
      {"the examples of the parts", Files({"examples/(embed|members|sessions|bank)\\.cc"}),
       std::regex("\"(paxos|storage|net|sim)/.*|<(boost|fmt)/.*|" + kPosix + "|" + kStd)},
      {"the examples of a service", Files({"examples/.*"}),
       std::regex("\"quorate/.*|\"[a-z_]+\\.h\"|<boost/asio/.*|" + kPosix + "|" + kStd)},
      {"service", Files({"service/.*"}),
       std::regex("\"(paxos|storage|net|service)/.*|<boost/asio/.*|" + kPosix + "|" + kStd)},
      {"net", Files({"net/.*"}),
       std::regex("\"(paxos|net(?!/service))/.*|<(boost|fmt)/.*|" + kPosix + "|" + kStd)},
      {"cli", Files({"cli/.*"}),
       std::regex("\"(paxos|net|service|cli)/.*|<boost/(json|algorithm)/.*|" + kPosix + "|" +
                  kStd)},
      {"the pure part of lockservice", PureLockService(),
       std::regex("\"(paxos|lockservice)/.*|<fmt/.*|" + kStd)},
      {"the scripts of the Redis door",
       Files({"lockservice/doors/redis/scripts/scripts\\.cc",
              "lockservice/doors/redis/scripts/lua(_json)?\\.cc"}),
       std::regex("\"lockservice/.*|<(openssl|fmt|boost/json)/.*|<lua\\.hpp>|" + kStd)},
      {"gRPC",
       Files({"lockservice/doors/http/server/grpc_session\\.cc",
              "lockservice/doors/etcd/proto_form\\.h"}),
       std::regex("\"(paxos|net|lockservice)/.*|<(nghttp2|protozero)/.*|" + kStd)},
      {"lockservice", Files({"lockservice/.*"}),
       std::regex(
           "\"(paxos|storage|net|service|cli|lockservice)/.*|<(boost|fmt|spdlog|CLI|openssl)/.*|" +
           kPosix + "|" + kStd)},
      {"the program realsim", Files({"sim/real/realsim/.*"}),
       std::regex("\"(paxos|storage|sim|lockservice)/.*|" + kPosix + "|" + kStd)},
      {"the simulated operating system", Files({"sim/real/os/.*"}),
       std::regex("\"(paxos|sim/(real/os|world|machine))/.*|<(fmt|linux|openssl)/.*|" + kPosix +
                  "|" + kStd)},
      {"the library realsim", Files({"sim/real/.*"}),
       std::regex("\"(paxos|service|sim)/.*|<fmt/.*|" + kPosix + "|" + kStd)},
      {"the doors in paxsim", Files({"sim/locks/doors/.*"}),
       std::regex("\"(paxos|sim|lockservice)/.*|<(boost/json|fmt|nghttp2)/.*|" + kStd)},
      {"the program paxsim", Files({"sim/locks/.*", "sim/paxsim/.*"}),
       std::regex("\"(paxos|sim|lockservice)/.*|"
                  "\"(net/wire/hello|service/program/exit_code)\\.h\"|"
                  "<(boost/(serialization|archive|mpl|json)|fmt|CLI)/.*|" +
                  kPosix + "|" + kStd)},
      {"the commands of the simulator", Files({"sim/tools/.*", "sim/history/.*"}),
       std::regex("\"(paxos|sim)/.*|<(boost/json|fmt|CLI)/.*|" + kPosix + "|" + kStd)},
      {"the library sim", Files({"sim/.*"}),
       std::regex("\"(paxos|sim(?!/real))/.*|<(boost/(serialization|archive|mpl)|fmt)/.*|" + kStd)},
  };
  return parts;
}

// Headers of the standard library that bring threads or I/O into the core.
const std::regex kImpureHeader(
    "<(thread|mutex|shared_mutex|condition_variable|future|semaphore|latch|barrier|stop_token|"
    "iostream|fstream|filesystem)>|\"paxos/base/(threads|wakeups|forks)\\.h\"");

// They pull in half of Boost; the specific headers do not.
const std::regex kUmbrellaHeader("<boost/(asio|beast)\\.hpp>");

// The system's net/ folder: "net/if.h" would hide it or be hidden by it.
const std::regex kSystemHeader(
    "net/(ethernet|if|if_arp|if_packet|if_ppp|if_shaper|if_slip|ppp-comp|ppp_defs|route)\\.h");

struct Ban {
  Files files;
  std::vector<std::string> words;
};

// A word that ends in '_' or '(' is a beginning: "unordered_" bans every unordered container.
const std::vector<Ban>& Bans() {
  static const std::vector<Ban> bans = {
      {Files({"paxos/.*", "sim/.*", "examples/bank\\.cc"})
           .Except({"paxos/base/(threads|wakeups|forks)\\.h", "paxos/typed/standard_types\\.h",
                    "paxos/typed/state/containers\\.h", "sim/locks/.*", "sim/paxsim/.*",
                    "sim/real/.*"}),
       {"system_clock", "rand(", "srand(", "random_device", "sleep_for", "sleep_until",
        "unordered_", "mutex", "shared_mutex", "thread", "jthread"}},
      // Threads begin in StartThread, which names them.
      {Files({"net/.*", "service/.*", "storage/.*", "lockservice/.*"}),
       {"std::thread(", "std::jthread(", "std::async(", "pthread_create("}},
      {Files({"paxos/.*"}), {"steady_clock", "clock_gettime", "getenv("}},
      {PureLockService().And({"sim/locks/.*"}),
       {"system_clock", "steady_clock", "rand(", "sleep_for", "unordered_", "mutex"}},
  };
  return bans;
}

// Spelled in two halves, since this file is searched for them too.
const Strings kLeftForLater = {
    "TO"
    "DO",
    "FIX"
    "ME"};

bool IsWordCharacter(char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '_'; }

// Whether `word` stands in `text` on its own: "make_strand(" does not hold "rand(".
bool HasWord(std::string_view text, std::string_view word) {
  for (size_t at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1)) {
    const size_t end = at + word.size();
    const bool starts = at == 0 || !IsWordCharacter(text[at - 1]);
    const bool is_beginning = word.back() == '_' || word.back() == '(';
    const bool ends = is_beginning || end == text.size() || !IsWordCharacter(text[end]);
    if (starts && ends) return true;
  }
  return false;
}

// The included names with their delimiters, such as "\"paxos/node.h\"" and "<vector>".
Strings Includes(const std::string& code) {
  static const std::regex include("(?:^|\n)[ \t]*#[ \t]*include[ \t]*(<[^>\n]*>|\"[^\"\n]*\")");
  Strings found;
  for (std::sregex_iterator it(code.begin(), code.end(), include), end; it != end; ++it) {
    found.push_back((*it)[1].str());
  }
  return found;
}

bool Matches(std::string_view text, const std::regex& pattern) {
  return std::regex_match(text.begin(), text.end(), pattern);
}

// Its place in kOrder, if it has one.
std::optional<std::ptrdiff_t> RankOf(std::string_view home) {
  const auto folder =
      std::ranges::find_if(kOrder, [&](const char* each) { return home.starts_with(each); });
  return folder == kOrder.end() ? std::nullopt : std::optional(folder - kOrder.begin());
}

bool PointsUpward(std::string_view home, std::string_view name) {
  const auto own = RankOf(home);
  return own && RankOf(AtHome(name).substr(1)) > own;
}

// Any folder may use paxos/check.h, which itself prints the values of any.
void CheckPlace(std::string_view path, Strings& out) {
  static const std::regex ordered("(paxos|net|service)/.*[.](h|cc)");
  if (Matches(path, ordered) && !path.starts_with("paxos/check.") && !RankOf(AtHome(path)))
    out.emplace_back("put it into one of the folders that tests/layering.cc has in their order");
}

void CheckIncludes(std::string_view path, const Strings& includes, Strings& out) {
  CheckPlace(path, out);
  const std::string home = AtHome(path);
  const auto part = std::ranges::find_if(
      Parts(), [&home](const Part& candidate) { return candidate.files.Has(home); });
  for (const std::string& name : includes) {
    if (part != Parts().end() && !Matches(name, part->includes) &&
        !Matches(AtHome(name), part->includes)) {
      out.push_back(part->name + " may not include " + name);
    }
    if (home.starts_with("paxos/") && path != "paxos/base/threads.h" &&
        path != "paxos/base/wakeups.h" && Matches(name, kImpureHeader)) {
      out.push_back("the core is pure and may not include " + name);
    }
    if (PointsUpward(home, name)) out.push_back("a lower folder may not include " + name);
    if (Matches(name, kUmbrellaHeader)) {
      out.push_back("include the specific headers instead of " + name);
    }
  }
}

// So each header is compiled alone once: the build looks only at those without a file of their
// name.
void CheckOwnHeader(std::string_view path, const Strings& includes, Strings& out) {
  if (!path.ends_with(".cc")) return;
  const std::string own = '"' + std::string(path.substr(0, path.size() - 3)) + ".h\"";
  const auto found = std::ranges::find(includes, own);
  if (found != includes.end() && found != includes.begin())
    out.push_back("include " + own + " first");
}

void CheckWords(std::string_view path, std::string_view code, Strings& out) {
  for (const Ban& ban : Bans()) {
    if (!ban.files.Has(path)) continue;
    for (const std::string& word : ban.words) {
      if (HasWord(code, word)) out.push_back("the word " + word + " is banned here");
    }
  }
}

// The layouts of snapshots are numbered by levels too, but depend on the state and not on the log.
// NOLINTNEXTLINE(bugprone-throwing-static-initialization): a test program may end for that
const Files kUnderNamedRules =
    Files({"lockservice/objects/.*"})
        .Except({"lockservice/objects/rules\\.h", "lockservice/objects/levels\\.h",
                 "lockservice/objects/layouts\\.cc"});

void CheckLevels(std::string_view path, const std::string& code, Strings& out) {
  static const std::regex condition(
      R"(levels(\(\))?\.(machine|core)\b|([<>]|[<>=!]=)\s*(\w+::)*k\w+Level\b|)"
      R"(\bk\w+Level\s*([<>]|[=!]=)|\blevel\s*([<>]|[<>=!]=)\s*\d)");
  std::smatch found;
  if (kUnderNamedRules.Has(path) && std::regex_search(code, found, condition))
    out.push_back("name this condition in lockservice/objects/rules.h: " + found.str());
}

// Whoever embeds the library has no lockd. Literals that follow each other are read as one.
void CheckMessages(std::string_view path, const std::string& code, Strings& out) {
  if (!path.starts_with("paxos/") && !path.starts_with("net/") && !path.starts_with("storage/") &&
      !path.starts_with("service/"))
    return;
  static const std::regex seam("\"\\s*\"");
  const std::string joined = std::regex_replace(code, seam, "");
  for (const std::string word : {"lockd", "lockctl", "cluster file", "cluster files"}) {
    if (HasWord(joined, word))
      out.push_back("the library may not speak of " + word +
                    ": see lockservice/lockd/help/own_words.h");
  }
}

// ---- comments -----------------------------------------------------------------------------------

// One pass over the text; each function moves `at_` past what it names.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : text_(text) {}

  std::string Run() {
    while (at_ < text_.size()) Step();
    return std::move(out_);
  }

 private:
  void Step() {
    if (Sees("//")) return BlankUntil("\n", 0);
    if (Sees("/*")) return BlankUntil("*/", 2);
    if (Sees("R\"") && !FollowsWord()) return CopyRawString();
    if (text_[at_] == '"') return CopyQuoted();
    // After a digit or a letter it separates digits, as in 1'000.
    if (text_[at_] == '\'' && !FollowsWord()) return CopyQuoted();
    Copy(1);
  }

  bool Sees(std::string_view token) const { return text_.substr(at_).starts_with(token); }
  bool FollowsWord() const { return at_ > 0 && IsWordCharacter(text_[at_ - 1]); }

  void Copy(size_t count) {
    out_ += text_.substr(at_, count);
    at_ = std::min(at_ + count, text_.size());
  }

  void BlankUntil(std::string_view end, size_t length) {
    // The opening "/*" is stepped over, so that "/*/" does not close itself.
    const size_t found = text_.find(end, at_ + 2);
    const size_t stop = found == std::string_view::npos ? text_.size() : found + length;
    for (; at_ < stop; ++at_) out_ += text_[at_] == '\n' ? '\n' : ' ';
  }

  void CopyQuoted() {
    const char quote = text_[at_];
    Copy(1);
    while (at_ < text_.size() && text_[at_] != quote && text_[at_] != '\n') {
      Copy(text_[at_] == '\\' ? 2 : 1);
    }
    Copy(1);
  }

  void CopyRawString() {
    const size_t open = text_.find('(', at_);
    if (open == std::string_view::npos) return Copy(2);
    std::string end = ")";
    end += text_.substr(at_ + 2, open - at_ - 2);
    end += '"';
    const size_t found = text_.find(end, open);
    Copy(found == std::string_view::npos ? text_.size() - at_ : found + end.size() - at_);
  }

  std::string_view text_;
  size_t at_ = 0;
  std::string out_;
};

}  // namespace

Files::Files(Patterns patterns) {
  for (const char* text : patterns) patterns_.push_back({text, std::regex(text)});
}

Files Files::And(Patterns patterns) const {
  Files more = *this;
  for (const char* text : patterns) more.patterns_.push_back({text, std::regex(text)});
  return more;
}

Files Files::Except(Patterns patterns) const {
  Files fewer = *this;
  for (const char* text : patterns)
    fewer.patterns_.push_back({.text = text, .regex = std::regex(text), .is_exception = true});
  return fewer;
}

bool Files::Has(std::string_view path) const {
  bool has = false;
  for (const Pattern& pattern : patterns_) {
    if (!Matches(path, pattern.regex)) continue;
    if (pattern.is_exception) return false;
    has = true;
  }
  return has;
}

Strings Files::Unmatched(const Strings& paths) const {
  Strings unmatched;
  for (const Pattern& pattern : patterns_) {
    const auto matches = [&](const std::string& path) { return Matches(path, pattern.regex); };
    if (std::ranges::none_of(paths, matches)) unmatched.push_back(pattern.text);
  }
  return unmatched;
}

const Files& PureLockService() {
  static const Files files =
      Files({"lockservice/protocol\\..*", "lockservice/objects/.*", "lockservice/client/.*",
             "lockservice/server/.*"})
          .Except({"lockservice/client/.*_io\\..*", "lockservice/server/.*_io\\..*"});
  return files;
}

Strings UnmatchedPatterns(const Strings& paths) {
  std::vector<const Files*> all = {&kUnderNamedRules};
  for (const Part& part : Parts()) all.push_back(&part.files);
  for (const Ban& ban : Bans()) all.push_back(&ban.files);
  Strings unmatched;
  for (const Files* files : all)
    for (const std::string& pattern : files->Unmatched(paths)) unmatched.push_back(pattern);
  return unmatched;
}

std::string WithoutComments(std::string_view text) { return Scanner(text).Run(); }

std::vector<std::string> Violations(std::string_view path, std::string_view text) {
  Strings out;
  if (path.ends_with(".h") || path.ends_with(".cc")) {
    const std::string code = WithoutComments(text);
    const Strings includes = Includes(code);
    CheckIncludes(path, includes, out);
    CheckOwnHeader(path, includes, out);
    CheckWords(AtHome(path), code, out);
    CheckLevels(path, code, out);
    CheckMessages(AtHome(path), code, out);
  }
  for (const std::string& word : kLeftForLater) {
    if (HasWord(text, word)) out.push_back("left for later: " + word);
  }
  if (Matches(path, kSystemHeader)) out.push_back("named like a header of the system");
  return out;
}

}  // namespace layering
