// The parameters of a call, from its query and from its body, which is JSON or a form. A handler
// reads all that it needs, and then asks for the first mistake. After one, the values mean nothing.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/doors/http/message.h"
#include "lockservice/objects/exclusive.h"

namespace lockservice::doors::http {

// The members of a JSON object as a form would have them: a list repeats its name, and null is left
// out. An object in `checks` or `writes` stays JSON text. kInvalidArgument says what is wrong.
// `blank` gets the names that are null, or an empty list of anything but such objects.
paxos::Result<Fields> ParseJsonFields(std::string_view text, std::vector<std::string>& blank);
// For a field that is not part of a JSON list. Taken as one name, "ann,bob" would lock neither.
paxos::Status CheckNotJoined(const Field& field);

// "checks[2]"
std::string PlaceInList(std::string_view list, std::size_t index);

class Parameters {
 public:
  Parameters() = default;
  // A parameter that is not `known` is a mistake.
  Parameters(const HttpRequest& request, std::span<const std::string_view> known);

  [[nodiscard]] const paxos::Status& mistake() const { return mistake_; }
  void Refuse(std::string why);
  // For a condition. A script that has not got its lock has null for a token, and must not write.
  void RefuseIfBlank(std::string_view name);

  // Each gives nothing if the parameter is absent.
  std::optional<std::string> Text(std::string_view name);
  // From `name`, or from `name`_hex.
  std::optional<std::string> Bytes(std::string_view name);
  std::optional<std::uint64_t> Number(std::string_view name, std::uint64_t least,
                                      std::uint64_t most);
  std::optional<std::chrono::milliseconds> Duration(std::string_view name);
  // The index of the value.
  std::optional<std::size_t> Choice(std::string_view name,
                                    std::span<const std::string_view> values);
  // "?tree" is true.
  bool Flag(std::string_view name);
  // Calls `read` with the members of each JSON object of a list. Their mistakes become ours.
  void ForEachObject(std::string_view name, std::span<const std::string_view> known,
                     const std::function<void(Parameters&)>& read);

  // These are required.
  std::string LockName();
  std::vector<std::string> LockNames();  // from `name` or `names`; one at least
  // The same, but it also takes all the ways in which a grant spells its names, if they agree.
  std::vector<std::string> GrantNames();
  Token GrantToken();

  // Of a page.
  std::size_t Limit();

 private:
  void Add(paxos::Result<Fields> fields);
  void RefuseJoined();
  void DropTextBesideHex(const std::string& name);
  void RefuseUnknown(std::span<const std::string_view> known);
  std::vector<std::string> AllBytes(std::string_view name);
  void RefuseValue(std::string_view name, std::string_view why);

  Fields fields_;
  std::vector<std::string> blank_;
  paxos::Status mistake_;
};

}  // namespace lockservice::doors::http
