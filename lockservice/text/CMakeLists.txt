# What lockd and lockctl share. It is not installed as a library.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_library(quorate_text STATIC ${sources})
target_link_libraries(quorate_text PUBLIC quorate::paxos PRIVATE Boost::headers)
quorate_in_pieces(quorate_text)
