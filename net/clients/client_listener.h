// The port for a server's clients, whatever their protocol: it keeps their connections, serves
// backups, tells who leads, relays, and says who was cut off. A protocol derives from Client, and
// reads the requests.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "net/clients/relays.h"
#include "net/listener.h"
#include "net/wire/news.h"
#include "paxos/session/backups.h"
#include "paxos/session/server.h"

namespace paxos::net::detail {

class ClientListener final : private ListenerEvents {
 public:
  class Client : public ConnectionHandler {
   public:
    [[nodiscard]] ConnectionId id() const { return id_; }
    [[nodiscard]] Connection& connection() const { return *connection_; }
    [[nodiscard]] bool makes_backup() const { return makes_backup_; }
    // In place of the cap that the port's greeting has.
    void ReadRequestsOf(std::uint32_t bytes_max);
    // Tells OnCutOff that the client is not served, although its connection stays.
    void NoteRefusal(const Status& why);

   private:
    friend class ClientListener;

    // From here on it has its connection, and Find finds it.
    virtual void OnOpened() = 0;
    // An error closes the connection.
    virtual Status OnRequest(const Frame& frame) = 0;
    // An error is the refusal, with the words and the reason that the client gets.
    virtual Status MayBackUp(const paxos::detail::BackupRequest& request) = 0;
    // Whether it may hear who leads, which any request would tell it.
    virtual bool IsAdmitted() { return false; }
    // False for the certificate of a server that is known to be no member.
    virtual bool IsStillAMember() { return IsAdmitted(); }
    // It is destroyed next.
    virtual void OnGone() = 0;

    Status OnFrame(Connection& connection, const Frame& frame) final;
    void OnClosed(Connection& connection, const Status& why) final;
    Status OnBackup(std::string_view payload);
    Status OnComparison(std::string_view payload);
    void Send(const paxos::detail::BackupPart& part, ErrorReason reason = {});
    void Forbid(const Status& why);
    Status OnLeaderAsked();
    Status OnRelay(std::string_view payload);

    ClientListener* listener_ = nullptr;
    ConnectionId id_{};
    std::unique_ptr<Connection> connection_;
    Relays::Attempt relay_;
    bool makes_backup_ = false;
    bool follows_leader_ = false;
  };

  using MakeClient = std::function<std::unique_ptr<Client>()>;
  // Is told the first of each host for each kind of reason, and again when an hour went by without.
  // Who merely connects and goes, as health checks do, is not told.
  using OnCutOff = std::function<void(const std::string& remote, const Status& why)>;

  // `backups` must last until its destruction begins; null: there are none.
  ClientListener(MakeClient make_client, OnCutOff on_cut_off, paxos::detail::Backups* backups);

  // Before Open: the port tells who leads, and relays there. `server` lasts as `backups` does.
  void LeadToLeaderOf(const SessionServer& server) { server_ = &server; }
  // `shared_port` is as in ListenerParts.
  Status Open(Runtime& runtime, const ListenerOptions& options, Greeting greeting,
              SharedPort* shared_port = nullptr);
  // After Open.
  [[nodiscard]] const Address& address() const { return listener_->address(); }

  // `Derived` is what MakeClient makes. Null: the connection is closed.
  template <class Derived>
  [[nodiscard]] Derived* Find(ConnectionId connection) const {
    const auto found = clients_.find(connection);
    return found == clients_.end() ? nullptr : static_cast<Derived*>(found->second.get());
  }
  template <class Derived, class Function>
  void ForEach(const Function& function) const {
    for (const auto& [id, client] : clients_) function(static_cast<Derived&>(*client));
  }
  [[nodiscard]] std::size_t size() const { return clients_.size(); }

  // As in Listener.
  [[nodiscard]] Status CheckRoom() const;
  // Sends parts of backups, and news of the leader.
  void EndTurn(Instant now);

 private:
  void OnConnection(std::unique_ptr<Connection> connection, const Hello& theirs) override;
  void OnGreetingFailed(const std::string& remote, const Status& why) override;
  void TellOfNewLeader();
  void TellIfCutOff(const std::string& remote, const Status& why, const char* when);

  const MakeClient make_client_;
  const OnCutOff on_cut_off_;
  paxos::detail::Backups* const backups_;
  News cut_off_{std::chrono::hours{1}};
  const SessionServer* server_ = nullptr;
  NodeId leader_{};  // that was told last
  FrameLimits limits_{};
  std::unique_ptr<Listener> listener_;
  std::optional<Relays> relays_;
  ConnectionId last_connection_{};
  std::map<ConnectionId, std::unique_ptr<Client>> clients_;
};

}  // namespace paxos::net::detail
