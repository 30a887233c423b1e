#include "lockservice/lockd/dev/welcome.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include <sstream>
#include <system_error>

namespace lockservice::dev {
namespace {

// Each example has a lock of its own, so that they can be tried in any order.
constexpr const char* kWelcome = R"text({opening} Its data and logs are in {folder}.

# Shell
{path}export LOCK_ENDPOINTS={endpoints}
lockctl run demo/shell -- sh -c 'echo "locked with token $LOCK_TOKEN"'

# Python, with redis-py
{python} -c 'import redis
r = redis.Redis(host="127.0.0.1", port={redis_port})
with r.lock("demo/python", timeout=30) as lock:
    print("locked with token", r.execute_command("FENCE", lock.name, lock.local.token))'

# Node 18 or newer
node --input-type=module -e 'const call = async (verb, body) => (await fetch(
  "http://{http}/api/v1/" + verb, {{method: "POST", body: new URLSearchParams(body)}})).json();
const {{name, token}} = await call("acquire", {{name: "demo/node", ttl: "30s", wait: "30s"}});
console.log("locked with token", token);
await call("release", {{name, token}});'

# curl: this lock stays for five minutes, so that the console has something to show
curl -d name=demo/curl -d ttl=5m http://{http}/api/v1/acquire

The console is at http://{http}/

{table}
Kill a server with `kill -9 PID`, and watch: it is started again after a few seconds. Ctrl-C ends all.)text";

std::string ForTheShell(const std::string& word) {
  constexpr const char* kHarmless =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+";
  if (word.find_first_not_of(kHarmless) == std::string::npos) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? "'\\''" : std::string(1, c);
  return quoted + "'";
}

// The line that lets a shell find the lockctl beside lockd. It is empty if a shell finds that one.
std::string PathToLockctl(const std::filesystem::path& lockd) {
  const std::filesystem::path beside = lockd.parent_path() / "lockctl";
  if (access(beside.c_str(), X_OK) != 0) return "";
  const char* const variable = std::getenv("PATH");
  std::istringstream folders(variable == nullptr ? "" : variable);
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::filesystem::path found = std::filesystem::path(folder) / "lockctl";
    if (access(found.c_str(), X_OK) != 0) continue;
    std::error_code error;
    if (std::filesystem::equivalent(found, beside, error)) return "";
    break;
  }
  return "export PATH=" + ForTheShell(lockd.parent_path()) + ":\"$PATH\"\n";
}

// The python3 of pyenv, conda or a virtual environment does not see Debian's packages.
const char* PythonWithRedis() {
  return access("/usr/lib/python3/dist-packages/redis", F_OK) == 0 ? "/usr/bin/python3" : "python3";
}

std::string TableOf(const std::list<ServerProcess>& servers) {
  constexpr const char* kRow = "{:<8}{:<9}{:<17}{:<17}{:<17}{}\n";
  std::string table = fmt::format(kRow, "SERVER", "PID", "LOCKCTL", "REDIS", "HTTP", "ZOOKEEPER");
  for (const ServerProcess& server : servers) {
    const Place& place = server.place();
    table += fmt::format(kRow, place.name, server.pid(), ShortText(place.client),
                         ShortText(place.redis), ShortText(place.http), ShortText(place.zookeeper));
  }
  return table;
}

}  // namespace

std::string Welcome(const std::filesystem::path& program, const Folder& folder,
                    const std::list<ServerProcess>& servers) {
  std::string endpoints;
  for (const ServerProcess& server : servers)
    endpoints += (endpoints.empty() ? "" : ",") + ShortText(server.place().client);
  const std::string opening =
      folder.is_new() ? fmt::format("A new cluster of {} is ready.", servers.size())
                      : fmt::format("The cluster of {} is ready again.", servers.size());
  const Place& first = servers.front().place();
  return fmt::format(
      kWelcome, fmt::arg("opening", opening), fmt::arg("folder", folder.path().string()),
      fmt::arg("endpoints", endpoints), fmt::arg("path", PathToLockctl(program)),
      fmt::arg("python", PythonWithRedis()), fmt::arg("redis_port", first.redis.port),
      fmt::arg("http", ShortText(first.http)), fmt::arg("table", TableOf(servers)));
}

}  // namespace lockservice::dev
