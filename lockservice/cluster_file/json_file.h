// What the cluster file and the access file share: they are small JSON files that people write, and
// an error names the field, as in "nodes[1].peer: is missing", and its place.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace lockservice {

// Its bytes. kInvalidArgument: it is larger than 1 MiB.
paxos::Result<std::string> ReadSettingsFile(const std::string& path);

// ", line 6, column 20" for "nodes[1].peer: ...", or for what is around it, if it is missing there.
std::string PlaceOfError(std::string_view text, const paxos::Status& error);

// Reads the members of one JSON object. The first error sticks, and a member that is not among
// `fields` is one.
class ObjectReader {
 public:
  ObjectReader(const boost::json::value& value, std::string path,
               std::initializer_list<std::string_view> fields);

  [[nodiscard]] bool Has(std::string_view field) const;
  // It is an error if the member is missing.
  const boost::json::value* Member(std::string_view field);
  std::uint64_t Number(std::string_view field);
  bool Flag(std::string_view field);
  std::string Text(std::string_view field);  // without the spaces around it
  const boost::json::array* Array(std::string_view field);

  void Fail(std::string_view field, std::string_view why);
  [[nodiscard]] const paxos::Status& status() const { return status_; }

 private:
  const boost::json::object* object_ = nullptr;
  std::string path_;
  paxos::Status status_;
};

}  // namespace lockservice
