#include "net/http/request_reader.h"

#include <algorithm>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/version.hpp>
#include <utility>

namespace paxos::net::detail::http {
namespace {

namespace beast = boost::beast;

HttpResponse Malformed(std::string_view why) { return ErrorResponse(400, "bad_request", why); }

std::size_t CountOf(const Fields& fields, std::string_view name) {
  return static_cast<std::size_t>(std::count_if(
      fields.begin(), fields.end(), [name](const Field& each) { return each.name == name; }));
}

// "http://host/path" is what clients send to a proxy. Gives the host, and leaves the path.
std::optional<std::string> TakeAuthority(std::string& target) {
  const std::string start = LowerCase(target.substr(0, 8));
  if (!start.starts_with("http://") && start != "https://") return std::nullopt;
  const std::size_t begin = target.find("//") + 2;
  const std::size_t end = std::min(target.find_first_of("/?", begin), target.size());
  std::string authority = target.substr(begin, end - begin);
  target.erase(0, end);
  if (!target.starts_with('/')) target.insert(0, 1, '/');
  return authority;
}

}  // namespace

std::optional<HttpResponse> ReadTarget(std::string_view target, HttpRequest& request) {
  const std::size_t mark = std::min(target.find('?'), target.size());
  std::optional<std::string> path = PercentDecode(target.substr(0, mark));
  if (!path || !target.starts_with('/'))
    return Malformed("a path begins with '/', and a '%' in it needs two hexadecimal digits");
  Result<Fields> query = ParseForm(target.substr(std::min(mark + 1, target.size())));
  if (!query.has_value()) return Malformed("in the query, " + query.error().message());
  request.path = *std::move(path);
  request.query = *std::move(query);
  return std::nullopt;
}

HttpResponse BodyIsTooLarge(const HttpLimits& limits) {
  return ErrorResponse(413, "too_large",
                       "a body has at most " + std::to_string(limits.body_bytes_max) + " bytes");
}

class RequestReader::Parser final : public beast::http::basic_parser<true> {
 public:
  explicit Parser(const HttpLimits& limits) : limits_(limits) {
    header_limit(static_cast<std::uint32_t>(limits.head_bytes_max));
    body_limit(std::uint64_t{limits.body_bytes_max});
  }

  // Beast's own bound is on one piece of the head, and it has none on chunk headers and trailers.
  void Read(std::string_view& input) {
    while (!input.empty() && !refusal && !is_done()) {
      const bool is_in_head = !is_header_done();
      // The last chunk has five bytes, and Beast asserts that it is not given fewer twice.
      const bool may_be_last_chunk = !is_in_head && chunked() && input.starts_with('0');
      if (may_be_last_chunk && input.size() < 5) return;
      beast::error_code error;
      const std::size_t used = put(boost::asio::const_buffer(input.data(), input.size()), error);
      input.remove_prefix(used);
      if (is_in_head) head_bytes_ += used;
      const bool needs_more = error == beast::http::error::need_more;
      const std::size_t unfinished =
          (is_in_head ? head_bytes_ : 0) + (needs_more ? input.size() : 0);
      if (unfinished > limits_.head_bytes_max) return Refuse(beast::http::error::header_limit);
      if (needs_more) return;
      if (error) return Refuse(error);
      if (is_in_head && is_header_done()) refusal = FinishHead();
    }
  }

  [[nodiscard]] std::size_t bytes() const {
    const std::size_t fields = request.headers.size() + request.query.size();
    return head_bytes_ + fields * sizeof(Field) + request.body.size();
  }

  HttpRequest request;
  Framing framing;
  std::optional<HttpResponse> refusal;
  bool expects_continue = false;

 private:
  void Refuse(beast::error_code error) {
    if (error == beast::http::error::header_limit) {
      refusal = ErrorResponse(431, "too_large",
                              "a request has at most " + std::to_string(limits_.headers_max) +
                                  " headers, and with its first line at most " +
                                  std::to_string(limits_.head_bytes_max) + " bytes of them");
    } else if (error == beast::http::error::body_limit) {
      refusal = BodyIsTooLarge(limits_);
    } else {
      refusal =
          Malformed("this port speaks HTTP/1.1, and this request does not: " + error.message());
    }
  }

