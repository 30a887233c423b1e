# The doors are part of lockd, and are not installed as a library.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(quorate_doors STATIC ${sources})
target_link_libraries(quorate_doors PUBLIC quorate_text quorate::lockservice quorate::service)
target_link_libraries(quorate_doors PRIVATE OpenSSL::Crypto)
quorate_in_pieces(quorate_doors)
quorate_precompile(quorate_doors lockservice)
include(http/openapi.cmake)
include(console/console.cmake)
