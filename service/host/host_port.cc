#include "service/host/host_port.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "net/service/certificates.h"
#include "net/tls/retired.h"
#include "service/common/protocol.h"

namespace paxos::service::detail {
namespace {

// Whoever is no administrator stays long enough to be told so.
constexpr Duration kVisitorsPatience = std::chrono::seconds{5};
constexpr Duration kPatienceWithHosts = std::chrono::seconds{30};

}  // namespace

class HostPort::Visitor final : public net::detail::ClientListener::Client {
 public:
  explicit Visitor(HostPort& owner) : owner_(owner), patience_(owner.loop_.runtime()) {}

  [[nodiscard]] const net::Certified& who() const { return who_; }

  void Answer(const Status& status, HostInfo host = {}, std::string known = {}) {
    is_waiting_ = false;
    const HostResponse response{status.code(), status.message(), std::move(host), std::move(known)};
    connection().Send(FrameType::kClientResponse, kReasonsGroup, [&](std::string* out) {
      BinaryWriter(out, paxos::detail::kReasonsVersion).Write(response);
    });
  }

 private:
  void OnOpened() override {
    if (!owner_.host_.options.tls.empty())
      who_ = connection().certified().value_or(net::Certified{});
    if (const Status may = CheckIsAdmin(); !may.ok())
      patience_.SetAfter(IsHost() ? kPatienceWithHosts : kVisitorsPatience,
                         [this, may] { connection().Close(may); });
    if (IsHost() || CheckIsAdmin().ok())
      ReadRequestsOf(ClientConnectionOptions().payload_bytes_max);
  }

  [[nodiscard]] bool IsHost() const { return !who_.host.empty(); }

  [[nodiscard]] Status CheckIsAdmin() const {
    if (who_.user == kAdminUser && !who_.groups.empty()) return Status::Ok();
    return {ErrorCode::kNotPermitted,
            "a host is administered with a certificate of user admin for many groups"};
  }

  [[nodiscard]] Status Check(const Result<HostRequest>& request) const {
    const bool exchanges = request && std::holds_alternative<ExchangeRegisters>(request->body);
    if (exchanges && IsHost()) return Status::Ok();
    if (Status may = CheckIsAdmin(); !may.ok()) return may;
    if (!request)
      return {ErrorCode::kInvalidArgument, "this host does not know that request: upgrade it"};
    if (exchanges || std::holds_alternative<ClaimHost>(request->body) ||
        std::holds_alternative<HasSeenName>(request->body))
      return Status::Ok();
    const bool only_reads = std::holds_alternative<DescribeHost>(request->body);
    if (only_reads && request->group.empty()) return Status::Ok();
    if (Status named = CheckGroupName(request->group); !named.ok()) return named;
    if (!net::detail::NamesGroup(who_, request->group))
      return {ErrorCode::kNotPermitted, "the certificate does not name " + request->group};
    if (only_reads || owner_.supervisor_ != nullptr) return Status::Ok();
    return {ErrorCode::kInvalidArgument, "this host has no factory (HostOptions::make_machine)"};
  }

  Status OnRequest(const Frame& frame) override {
    if (std::exchange(is_waiting_, true))
      return {ErrorCode::kInvalidArgument, "it has not waited for its answer"};
    if (frame.group < kReasonsGroup) return RefuseOldClient();
    const Result<HostRequest> request = Decode<HostRequest>(frame.payload);
    if (const Status checked = Check(request); !checked.ok())
      Answer(checked);
    else
      std::visit([&](const auto& body) { On(request->group, body); }, request->body);
    return Status::Ok();
  }

  // In the encoding of release 0.5, whose tools try again after any other code.
  Status RefuseOldClient() {
    is_waiting_ = false;
    const Status why = ClientIsTooOld();
    NoteRefusal(why);
    connection().Send(FrameType::kClientResponse, 0, HostResponse{why.code(), why.message()});
    return Status::Ok();
  }

  void On(const std::string& group, const DescribeHost& page) {
    Answer(Status::Ok(), owner_.Describe(who_, group, page));
  }
  void On(const std::string& /*group*/, const ExchangeRegisters& request) {
    owner_.Exchange(*this, request);
  }
  void On(const std::string& /*group*/, const FoundReplica& /*order*/) { Answer(ClientIsTooOld()); }
  void On(const std::string& /*group*/, const ClaimHost& claim) { owner_.Claim(*this, claim); }
  void On(const std::string& /*group*/, const HasSeenName& asked) {
    using enum net::Certified::Role;
    const bool has_seen =
        owner_.host_.network.names().HasSeen(asked.is_host ? kServer : kClient, asked.name);
    Answer(has_seen ? Status::Ok() : Status(ErrorCode::kNotFound, "it has not seen that name"));
  }
  void On(const std::string& group, const auto& order) { owner_.Order(*this, group, order); }

  Status MayBackUp(const paxos::detail::BackupRequest& /*request*/) override {
    return {ErrorCode::kInvalidArgument, "a host has no state of its own"};
  }
  void OnGone() override { owner_.claims_.OnGone(id()); }

