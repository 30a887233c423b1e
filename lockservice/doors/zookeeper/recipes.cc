#include "lockservice/doors/zookeeper/recipes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "lockservice/doors/zookeeper/tree.h"
#include "lockservice/objects/keys/recipes.h"

namespace lockservice::doors::zookeeper {
namespace {

// Recipes pass over the nodes of other recipes, and readers over those of readers. So a placeholder
// ends as a writer's node of the same recipe does.
struct Recipe {
  std::string_view ending;
  std::string_view of_writers;
};
constexpr auto kRecipes = std::to_array<Recipe>({
    {"lock-", "lock-"},    // Curator's mutex and selector, and go-zookeeper
    {"latch-", "latch-"},  // Curator's LeaderLatch
    {kCuratorReader, kCuratorWriter},
    {kCuratorWriter, kCuratorWriter},
    {kKazooWriter, kKazooWriter},
    {"__rlock__", kKazooWriter},
});

// "block-" and "dataBlock-" are no locks, but "dblock-" and "writelock-" are.
bool EndsInAnotherWord(std::string_view stem) {
  stem.remove_suffix(1);
  const std::size_t before = stem.find_last_not_of("abcdefghijklmnopqrstuvwxyz");
  std::string word(stem.substr(before + 1));
  // "3fa9b" and "3FA9B" before "lock-" are ids, and "DB" an abbreviation.
  const auto is = [stem](int (*kind)(int), std::size_t at) {
    return at < stem.size() && kind(static_cast<unsigned char>(stem[at])) != 0;
  };
  if (is(std::isdigit, before) || (is(std::isupper, before) && is(std::isdigit, before - 1)))
    return false;
  if (is(std::isupper, before) && !is(std::isupper, before - 1))
    word.insert(0, 1, static_cast<char>(std::tolower(stem[before])));
  return word == "block" || word == "clock" || word == "unlock" || word == "deadlock";
}

constexpr std::string_view kOfAnId = "0123456789abcdefABCDEF-";

// Unlike "db-2024-01-15", it has eight hex digits in a row, with a letter among them.
bool LooksRandom(std::string_view run) {
  constexpr std::size_t kInARow = 8;
  for (std::size_t at = 0; at + kInARow <= run.size(); ++at) {
    const std::string_view piece = run.substr(at, kInARow);
    if (piece.find('-') == std::string_view::npos && !NumberInValue(piece)) return true;
  }
  return false;
}

// A hand-written recipe may filter by its own stem, so the placeholder copies that. But a client
// looks for its node by an id after a lost connection, and must not find the placeholder.
std::string StemOfPlaceholder(std::string stem, bool (*may_be_id)(std::string_view) = nullptr) {
  constexpr std::size_t kIdBytesMin = 12;
  for (std::size_t at = 0; at < stem.size(); ++at) {
    const std::size_t end = std::min(stem.find_first_not_of(kOfAnId, at), stem.size());
    // "node-ID" keeps the last letters of its word.
    if (at > 0 && std::isalpha(static_cast<unsigned char>(stem[at - 1])) != 0 &&
        stem.find('-', at) < at + 5)
      at = stem.find('-', at);
    const bool is_id =
        end >= at + kIdBytesMin && (may_be_id == nullptr || may_be_id(stem.substr(at, end - at)));
    for (; at < end; ++at) {
      if (is_id && stem[at] != '-') stem[at] = '0';
    }
  }
  return stem;
}

// A process id, a short hash or a ULID has several digits, unlike the name of a lock such as
// "job1". A bare number may be a thread's id, however short it is.
std::string WithoutNumberedWords(std::string stem) {
  constexpr std::ptrdiff_t kDigitsOfAnId = 3;
  const auto is_in_word = [](unsigned char c) { return std::isalnum(c) != 0; };
  const auto is_digit = [](unsigned char c) { return std::isdigit(c) != 0; };
  for (auto word = stem.begin(); word != stem.end();) {
    const auto end = std::find_if_not(word, stem.end(), is_in_word);
    if (std::count_if(word, end, is_digit) >= std::min(kDigitsOfAnId, end - word))
      std::replace_if(word, end, is_digit, '0');
    word = std::find_if(end, stem.end(), is_in_word);
  }
  return stem;
}

// A recipe may filter by the name of its lock, so what the lock's path has too is no id. These are
// the path's words, and the numbers within them.
std::string WithWordsOfLock(std::string blanked, std::string_view stem, std::string_view lock) {
  const auto restore = [&](int (*is_in_word)(int)) {
    const auto continues = [=](std::string_view text, std::size_t at) {
      return at < text.size() && is_in_word(static_cast<unsigned char>(text[at])) != 0;
    };
    const auto is_digit = [stem](std::size_t at) {
      return at < stem.size() && stem[at] >= '0' && stem[at] <= '9';
    };
    for (std::size_t begin = 0, end = 0; begin < lock.size(); begin = ++end) {
      while (continues(lock, end)) ++end;
      const std::string_view word = lock.substr(begin, end - begin);
      if (word.empty()) continue;
      for (std::size_t at = stem.find(word); at != std::string_view::npos;
           at = stem.find(word, at + 1)) {
        const bool is_short = word.size() < 3;  // it occurs in any long id
        const bool is_part = is_short ? continues(stem, at - 1) || continues(stem, at + word.size())
                                      : is_digit(at - 1) || is_digit(at + word.size());
        if (!is_part) blanked.replace(at, word.size(), word);
      }
    }
  };
  restore(std::isalnum);
  restore(std::isdigit);
  return blanked;
}

// Readers pass over readers. Only an id may stand between "read" and "lock-", and `blanked` shows
// where the ids are. The "read" in a lock's name, such as "mark-read", means no reader.
std::string AsOfAWriter(std::string stem, std::string_view blanked, std::string_view lock) {
  const std::string_view name = lock.substr(lock.rfind('/') + 1);
  for (const auto& [read, write] : {std::pair{"read", "write"}, std::pair{"READ", "WRITE"}}) {
    const std::size_t at = blanked.rfind(read);
    if (at == std::string::npos ||
        (at > 0 && std::isalpha(static_cast<unsigned char>(stem[at - 1])) != 0) ||
        (name != read && stem.starts_with(name) && at + 4 <= name.size()))
      continue;
    const std::size_t rest = blanked.find_first_not_of("0abcdefABCDEF-_", at + 4);
    if (rest != std::string::npos && blanked.substr(rest) == "lock-")
      return stem.replace(at, 4, write);
  }
  return stem;
}

// Some recipes know their node by the id of its session, which is much shorter than in ZooKeeper.
std::string WithoutSessionId(std::string stem, LeaseId session) {
  const auto blank = [&stem](const std::string& id, int (*continues_id)(int)) {
    const auto is_border = [&](std::size_t at) {
      return at >= stem.size() || stem[at] == 'x' ||
             continues_id(static_cast<unsigned char>(stem[at])) == 0;
    };
    for (std::size_t at = stem.find(id); at != std::string::npos; at = stem.find(id, at + 1)) {
      if (is_border(at - 1) && is_border(at + id.size()))
        stem.replace(at, id.size(), id.size(), '0');
    }
  };
  blank(std::to_string(session.value()), std::isdigit);
  blank(fmt::format("{:x}", session.value()), std::isalnum);
  return stem;
}

}  // namespace

std::string LockOf(std::string_view name) { return std::string(PathOf(ParentOf(name))); }

std::optional<KeyClaim> ClaimOfContender(std::string_view beginning, LeaseId session) {
  const std::string_view stem = beginning.substr(beginning.rfind('/') + 1);
  for (const Recipe& recipe : kRecipes) {
    if (!stem.ends_with(recipe.ending) || EndsInAnotherWord(stem)) continue;
    std::string own(stem.substr(0, stem.size() - recipe.ending.size()));
    own += recipe.of_writers;
    const std::string lock = LockOf(beginning);
    const std::string blanked =
        WithoutNumberedWords(WithoutSessionId(StemOfPlaceholder(own), session));
    // A longer path is refused later, and comparing its words could take long.
    std::string placeholder = beginning.size() > kNameBytesMax
                                  ? blanked
                                  : AsOfAWriter(WithWordsOfLock(blanked, own, lock), blanked, lock);
    // The session's id can equal a number in the path by chance.
    if (!stem.starts_with(lock.substr(lock.rfind('/') + 1)))
      placeholder = WithoutSessionId(placeholder, session);
    if (lockservice::detail::IsNamedByALibrary(stem) && stem != recipe.ending)
      placeholder = "held-at-another-door-" + std::string(recipe.of_writers);
    return KeyClaim{lock, std::string(ParentOf(beginning)) + '/' + placeholder};
  }
  return std::nullopt;
}

std::optional<std::string> AliasOf(const KeyRecord& placeholder, const KeyRecord& contender) {
  const std::size_t parent = contender.name.rfind('/') + 1;
  if (std::min(contender.name.size(), placeholder.name.size()) < parent + kSequenceDigits)
    return std::nullopt;
  const std::string stem =
      contender.name.substr(parent, contender.name.size() - parent - kSequenceDigits);
  if (lockservice::detail::IsNamedByALibrary(stem)) return std::nullopt;
  const std::string lock = LockOf(contender.name);
  const std::string without_ids =
      WithoutSessionId(StemOfPlaceholder(stem, LooksRandom), contender.lease);
  const std::string alias = AsOfAWriter(WithWordsOfLock(without_ids, stem, lock),
                                        WithoutNumberedWords(StemOfPlaceholder(without_ids)), lock);
  const std::string beginning = contender.name.substr(0, parent) + alias;
  if (placeholder.name.starts_with(beginning)) return std::nullopt;
  return fmt::format("{}{:010}", beginning, SequenceOf(contender.name) - 1);
}

std::string_view RecipeOf(const KeyRecord& node) {
  return node.HasClaim() ? lockservice::detail::RoleOfNode(node.name).recipe : "";
}

std::string TranslatedName(const KeyRecord& contender, std::string_view recipe) {
  return std::string(contender.name).insert(contender.name.size() - kSequenceDigits, recipe);
}

std::int64_t SequenceOf(std::string_view name) {
  return NumberInValue(name.substr(name.size() - std::min(name.size(), kSequenceDigits)))
      .value_or(-1);
}

bool MayBeContender(std::string_view name) {
  return name.size() > kSequenceDigits &&
         ClaimOfContender(name.substr(0, name.size() - kSequenceDigits)).has_value();
}

}  // namespace lockservice::doors::zookeeper
