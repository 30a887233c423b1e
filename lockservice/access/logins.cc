#include "lockservice/access/logins.h"

#include <utility>

namespace lockservice::detail {

std::vector<Caller> LoginsOf(Caller caller) {
  std::vector<Caller> logins;
  if (const auto earlier = std::exchange(caller.earlier, nullptr)) logins = earlier->callers;
  if (!caller.user.empty()) logins.push_back(std::move(caller));
  return logins;
}

void AddLogin(Caller& caller, Caller newest) {
  std::vector<Caller> logins = LoginsOf(caller);
  std::erase_if(logins, [&newest](const Caller& login) {
    return login.is_server ||
           (login.user == newest.user && login.token_digest == newest.token_digest);
  });
  caller = std::move(newest);
  if (!logins.empty())
    caller.earlier = std::make_shared<EarlierLogins>(EarlierLogins{std::move(logins)});
}

}  // namespace lockservice::detail
