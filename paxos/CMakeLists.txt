# The core is pure, and uses no library. It brings fmt for all the libraries that build on it.
quorate_library(paxos FRONT machine result status version LINK fmt::fmt)
