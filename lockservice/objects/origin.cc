#include "lockservice/objects/origin.h"

#include "lockservice/objects/lock.h"

namespace lockservice {

void Origin::Shorten() {
  for (std::string* text : {&address, &user, &name, &program, &host}) {
    std::size_t size = kOriginTextBytesMax;
    if (text->size() <= size) continue;
    for (int i = 0; i < 3 && (static_cast<unsigned char>((*text)[size]) & 0xc0U) == 0x80; ++i)
      --size;
    text->resize(size);
  }
}

paxos::Status Validate(const Origin& origin) {
  for (const std::string* text :
       {&origin.address, &origin.user, &origin.name, &origin.program, &origin.host}) {
    if (text->size() > kOriginTextBytesMax)
      return ValidateSize("a text of the origin", *text, kOriginTextBytesMax);
  }
  return paxos::Status::Ok();
}

}  // namespace lockservice
