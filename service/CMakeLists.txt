# Boost.Serialization is for the typed machines of those who link this. net/service has the headers whose paths
# the manual of 0.6 shows.
quorate_library(service ALSO net/service FRONT admin client host options service typed
  LINK quorate::net quorate::storage Boost::serialization)
