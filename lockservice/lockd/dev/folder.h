// The folder of `lockd dev`:
//
//   dev.pid         marks the folder as one of `lockd dev`, and is locked while it is in use
//   cluster.json    written last at the first start; its addresses change with the ports
//   n1/, n2/ ...    the servers' data directories
//   n1.log ...      their logs
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/lockd/dev/ports.h"
#include "quorate/result.h"

namespace lockservice::dev {

class Folder {
 public:
  Folder() = default;
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;
  ~Folder();

  // Makes it if need be, and locks it. `servers` 0: as many as it has, or three.
  // kUnavailable: another `lockd dev` uses it. kConflict: it holds something else, or a cluster of
  // another size.
  paxos::Status Open(const std::string& directory, std::uint32_t servers);
  // Makes the cluster if it is new, and writes the addresses into its file. One place per name.
  paxos::Status Prepare(const std::vector<Place>& places);

  [[nodiscard]] std::vector<std::string> names() const;
  [[nodiscard]] bool is_new() const { return is_new_; }
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] std::string cluster_file() const { return path_ / "cluster.json"; }
  [[nodiscard]] std::string DirectoryOf(const std::string& name) const { return path_ / name; }
  [[nodiscard]] std::string LogOf(const std::string& name) const { return path_ / (name + ".log"); }

 private:
  paxos::Status Lock();
  paxos::Status ReadOrDraw(std::uint32_t servers);
  paxos::Status MakeDisks() const;

  std::filesystem::path path_;
  int lock_ = -1;
  bool is_new_ = false;
  ClusterFile file_;
};

}  // namespace lockservice::dev
