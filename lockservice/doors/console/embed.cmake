# cmake -DWEB=<folder> -DOUT=<file.cc> -P embed.cmake
# Writes the definition of WebFiles (files.h), with every file of the folder.
set(type_html "text/html; charset=utf-8")
set(type_css "text/css; charset=utf-8")
set(type_js "text/javascript; charset=utf-8")
set(type_svg "image/svg+xml")

file(GLOB_RECURSE paths RELATIVE ${WEB} ${WEB}/*.html ${WEB}/*.css ${WEB}/*.js ${WEB}/*.svg)
set(entries "")
foreach(path IN LISTS paths)
  string(REGEX MATCH "[a-z]+$" suffix ${path})
  file(SHA256 ${WEB}/${path} digest)
  string(SUBSTRING ${digest} 0 20 digest)
  file(READ ${WEB}/${path} hex HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" escaped "${hex}")
  string(APPEND entries
    "    WebFile{\"${path}\", \"${type_${suffix}}\", \"\\\"${digest}\\\"\",\n            \"${escaped}\"sv},\n")
endforeach()

file(WRITE ${OUT} "// Made by lockservice/doors/console/embed.cmake.
#include <array>

#include \"lockservice/doors/console/files.h\"

namespace lockservice::doors::console {

std::span<const WebFile> WebFiles() {
  using std::string_view_literals::operator\"\"sv;
  static constexpr std::array kFiles{
${entries}  };
  return kFiles;
}

}  // namespace lockservice::doors::console
")
