#include "service/program/exit_code.h"

namespace paxos::cli {
ExitCode ExitCodeOf(const Status& status) {
  switch (status.code()) {
    case ErrorCode::kOk:
      return ExitCode::kOk;
    case ErrorCode::kInvalidArgument:
      return ExitCode::kConfig;
    case ErrorCode::kDamaged:
      return ExitCode::kDamaged;
    case ErrorCode::kNotFound:
      return ExitCode::kNoInput;
    case ErrorCode::kIo:
      return ExitCode::kDisk;
    case ErrorCode::kForeign:
      return ExitCode::kForeign;
    case ErrorCode::kUnavailable:
    case ErrorCode::kOverloaded:
      return ExitCode::kTryLater;
    case ErrorCode::kNotPermitted:
      return ExitCode::kNotPermitted;
    case ErrorCode::kConflict:
      return ExitCode::kConflict;
    case ErrorCode::kTimeout:
      return ExitCode::kUnreachable;
    case ErrorCode::kInternal:
      return ExitCode::kBug;
  }
  return ExitCode::kBug;
}

}  // namespace paxos::cli
