# Boost.Serialization is for the typed machines of those who link this.
quorate_library(service WITHOUT examples LINK quorate::net quorate::storage Boost::serialization)
