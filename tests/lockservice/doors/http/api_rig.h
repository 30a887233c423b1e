// What the tests of our own API share.
#pragma once

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <boost/json/value_to.hpp>

#include "tests/lockservice/doors/http/http_rig.h"

namespace lockservice::doors::http {

// The value at a JSON pointer such as "/holders/0/note". It throws if there is none.
template <class T = std::string>
T JsonAt(const Received& response, const std::string& pointer) {
  return boost::json::value_to<T>(boost::json::parse(response.body).at_pointer(pointer));
}

// That field of each entry of a list, with spaces between them.
inline std::string JsonColumn(const Received& response, const char* list, const char* field) {
  std::string column;
  const boost::json::value body = boost::json::parse(response.body);
  for (const boost::json::value& entry : body.at(list).as_array())
    column += (column.empty() ? "" : " ") + std::string(entry.at(field).as_string());
  return column;
}

class ApiRig : public testing::Test {
 protected:
  Received Post(const std::string& call, const std::string& body) {
    return rig.Ask("POST", "/api/v1/" + call, body, headers);
  }
  Received Get(const std::string& call) { return rig.Ask("GET", "/api/v1/" + call, "", headers); }
  // The connection stays open.
  HttpRig::Client Begin(const std::string& method, const std::string& call) {
    HttpRig::Client client = rig.Connect();
    client.Send(RequestText(method, "/api/v1/" + call, "", headers));
    return client;
  }
  // Gives "&token=7".
  std::string Hold(const std::string& parameters) {
    return "&token=" + std::to_string(JsonAt<std::uint64_t>(Post("acquire", parameters), "/token"));
  }
  // Grants to a native session, and releases again.
  void Churn(const std::string& name, int times = 1) {
    for (int i = 0; i < times; ++i) {
      const Token token = std::get<Granted>(*rig.gateway.Native(Acquire{name})).token;
      rig.gateway.Native(Release{name, {}, token});
    }
  }

  HttpRig rig;
  std::string headers;  // of every request
};

}  // namespace lockservice::doors::http
