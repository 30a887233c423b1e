# Boost.Serialization is for the typed machines of those who link this.
quorate_library(service WITHOUT examples FRONT admin client host options service typed
  LINK quorate::net quorate::storage Boost::serialization)
