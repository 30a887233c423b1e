// Lets Boost.Serialization's archives read and write every type that describes itself (archive.h),
// so that files of ours, which are trusted, need no second description. To be included by the .cc
// files that hold such archives, and by nothing else: it is heavy, and these archives must never
// see bytes of a socket or of the consensus disk (they allocate what a count says).
#pragma once

#include <boost/archive/text_iarchive.hpp>
#include <boost/archive/text_oarchive.hpp>

#include "paxos/typed/standard_types.h"
