// Closed-loop load on one Redis server: each client has a connection and one command under way.
//
//   redis_bench PORT put|lock|contend|get CLIENTS WARM_UP_S MEASURED_S [PREFIX_OF_LOCKS]
//
// A lock is Redis' own recipe for a single server: SET with NX and a time to live, and a script
// that deletes the key if it still holds the client's token.
#include <hiredis/hiredis.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <memory>

#include "closed_loop.h"

namespace {

using peers::Clock;
using peers::Die;
using Reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

constexpr const char* kReleaseScript =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

// Whoever finds the lock taken asks again after this time: Redis has no queue for it.
constexpr auto kAskAgainAfter = std::chrono::milliseconds(1);

class Client {
 public:
  Client(peers::ClosedLoop& loop, const std::string& workload, std::size_t number, int port,
         const std::string& prefix)
      : loop_(loop),
        workload_(workload),
        number_(number),
        lock_(prefix + (workload == "contend" ? "contended" : std::to_string(number))),
        token_("token-" + std::to_string(number)),
        redis_(redisConnect("127.0.0.1", port)) {
    if (redis_ == nullptr || redis_->err != 0) Die("no connection");
    const int on = 1;
    ::setsockopt(redis_->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    const Reply loaded(
        static_cast<redisReply*>(redisCommand(redis_, "SCRIPT LOAD %s", kReleaseScript)),
        freeReplyObject);
    if (loaded == nullptr || loaded->type != REDIS_REPLY_STRING) Die("the script was not taken");
    release_ = loaded->str;
  }
  ~Client() { redisFree(redis_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  [[nodiscard]] int fd() const { return redis_->fd; }

  void Begin() {
    begun_ = Clock::now();
    Ask();
  }

  void AskAgainIfDue() {
    if (asks_again_at_ == Clock::time_point{} || Clock::now() < asks_again_at_) return;
    asks_again_at_ = {};
    Ask();
  }

  void OnReadable() {
    void* reply = nullptr;
    if (redisBufferRead(redis_) != REDIS_OK) Die(redis_->errstr);
    if (redisGetReplyFromReader(redis_, &reply) != REDIS_OK) Die(redis_->errstr);
    if (reply != nullptr) OnReply(*Reply(static_cast<redisReply*>(reply), freeReplyObject));
  }

 private:
  [[nodiscard]] std::string KeyOf(long put) const {
    return "k/" + std::to_string(number_) + "/" + std::to_string(put);
  }

  void Ask() {
    if (workload_ == "put") {
      redisAppendCommand(redis_, "SET %s vvvvvvvvvvvvvvvvvvvvvvvv", KeyOf(++puts_).c_str());
    } else if (workload_ == "get") {
      redisAppendCommand(redis_, "GET %s", KeyOf(1).c_str());
    } else if (holds_) {
      redisAppendCommand(redis_, "EVALSHA %s 1 %s %s", release_.c_str(), lock_.c_str(),
                         token_.c_str());
    } else {
      redisAppendCommand(redis_, "SET %s %s NX PX 30000", lock_.c_str(), token_.c_str());
    }
    for (int is_written = 0; is_written == 0;)
      if (redisBufferWrite(redis_, &is_written) != REDIS_OK) Die(redis_->errstr);
  }

  void OnReply(const redisReply& reply) {
    if (reply.type == REDIS_REPLY_ERROR) {
      loop_.NoteError();
      asks_again_at_ = Clock::now() + kAskAgainAfter;
      return;
    }
    const bool is_lock = workload_ == "lock" || workload_ == "contend";
    if (is_lock && !holds_ && reply.type == REDIS_REPLY_NIL) {
      asks_again_at_ = Clock::now() + kAskAgainAfter;
      return;
    }
    if (is_lock) holds_ = !holds_;
    if (holds_) return Ask();
    loop_.Note(number_, begun_);
    Begin();
  }

  peers::ClosedLoop& loop_;
  const std::string workload_;
  const std::size_t number_;
  const std::string lock_;
  const std::string token_;
  redisContext* const redis_;
  std::string release_{};
  Clock::time_point begun_{};
  Clock::time_point asks_again_at_{};
  long puts_ = 0;
  bool holds_ = false;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 6 && argc != 7)
    Die("usage: redis_bench PORT WORKLOAD CLIENTS WARM_UP_S MEASURED_S [PREFIX_OF_LOCKS]");
  const std::string prefix = argc == 7 ? argv[6] : "lock/";
  const std::size_t count = std::stoul(argv[3]);
  const peers::Load load{"redis", argv[2], count, count, std::stod(argv[4]), std::stod(argv[5])};
  peers::ClosedLoop loop(load);
  std::vector<std::unique_ptr<Client>> clients;
  std::vector<pollfd> sockets;
  for (std::size_t i = 0; i < count; ++i) {
    clients.push_back(std::make_unique<Client>(loop, load.workload, i, std::stoi(argv[1]), prefix));
    sockets.push_back({.fd = clients[i]->fd(), .events = POLLIN, .revents = 0});
  }
  for (const auto& client : clients) client->Begin();
  while (!loop.IsOver()) {
    ::poll(sockets.data(), sockets.size(), 1);
    for (std::size_t i = 0; i < count; ++i) {
      if ((sockets[i].revents & (POLLIN | POLLERR | POLLHUP)) != 0) clients[i]->OnReadable();
      clients[i]->AskAgainIfDue();
    }
  }
  loop.Print();
  return 0;
}
