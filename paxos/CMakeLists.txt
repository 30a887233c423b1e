# The core: pure, so its only link is the formatting library.
quorate_library(paxos FRONT machine result status version LINK fmt::fmt)
