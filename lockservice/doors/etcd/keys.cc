// The calls under kv/.
#include <utility>

#include "lockservice/doors/etcd/transaction.h"

namespace lockservice::doors::etcd {
namespace {

template <class Response>
void CarryOutAlone(const Call& call, RequestOp operation,
                   std::optional<Response> ResponseOp::*part) {
  TxnRequest txn;
  txn.success.push_back(std::move(operation));
  CarryOut(call, std::move(txn), [call, part](TxnResponse whole) {
    Response response = std::move(whole.responses.front().*part).value_or(Response{});
    response.header = whole.header;
    call.Answer(response);
  });
}

}  // namespace

void Range(const Call& call, RangeRequest request) {
  CarryOutAlone(call, {.range = std::move(request)}, &ResponseOp::range);
}

void Put(const Call& call, PutRequest request) {
  CarryOutAlone(call, {.put = std::move(request)}, &ResponseOp::put);
}

void DeleteRange(const Call& call, DeleteRequest request) {
  CarryOutAlone(call, {.deletion = std::move(request)}, &ResponseOp::deletion);
}

void Txn(const Call& call, TxnRequest request) {
  CarryOut(call, std::move(request),
           [call](const TxnResponse& response) { call.Answer(response); });
}

}  // namespace lockservice::doors::etcd