  HostPort& owner_;
  net::Timer patience_;
  net::Certified who_{.user = kAdminUser, .groups = {"*"}};  // as everybody is without TLS
  bool is_waiting_ = false;
};

HostPort::HostPort(net::detail::Loop& loop, const Launcher::Parts& host, Supervisor* supervisor,
                   const std::atomic<bool>& has_listened)
    : loop_(loop),
      host_(host),
      supervisor_(supervisor),
      has_listened_(has_listened),
      listener_([this] { return std::make_unique<Visitor>(*this); },
                [log = WithoutExceptions(host.options.log)](const std::string& remote,
                                                            const Status& why) {
                  log(Severity::kWarning,
                      "client " + remote + ": " + net::detail::WithoutControls(why.message()));
                },
                nullptr) {}

Status HostPort::Open() {
  const std::optional<net::ListenerOptions> options = host_.network.OwnListenerOptions();
  if (!options) return Status::Ok();
  return listener_.Open(
      loop_.runtime(), *options,
      GreetingOf(
          {.role = net::Role::kPeer, .cluster = net::detail::kHostCluster, .node = NodeId{1}}),
      &host_.network.client_port());
}

HostInfo HostPort::Describe(const net::Certified& who, const std::string& group,
                            const DescribeHost& page) const {
  const std::vector<std::string> names = group.empty() ? host_.groups.Names() : std::vector{group};
  HostInfo info{.self = host_.self,
                .has_factory = supervisor_ != nullptr,
                .register_digest = host_.known.current()->digest,
                .is_draining = claims_.IsDraining(net::Now()),
                .is_drained = host_.groups.empty() && host_.directory.has_given_up() &&
                              !host_.directory.is_in_use(),
                .is_in_use = host_.directory.is_in_use()};
  for (const std::string& name : names) {
    if (!net::detail::NamesGroup(who, name)) {
      ++info.hidden;
    } else if (name > page.after && info.replicas.size() < kReplicasPerPage) {
      if (auto replica = host_.groups.Describe(name)) info.replicas.push_back(*std::move(replica));
    }
  }
  if (!group.empty() || !page.after.empty()) return info;
  info.room = std::max(host_.network.GroupsMax(), names.size()) - names.size();
  for (const auto& [name, is_kept] : host_.directory.given_up()) {
    if (!net::detail::NamesGroup(who, name)) continue;
    info.given_up.push_back(name);
    if (is_kept) info.set_aside.push_back(name);
  }
  return info;
}

void HostPort::Exchange(Visitor& visitor, const ExchangeRegisters& request) {
  const Result<Register> told = request.news.empty() ? Register{} : Register::Parse(request.news);
  if (!told) return visitor.Answer(told.error());
  const net::Certified& who = visitor.who();
  const Register ours = request.news.empty() ? Register{} : host_.known.current()->known.Unpack();
  const Register news = Believed(*told, who, ours);
  const bool is_host = request.is_from_host || !who.host.empty();
  if (is_host && (request.wants_register || !request.news.empty()) && !ours.IsOfSameFleet(news))
    return visitor.Answer({ErrorCode::kForeign, "the two hosts have never shared a group"});
  if (Status merged = host_.known.Merge(news); !merged.ok()) return visitor.Answer(merged);
  const auto after = host_.known.current();
  if (!is_host && !after->known.Includes(told->OnlyRetired()))
    return visitor.Answer(
        {ErrorCode::kNotPermitted, "retiring takes a certificate that names all groups"});
  std::string known;
  if (request.wants_register)
    known = after->known.IsAllNamedBy(who) ? after->known.bytes()
                                           : Encode(after->known.Unpack().Within(who));
  if (is_host || request.news.empty())
    return visitor.Answer(Status::Ok(),
                          {.register_digest = after->digest, .has_listened = has_listened_},
                          std::move(known));
  host_.known.Save(AnswerLater(visitor, std::make_shared<std::string>(std::move(known))));
}

void HostPort::Claim(Visitor& visitor, const ClaimHost& claim) {
  const Status taken = claims_.Take(net::Now(), visitor.id(), claim);
  if (claim.drains && host_.directory.is_in_use()) {
    host_.known.Save([&directory = host_.directory](const Status& /*saved*/) {
      static_cast<void>(directory.SetInUse(false));
    });
  }
  visitor.Answer(taken);
}

template <class Body>
void HostPort::Order(Visitor& visitor, const std::string& group, const Body& body) {
  if constexpr (requires { body.token; }) {
    if (Status held = claims_.CheckHeldBy(body.token); !held.ok()) return visitor.Answer(held);
  }
  if constexpr (std::is_same_v<Body, JoinReplica> || std::is_same_v<Body, FoundInstance>) {
    if (claims_.IsDraining(net::Now()))
      return visitor.Answer({ErrorCode::kConflict, "it is being drained"});
    // A tool that is killed and run again must see what its first run has ordered.
    host_.groups.Expect(group);
  }
  const auto got = std::make_shared<std::string>();
  const auto obey = [body, got](SupervisedGroup& one) {
    if constexpr (requires { one.Obey(body, *got); })
      return one.Obey(body, *got);
    else
      return one.Obey(body);
  };
  supervisor_->Post(group, obey, AnswerLater(visitor, got));
}

std::function<void(const Status&)> HostPort::AnswerLater(const Visitor& visitor,
                                                         std::shared_ptr<const std::string> known) {
  return [this, from = visitor.id(), known = std::move(known)](const Status& outcome) {
    loop_.Post([this, from, outcome, known] {
      if (auto* still = listener_.Find<Visitor>(from)) still->Answer(outcome, {}, *known);
    });
  };
}

}  // namespace paxos::service::detail
