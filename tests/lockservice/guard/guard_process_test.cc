// `lockctl guard`: tokens that are none, files of others, and how it ends.
#include "lockservice/guard/guard.h"
#include "lockservice/guard/marks.h"
#include "lockservice/token.h"
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class GuardProcessTest : public ProcessTest {
 protected:
  Ended Enter(const std::string& token, const std::string& file) {
    return RunToEnd(LOCKCTL_PATH, {"guard", file, token, "--", "true"});
  }
  // As a user without rights to what others have.
  Ended EnterAsNobody(const std::string& token) {
    return RunToEnd("/usr/bin/setpriv", {"--reuid=65534", "--regid=65534", "--clear-groups",
                                         LOCKCTL_PATH, "guard", mark(), token, "--", "true"});
  }
  [[nodiscard]] std::string mark() const { return dir() / "mark"; }
};

TEST_F(GuardProcessTest, S05_ATokenThatIsTooLargeIsRefusedAndShutsNobodyOut) {
  for (const char* token : {"18446744073709551615", "99999999999999999999"}) {
    const Ended refused = Enter(token, mark());
    EXPECT_EQ(refused.exit_code, 64) << token;
    EXPECT_NE(refused.err, "");
  }
  EXPECT_EQ(Enter("281474976710657", mark()).exit_code, 0);
}

// Released versions took a number that is too large for the largest one.
TEST_F(GuardProcessTest, S05_AGuardThatIsShutForEverSaysHowToOpenIt) {
  WriteAll(mark(), lockservice::GuardFileText(lockservice::kBeyondAllTokens));
  const Ended refused = Enter("281474976710657", mark());
  EXPECT_EQ(refused.exit_code, 65);
  EXPECT_NE(refused.err.find("While you hold the lock, remove the file"), std::string::npos)
      << refused.err;
  std::filesystem::remove(mark());
  EXPECT_EQ(Enter("281474976710657", mark()).exit_code, 0);
  EXPECT_EQ(Enter("281474976710656", mark()).exit_code, 1);
}

TEST_F(GuardProcessTest, AFileThatCannotBeHadIsNoFailedDisk) {
  EXPECT_EQ(Enter("5", dir() / "none" / "mark").exit_code, 66);
  EXPECT_EQ(Enter("5", dir()).exit_code, 64);
  EXPECT_EQ(Enter("5", mark()).exit_code, 0);
  if (geteuid() != 0) GTEST_SKIP() << "only root can be another user";
  const Ended hidden = EnterAsNobody("5");
  EXPECT_EQ(hidden.exit_code, 77) << hidden.err;
  EXPECT_NE(hidden.err.find("Permission denied"), std::string::npos) << hidden.err;
}

// It can be locked by whoever can read it; only a higher token has to write.
TEST_F(GuardProcessTest, S05_AnotherUserEntersWithTheSameToken) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can be another user";
  std::filesystem::permissions(dir(), std::filesystem::perms{0755});
  EXPECT_EQ(Enter("5", mark()).exit_code, 0);
  EXPECT_EQ(EnterAsNobody("5").exit_code, 0);
  EXPECT_EQ(EnterAsNobody("4").exit_code, 1);
  EXPECT_EQ(EnterAsNobody("6").exit_code, 77);
  EXPECT_EQ(Enter("5", mark()).exit_code, 0) << "the mark was raised by who was refused";
}

// flock(2) on NFS: "in order to place an exclusive lock, fd must be open for writing".
TEST_F(GuardProcessTest, S05_TheFileIsOpenForWriting) {
  const std::string script =
      "for f in /proc/$$/fdinfo/*; do grep -q ^lock: $f && cat $f; done; exit 0";
  EXPECT_EQ(Enter("5", mark()).exit_code, 0);
  for (const char* token : {"5", "6"}) {
    const Ended inside = RunToEnd(LOCKCTL_PATH, {"guard", mark(), token, "--", "sh", "-c", script});
    const std::size_t flags = inside.out.find("flags:");
    ASSERT_NE(flags, std::string::npos) << inside.out;
    const int access = std::stoi(inside.out.substr(flags + 6), nullptr, 8) & O_ACCMODE;
    EXPECT_EQ(access, O_RDWR) << inside.out;
  }
}

TEST_F(GuardProcessTest, TheCommandFindsBrokenPipesAsLockctlDid) {
  const std::string look = "grep SigIgn /proc/self/status";
  for (const std::string before : {"", "trap '' PIPE; "}) {
    const Ended alone = RunToEnd("/bin/sh", {"-c", before + "exec " + look});
    const Ended inside = RunToEnd(
        "/bin/sh", {"-c", before + "exec " LOCKCTL_WORD " guard " + mark() + " 5 -- " + look});
    EXPECT_EQ(inside.out, alone.out) << before;
  }
}

}  // namespace
}  // namespace process