  std::optional<HttpResponse> FinishHead() {
    const Fields& headers = request.headers;
    const std::size_t hosts = CountOf(headers, "host");
    if (hosts > 1 || (hosts == 0 && framing.knows_chunks))
      return Malformed("a request needs one Host header");
    // A proxy in front of us might see the body end elsewhere (RFC 9112, section 6.3).
    if (const auto coding = Find(headers, "transfer-encoding")) {
      if (LowerCase(*coding) != "chunked" || CountOf(headers, "transfer-encoding") > 1 ||
          Find(headers, "content-length") || !framing.knows_chunks)
        return Malformed("send the body with a Content-Length, or in HTTP/1.1 as plain chunks");
    }
    framing.keeps_alive = keep_alive();
    expects_continue =
        framing.knows_chunks && LowerCase(Find(headers, "expect").value_or("")) == "100-continue";
    return SplitTarget();
  }

  std::optional<HttpResponse> SplitTarget() {
    if (std::optional<std::string> host = TakeAuthority(target_)) {
      std::erase_if(request.headers, [](const Field& each) { return each.name == "host"; });
      request.headers.push_back({"host", *std::move(host)});
    }
    if (target_ == "*" && request.method == "OPTIONS") target_ = "/";  // a health check
    return ReadTarget(target_, request);
  }

  void on_request_impl(beast::http::verb /*verb*/, beast::string_view method,
                       beast::string_view target, int version,
                       beast::error_code& /*error*/) override {
    framing.is_head = method == "HEAD";
    framing.knows_chunks = version >= 11;
    request.method = framing.is_head ? "GET" : std::string(method.data(), method.size());
    target_.assign(target.data(), target.size());
  }
  void on_field_impl(beast::http::field /*field*/, beast::string_view name,
                     beast::string_view value, beast::error_code& error) override {
    if (has_head_) return;  // a trailer
    if (request.headers.size() == limits_.headers_max) error = beast::http::error::header_limit;
    request.headers.push_back(
        {LowerCase({name.data(), name.size()}), {value.data(), value.size()}});
  }
#if BOOST_VERSION >= 109000  // which gives trailers a call of their own
  void on_trailer_field_impl(beast::http::field /*field*/, beast::string_view /*name*/,
                             beast::string_view /*value*/, beast::error_code& /*error*/) override {}
#endif
  void on_header_impl(beast::error_code& /*error*/) override { has_head_ = true; }
  std::size_t on_body_impl(beast::string_view bytes, beast::error_code& /*error*/) override {
    request.body.append(bytes.data(), bytes.size());
    return bytes.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t /*remain*/, beast::string_view bytes,
                                 beast::error_code& error) override {
    return on_body_impl(bytes, error);
  }
  void on_response_impl(int /*status*/, beast::string_view /*reason*/, int /*version*/,
                        beast::error_code& /*error*/) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>& /*length*/,
                         beast::error_code& /*error*/) override {}
  void on_chunk_header_impl(std::uint64_t /*size*/, beast::string_view /*extensions*/,
                            beast::error_code& /*error*/) override {}
  void on_finish_impl(beast::error_code& /*error*/) override {}

  const HttpLimits& limits_;
  std::string target_;
  std::size_t head_bytes_ = 0;
  bool has_head_ = false;
};

RequestReader::RequestReader(const HttpLimits& limits)
    : parser_(std::make_unique<Parser>(limits)) {}
RequestReader::~RequestReader() = default;

void RequestReader::Read(std::string_view& input) { parser_->Read(input); }
const std::optional<HttpResponse>& RequestReader::refusal() const { return parser_->refusal; }
bool RequestReader::is_done() const { return parser_->is_done(); }
bool RequestReader::TakeExpectation() { return std::exchange(parser_->expects_continue, false); }
Framing RequestReader::framing() const { return parser_->framing; }
std::size_t RequestReader::bytes() const { return parser_->bytes(); }
HttpRequest RequestReader::TakeRequest() { return std::move(parser_->request); }

}  // namespace paxos::net::detail::http
