#include "net/tls/tls.h"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <mutex>
#include <sstream>
#include <utility>

#include "net/loop/paths.h"
#include "net/loop/socket.h"
#include "net/tls/context.h"

namespace paxos::net {
namespace {

// Several times what all public authorities together take.
constexpr std::size_t kPemBytesMax = std::size_t{1} << 20;

// A certificate may last until the year 9999, which no Duration holds.
constexpr std::time_t kCenturySeconds = std::time_t{100} * 365 * 24 * 60 * 60;

// Differs once the file was written or replaced. All 0: it cannot be looked at.
using FileStamp = std::array<std::int64_t, 4>;
using FileStamps = std::array<FileStamp, 4>;

FileStamp StampOf(const std::string& path) {
  struct stat about {};
  if (path.empty() || ::stat(path.c_str(), &about) != 0) return {};
  return {static_cast<std::int64_t>(about.st_ino), about.st_size, about.st_ctim.tv_sec,
          about.st_ctim.tv_nsec};
}

std::string RetiredUsersPathOf(const TlsFiles& files) {
  return files.authorities.substr(0, files.authorities.rfind('/') + 1) + kRetiredUsersFile;
}

FileStamps StampsOf(const TlsFiles& files) {
  return {StampOf(files.authorities), StampOf(files.certificate), StampOf(files.key),
          StampOf(RetiredUsersPathOf(files))};
}

// A link that leads nowhere is not missing: reading it says what is wrong.
bool IsMissing(const std::string& path) {
  struct stat about {};
  return ::lstat(path.c_str(), &about) != 0 && errno == ENOENT;
}

Status ReadAll(int fd, PemFile* file) {
  std::array<char, 4096> buffer{};
  while (file->text.size() <= kPemBytesMax) {
    const ssize_t got = Uninterrupted(::read, fd, buffer.data(), buffer.size());
    if (got < 0) return {ErrorCode::kIo, "read " + file->path + ": " + TextOf(errno)};
    if (got == 0) return Status::Ok();
    file->text.append(buffer.data(), static_cast<std::size_t>(got));
  }
  return {ErrorCode::kInvalidArgument, file->path + " is over 1 MiB; is it the right file?"};
}

// Without O_NONBLOCK, a named pipe would stop the loop.
Status ReadPem(PemFile* file) {
  if (file->path.empty()) return Status::Ok();
  const int fd = ::open(file->path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return {ErrorCode::kIo, "read " + file->path + ": " + TextOf(errno)};
  Status status = ReadAll(fd, file);
  ::close(fd);
  return status;
}

Result<TlsContext> ReadContext(const TlsFiles& paths, std::optional<std::time_t>* begin) {
  PemFiles files{{paths.authorities}, {paths.certificate}, {paths.key}};
  for (PemFile* file : {&files.authorities, &files.certificate, &files.key}) {
    if (Status status = ReadPem(file); !status.ok()) return status;
  }
  Result<std::set<std::string>> retired = ReadRetiredUsers(RetiredUsersPathOf(paths));
  Result<TlsContext> context = retired ? MakeTlsContext(files, begin) : retired.error();
  if (context)
    context->retired_users = std::make_shared<const std::set<std::string>>(*std::move(retired));
  return context;
}

// A server stays who it is. A host's groups may change, but not so that it serves none any more.
Status CheckSuccessor(const std::optional<Certified>& before, const std::optional<Certified>& after,
                      const std::vector<std::string>& groups, const std::string& path) {
  if (!before || before->role != Certified::Role::kServer || after == before) return Status::Ok();
  if (!after || before->host.empty() || before->host != after->host) {
    return {ErrorCode::kInvalidArgument, path + " is not that of " + ShortText(*before) +
                                             " any more; copy this server's own files there"};
  }
  const auto first_named_by = [&groups](const Certified& who) {
    return std::ranges::find_if(groups,
                                [&](const auto& group) { return detail::NamesGroup(who, group); });
  };
  const auto served = first_named_by(*before);
  if (served == groups.end() || first_named_by(*after) != groups.end()) return Status::Ok();
  return {ErrorCode::kInvalidArgument, path + " is that of " + ShortText(*after) +
                                           ", and names none of this host's groups, such as " +
                                           *served + "; issue it again"};
}

}  // namespace

Result<std::set<std::string>> ReadRetiredUsers(const std::string& path) {
  std::set<std::string> names;
  if (IsMissing(path)) return names;
  PemFile file{path};
  if (Status read = ReadPem(&file); !read.ok()) return read;
  std::string& bytes = file.text;
  if (bytes.starts_with("\xEF\xBB\xBF")) bytes.erase(0, 3);  // a byte order mark
  std::istringstream text(bytes);
  for (std::string name; text >> name;) {
    if (name.starts_with('#')) {
      std::getline(text, name);
    } else if (IsCertifiableUser(name)) {
      names.insert(name);
    } else {
      return Status(ErrorCode::kInvalidArgument,
                    path + " must have only the names of users, one in each line");
    }
  }
  return names;
}

TlsFiles TlsFiles::In(const std::string& directory) {
  const std::string prefix =
      directory.empty() || directory.ends_with('/') ? directory : directory + "/";
  TlsFiles files{prefix + "ca.crt", prefix + "tls.crt", prefix + "tls.key"};
  if (IsMissing(files.certificate) && IsMissing(files.key)) return {files.authorities};
  return files;
}

// Stamps are taken before the files are read, so a write in between is seen as a change.
struct Tls::State {
  TlsFiles files{};
  std::shared_ptr<const detail::RetiredNames> retired{};
  std::atomic<std::uint64_t> loads = 0;  // each connection asks for it at each read and write
  std::mutex mutex{};                    // guards what follows
  FileStamps stamps{};
  std::optional<std::time_t> begin{};  // of the files, if they were refused as not valid yet
  TlsContext context{};
  Status reload{};
};

void detail::KeepOpenSslAtExit() { OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr); }

Result<std::shared_ptr<Tls>> Tls::Load(const TlsFiles& files) {
  if (files.authorities.empty())
    return Status(ErrorCode::kInvalidArgument, "TLS needs the file of an authority, as ca.crt");
  if (files.certificate.empty() != files.key.empty())
    return Status(ErrorCode::kInvalidArgument, "give both a certificate and its key, or neither");
  auto state = std::make_shared<State>();
  state->files = {detail::AbsolutePath(files.authorities), detail::AbsolutePath(files.certificate),
                  detail::AbsolutePath(files.key)};
  detail::KeepOpenSslAtExit();
  std::shared_ptr<Tls> tls(new Tls(std::move(state)));
  if (Status loaded = tls->Reload(); !loaded.ok()) return loaded;
  return tls;
}

Tls::Tls(std::shared_ptr<State> state) : state_(std::move(state)) {}
Tls::~Tls() = default;

Status Tls::Reload() { return ReloadFor({}); }

Status Tls::ReloadFor(const std::vector<std::string>& groups) {
  const std::lock_guard lock(state_->mutex);
  state_->stamps = StampsOf(state_->files);
  state_->begin.reset();
  Result<TlsContext> fresh = ReadContext(state_->files, &state_->begin);
  const auto served =
      state_->context.expiry > std::time(nullptr) ? groups : std::vector<std::string>();
  state_->reload = fresh ? CheckSuccessor(state_->context.identity, fresh->identity, served,
                                          state_->files.certificate)
                         : fresh.error();
  if (!state_->reload.ok()) return state_->reload;
  state_->context = *std::move(fresh);
  ++state_->loads;
  return Status::Ok();
}

Tls::Standing Tls::standing() const {
  const std::lock_guard lock(state_->mutex);
  const TlsContext& context = state_->context;
  const std::optional<Certified>& who = context.identity;
  return {
      .left = std::chrono::seconds{std::min(context.expiry - std::time(nullptr), kCenturySeconds)},
      .life = std::chrono::seconds{context.expiry - context.begin},
      .names_group = !group_ || !who || who->groups.empty() || detail::NamesGroup(*who, *group_),
      .reload = state_->reload};
}

bool Tls::HaveFilesChanged() const {
  const std::lock_guard lock(state_->mutex);
  const bool has_begun = state_->begin && std::time(nullptr) >= *state_->begin;
  return has_begun || StampsOf(state_->files) != state_->stamps;
}

Duration Tls::TimeUntilExpiry() const { return standing().left; }

std::optional<Certified> Tls::identity() const { return InGroup(context().identity); }

std::shared_ptr<Tls> Tls::ForGroup(std::optional<std::string> group, ClusterId cluster) const {
  std::shared_ptr<Tls> tls(new Tls(state_));
  tls->group_ = std::move(group);
  tls->cluster_ = cluster;
  return tls;
}

std::optional<Certified> Tls::InGroup(std::optional<Certified> who) const {
  if (who && !who->groups.empty())
    who->cluster = !group_ || detail::NamesGroup(*who, *group_) ? cluster_ : ClusterId{};
  return who;
}

void Tls::Refuse(std::shared_ptr<const detail::RetiredNames> names) {
  state_->retired = std::move(names);
}

const detail::RetiredNames* Tls::retired() const { return state_->retired.get(); }

std::uint64_t Tls::loads() const { return state_->loads; }

TlsContext Tls::context() const {
  const std::lock_guard lock(state_->mutex);
  return state_->context;
}

bool IsNotValidYet(const TlsFiles& files) {
  std::optional<std::time_t> begin;
  return !ReadContext(files, &begin).has_value() && begin.has_value();
}

Status CheckCanListen(const Tls* tls) {
  if (tls == nullptr) return Status::Ok();
  const std::optional<Certified> who = tls->identity();
  if (who && who->role == Certified::Role::kServer) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "a port with TLS needs the certificate and the key of a server, and has " +
              (who ? "those of " + ShortText(*who) : "none")};
}

}  // namespace paxos::net
