#include "lockservice/doors/console/console.h"

#include <algorithm>
#include <string>
#include <utility>

#include "lockservice/doors/console/files.h"
#include "lockservice/doors/http/api/calls.h"

namespace lockservice::doors::console {
namespace {

constexpr std::string_view kConsoleFolder = "/console/";
constexpr std::string_view kConsolePage = "index.html";

// Only our own files run, and they reach only this server. With trusted types and no policy for
// them, the browser refuses every call that would turn a string into HTML.
constexpr const char* kConsolePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

// Browsers keep the file, and ask each time whether it has changed, as it does with an upgrade.
http::HttpResponse ResponseWith(const WebFile& file, const http::HttpRequest& request) {
  const std::string_view known = http::Find(request.headers, "if-none-match").value_or("");
  const bool is_known = known == "*" || known.find(file.etag) != std::string_view::npos;
  return {.status = is_known ? 304 : 200,
          .body = std::string(is_known ? "" : file.bytes),
          .content_type = std::string(file.type),
          .headers = {{"ETag", std::string(file.etag)},
                      {"Cache-Control", "no-cache"},
                      {"Content-Security-Policy", kConsolePolicy}}};
}

// The page's links are relative to /, so it is served only there.
http::HttpResponse RedirectToPage(std::string location) {
  return {
      .status = 302, .content_type = "text/plain", .headers = {{"Location", std::move(location)}}};
}

http::HttpResponse ConsoleResponse(const http::HttpRequest& request) {
  if (request.method != "GET") {
    http::HttpResponse refusal = http::ErrorResponse(
        405, "method_not_allowed", "this is the web console; GET /api lists the calls of the API");
    refusal.headers.push_back({"Allow", "GET, HEAD"});
    return refusal;
  }
  std::string_view path = kConsolePage;
  if (request.path == "/console") return RedirectToPage("./");
  if (request.path != "/") {
    path = std::string_view(request.path).substr(kConsoleFolder.size());
    if (path.empty() || path == kConsolePage) return RedirectToPage("../");
  }
  const std::span<const WebFile> files = WebFiles();
  const auto file = std::ranges::find(files, path, &WebFile::path);
  if (file == files.end())
    return http::ErrorResponse(404, "not_found", "the console has no such file; its page is at /");
  return ResponseWith(*file, request);
}

void ServeConsole(http::Exchange& exchange) {
  if (exchange.request().path == "/" && http::AnswerCheckOfRoot(exchange)) return;
  exchange.Reply(ConsoleResponse(exchange.request()));
}

}  // namespace

http::Mount ConsoleMount() {
  return {.paths = {"/", "/console", "/console/*"}, .serve = ServeConsole, .is_public = true};
}

}  // namespace lockservice::doors::console
