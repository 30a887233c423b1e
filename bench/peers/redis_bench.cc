// Closed-loop load on one Redis server: each client has a connection and one command under way.
//
//   redis_bench PORT put|lock|long|contend|get CLIENTS WARM_UP_S MEASURED_S [PREFIX_OF_LOCKS [CA]]
//
// With CA, the file of an authority, the connections have TLS.
//
// A lock is Redis' own recipe for a single server: SET with NX and a time to live, and a script
// that deletes the key if it still holds the client's token. With `long`, that has 64 KiB.
#include <hiredis/hiredis.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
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

constexpr std::size_t kLongBytes = std::size_t{64} * 1024;

// Null without a file.
SSL_CTX* TlsTrusting(const char* authority) {
  if (authority == nullptr) return nullptr;
  SSL_CTX* const context = SSL_CTX_new(TLS_client_method());
  if (SSL_CTX_load_verify_locations(context, authority, nullptr) != 1) Die("no authority in CA");
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_read_ahead(context, 1);  // one system call for a reply, as without TLS
  return context;
}

// Debian's hiredis has no TLS, so it then only formats and parses.
class Client {
 public:
  Client(const std::string& workload, std::size_t number, int port, const std::string& prefix,
         SSL_CTX* tls)
      : workload_(workload),
        number_(number),
        lock_(prefix + (workload == "contend" ? "contended" : std::to_string(number))),
        token_(workload == "long" ? std::string(kLongBytes, 't')
                                  : "token-" + std::to_string(number)),
        redis_(redisConnect("127.0.0.1", port)),
        tls_(tls != nullptr ? SSL_new(tls) : nullptr, SSL_free) {
    if (redis_ == nullptr || redis_->err != 0) Die("no connection");
    const int on = 1;
    ::setsockopt(redis_->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (tls_ != nullptr && (SSL_set_fd(tls_.get(), fd()) != 1 || SSL_connect(tls_.get()) != 1))
      Die("no TLS handshake");
    redisAppendCommand(redis_, "SCRIPT LOAD %s", kReleaseScript);
    Write();
    Reply loaded = Read();
    while (loaded == nullptr) loaded = Read();
    if (loaded->type != REDIS_REPLY_STRING) Die("the script was not taken");
    release_ = loaded->str;
  }
  ~Client() { redisFree(redis_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  [[nodiscard]] int fd() const { return redis_->fd; }

  void Join(peers::ClosedLoop& loop) {
    loop_ = &loop;
    Begin();
  }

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
    if (const Reply reply = Read()) OnReply(*reply);
  }

 private:
  // Null: the reply is not whole yet.
  Reply Read() {
    if (tls_ != nullptr) {
      char bytes[16 * 1024];
      std::size_t got = 0;
      if (SSL_read_ex(tls_.get(), bytes, sizeof bytes, &got) != 1) Die("TLS has ended");
      redisReaderFeed(redis_->reader, bytes, got);
    } else if (redisBufferRead(redis_) != REDIS_OK) {
      Die(redis_->errstr);
    }
    void* reply = nullptr;
    if (redisGetReplyFromReader(redis_, &reply) != REDIS_OK) Die(redis_->errstr);
    return {static_cast<redisReply*>(reply), freeReplyObject};
  }

  void Write() {
    if (tls_ != nullptr) {
      if (SSL_write(tls_.get(), redis_->obuf, static_cast<int>(sdslen(redis_->obuf))) <= 0)
        Die("TLS has ended");
      return sdssetlen(redis_->obuf, 0);
    }
    for (int is_written = 0; is_written == 0;)
      if (redisBufferWrite(redis_, &is_written) != REDIS_OK) Die(redis_->errstr);
  }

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
    Write();
  }

  void OnReply(const redisReply& reply) {
    if (reply.type == REDIS_REPLY_ERROR) {
      loop_->NoteError();
      asks_again_at_ = Clock::now() + kAskAgainAfter;
      return;
    }
    const bool is_lock = workload_ != "put" && workload_ != "get";
    if (is_lock && !holds_ && reply.type == REDIS_REPLY_NIL) {
      asks_again_at_ = Clock::now() + kAskAgainAfter;
      return;
    }
    if (is_lock) holds_ = !holds_;
    if (holds_) return Ask();
    loop_->Note(number_, begun_);
    Begin();
  }

  peers::ClosedLoop* loop_ = nullptr;
  const std::string workload_;
  const std::size_t number_;
  const std::string lock_;
  const std::string token_;
  redisContext* const redis_;
  const std::unique_ptr<SSL, decltype(&SSL_free)> tls_;
  std::string release_{};
  Clock::time_point begun_{};
  Clock::time_point asks_again_at_{};
  long puts_ = 0;
  bool holds_ = false;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc < 6 || argc > 8)
    Die("usage: redis_bench PORT WORKLOAD CLIENTS WARM_UP_S MEASURED_S [PREFIX_OF_LOCKS [CA]]");
  const std::string prefix = argc >= 7 ? argv[6] : "lock/";
  SSL_CTX* const tls = TlsTrusting(argc == 8 ? argv[7] : nullptr);
  const std::size_t count = std::stoul(argv[3]);
  const peers::Load load{"redis", argv[2], count, count, std::stod(argv[4]), std::stod(argv[5])};
  std::vector<std::unique_ptr<Client>> clients;
  std::vector<pollfd> sockets;
  for (std::size_t i = 0; i < count; ++i) {
    clients.push_back(std::make_unique<Client>(load.workload, i, std::stoi(argv[1]), prefix, tls));
    sockets.push_back({.fd = clients[i]->fd(), .events = POLLIN, .revents = 0});
  }
  peers::ClosedLoop loop(load);  // its time begins behind the handshakes
  for (const auto& client : clients) client->Join(loop);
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
