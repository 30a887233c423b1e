quorate_library(service WITHOUT examples LINK quorate::net quorate::storage)
