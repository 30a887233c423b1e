// The version of these headers. A program compiles unchanged against each later version.
//
//   #if QUORATE_VERSION >= 600    // 0.6.0 or later
#pragma once

#define QUORATE_VERSION_MAJOR 0
#define QUORATE_VERSION_MINOR 6
#define QUORATE_VERSION_PATCH 0
#define QUORATE_VERSION_TEXT "0.6.0"
#define QUORATE_VERSION \
  (QUORATE_VERSION_MAJOR * 10000 + QUORATE_VERSION_MINOR * 100 + QUORATE_VERSION_PATCH)
