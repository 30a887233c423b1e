// The clients of disk_server. `servers` are addresses for clients, with commas.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "bench/disk_server/rows.h"
#include "quorate/result.h"

namespace bench {

// Makes the rows from key 0 on. A call makes 128 rows, and is padded to 64 KiB. Without the padding
// the log would never be cut, and one checkpoint would commit hundreds of megabytes.
paxos::Status FillRows(const std::string& servers, std::uint64_t rows);

// Gives labels to the rows from key 0 on, in one call.
paxos::Status LabelRows(const std::string& servers, std::uint64_t rows);

// Fails unless all servers have the same state.
paxos::Status VerifyRows(const std::string& servers);

// Makes the log grow by so many bytes, and changes no row.
paxos::Status PadLog(const std::string& servers, std::uint64_t bytes);

struct SteadyLoad {
  std::uint64_t rows = 0;
  std::uint64_t per_second = 0;
};

// Counts and reads random rows in turn, whether or not the earlier ones are answered. A latency
// counts from when the operation was due. For each line on standard input, it prints a line of JSON
// about what was answered since the last one. At the end of the input it waits for all answers, and
// prints a last line.
paxos::Status PutLoad(const std::string& servers, const SteadyLoad& load);

struct NamedServer {
  std::string name{};
  std::string address{};
};

// From the state of this very server, once that has every call that was answered before. It
// tries for two minutes, or until `is_in_vain`.
paxos::Result<RowSums> SumRowsAt(const NamedServer& server, std::uint64_t rows,
                                 const std::function<bool()>& is_in_vain = {});

}  // namespace bench
