// What `lockd dev` prints once its cluster can grant locks.
#pragma once

#include <filesystem>
#include <list>
#include <string>

#include "lockservice/lockd/dev/folder.h"
#include "lockservice/lockd/dev/server_process.h"

namespace lockservice::dev {

// Whole lines. An example is a line that begins with "# ", and the lines up to the next empty one;
// a shell takes it as it stands. `program` is the path of lockd.
std::string Welcome(const std::filesystem::path& program, const Folder& folder,
                    const std::list<ServerProcess>& servers);

}  // namespace lockservice::dev
