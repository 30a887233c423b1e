# Asio is used header-only.
quorate_library(net WITHOUT service FRONT asio transport
  LINK quorate::paxos Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
target_compile_definitions(quorate_net PUBLIC BOOST_ASIO_NO_DEPRECATED)
