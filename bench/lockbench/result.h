// Result lines, with the keys that the scripts of bench/peers print too.
#pragma once

#include <string>

#include "bench/lockbench/measurement.h"
#include "tests/rig/nemesis/nemesis.h"

namespace bench {

std::string ToJsonLine(const LoadResult& result);
std::string ToJsonLine(const rig::NemesisReport& report, const rig::NemesisOptions& options);

}  // namespace bench
