#include "lockservice/access/rules.h"

#include <algorithm>
#include <cctype>
#include <iterator>
#include <set>
#include <utility>

#include "lockservice/access/secrets.h"
#include "lockservice/cluster_file/json_file.h"
#include "lockservice/cluster_file/json_text.h"

namespace lockservice {
namespace {

using Texts = std::vector<std::string>;

std::string ElementOf(std::string_view list, std::size_t at) {
  return std::string(list) + "[" + std::to_string(at) + "]";
}

// Empty if the field is missing.
Texts ReadTexts(ObjectReader& reader, std::string_view field) {
  Texts texts;
  const boost::json::array* list = reader.Has(field) ? reader.Array(field) : nullptr;
  for (std::size_t i = 0; list != nullptr && i < list->size(); ++i) {
    const boost::json::string* text = (*list)[i].if_string();
    if (text == nullptr) reader.Fail(ElementOf(field, i), "must be a text");
    texts.push_back(text == nullptr ? "" : std::string(text->data(), text->size()));
  }
  return texts;
}

Texts ReadPrefixes(ObjectReader& reader, std::string_view field) {
  Texts prefixes = ReadTexts(reader, field);
  for (std::size_t i = 0; i < prefixes.size(); ++i) {
    if (prefixes[i].size() > kNameBytesMax) {
      reader.Fail(ElementOf(field, i), "is longer than any name, which has at most " +
                                           std::to_string(kNameBytesMax) + " bytes");
    }
    if (prefixes[i].ends_with('*'))
      reader.Fail(ElementOf(field, i), R"(is a prefix, so leave the * out; "" means all names)");
  }
  return prefixes;
}

// As the lists of Rights are.
Texts UnionOf(Texts some, const Texts& others) {
  some.insert(some.end(), others.begin(), others.end());
  std::sort(some.begin(), some.end());
  Texts shortest;
  for (std::string& prefix : some) {
    if (shortest.empty() || !prefix.starts_with(shortest.back()))
      shortest.push_back(std::move(prefix));
  }
  return shortest;
}

Rights ReadRights(ObjectReader& reader, const Rights& of_everybody) {
  Rights rights;
  rights.take = UnionOf(ReadPrefixes(reader, "take"), of_everybody.take);
  rights.breaks = UnionOf(ReadPrefixes(reader, "break"), of_everybody.breaks);
  rights.read = UnionOf(ReadPrefixes(reader, "read"), of_everybody.read);
  rights.read = UnionOf(UnionOf(rights.read, rights.take), rights.breaks);
  const bool administers = reader.Has("administer") && reader.Flag("administer");
  return administers || of_everybody.administers ? Rights::All() : rights;
}

bool IsUserName(std::string_view name) {
  const auto is_fine = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.' || c == '@';
  };
  return !name.empty() && name.size() <= kUserBytesMax &&
         std::all_of(name.begin(), name.end(), is_fine);
}

// Adds users to rules, and sees to it that no two can be taken for each other.
class UserReader {
 public:
  explicit UserReader(Rules& rules) : rules_(rules) {}

  paxos::Status Add(const boost::json::value& value, std::string path) {
    ObjectReader reader(value, std::move(path),
                        {"name", "tokens", "certificate", "read", "take", "break", "administer"});
    const std::string name = ReadName(reader);
    UserRule& user = rules_.users[name];
    user.token_digests = ReadDigests(reader);
    user.has_certificate = reader.Has("certificate") && reader.Flag("certificate");
    user.rights = ReadRights(reader, rules_.anonymous);
    return reader.status();
  }

 private:
  std::string ReadName(ObjectReader& reader) {
    std::string name = reader.Text("name");
    if (!IsUserName(name))
      reader.Fail("name", "must be 1 to 128 letters, digits and the signs - _ . @");
    if (rules_.users.contains(name)) reader.Fail("name", "is that of an earlier user");
    if (!owners_.insert(OwnerFor(name)).second)
      reader.Fail("name", "has the same short digest as another name; choose a different one");
    return name;
  }

  // An error does not quote the text, which may be the token itself.
  Texts ReadDigests(ObjectReader& reader) {
    Texts digests = ReadTexts(reader, "tokens");
    for (std::size_t i = 0; i < digests.size(); ++i) {
      digests[i] = ParseDigest(digests[i]).value_or("");
      if (digests[i].empty()) {
        reader.Fail(ElementOf("tokens", i),
                    "must be the digest that `lockd token` prints: sha256: and 64 hexadecimal "
                    "digits");
      }
      if (!digests_.insert(digests[i]).second)
        reader.Fail(ElementOf("tokens", i), "is in this file twice");
    }
    return digests;
  }

  Rules& rules_;
  std::set<std::string> digests_;
  std::set<SessionOwner> owners_{OwnerFor(""), OwnerFor(kServerUser)};
};

}  // namespace

paxos::Result<Rules> ParseRules(std::string_view text) {
  const paxos::Result<boost::json::value> value = ParseJson(text);
  if (!value.has_value()) return value.error().Annotate("the file: is not JSON");
  ObjectReader file(*value, "", {"anonymous", "users"});
  const boost::json::value* anonymous = file.Has("anonymous") ? file.Member("anonymous") : nullptr;
  const boost::json::array* users = file.Has("users") ? file.Array("users") : nullptr;
  if (!file.status().ok()) return file.status();
  Rules rules;
  if (anonymous != nullptr) {
    ObjectReader reader(*anonymous, "anonymous", {"read", "take", "break", "administer"});
    rules.anonymous = ReadRights(reader, {});
    if (!reader.status().ok()) return reader.status();
  }
  UserReader reader(rules);
  for (std::size_t i = 0; users != nullptr && i < users->size(); ++i) {
    if (paxos::Status added = reader.Add((*users)[i], ElementOf("users", i)); !added.ok())
      return added;
  }
  return rules;
}

paxos::Result<Rules> ReadRules(const std::string& path) {
  const paxos::Result<std::string> text = ReadSettingsFile(path);
  if (!text.has_value()) return text.error().Annotate("access file " + path);
  paxos::Result<Rules> rules = ParseRules(*text);
  if (rules.has_value()) return rules;
  return rules.error().Annotate("access file " + path + PlaceOfError(*text, rules.error()));
}

// No prefix begins with another one, so only the last one that is not above the name can fit.
bool LiesWithin(std::string_view name, const std::vector<std::string>& prefixes) {
  const auto above = std::upper_bound(prefixes.begin(), prefixes.end(), name);
  return above != prefixes.begin() && name.starts_with(*std::prev(above));
}

Rights detail::SumOfRights(const Rights& some, const Rights& others) {
  return {UnionOf(some.read, others.read), UnionOf(some.take, others.take),
          UnionOf(some.breaks, others.breaks), some.administers || others.administers};
}

}  // namespace lockservice
