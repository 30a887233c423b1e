# The two builds of bench/tune. With QUORATE_TUNING=train, the programs count which branches they take, and
# write that beside their object files when they end. With QUORATE_TUNING=use, g++ optimizes by these counts,
# and across libraries. Code that the training did not reach is optimized as usual.
set(QUORATE_TUNING "" CACHE STRING "For bench/tune: train, use, or nothing")
if(NOT QUORATE_TUNING)
  return()
endif()
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR NOT TARGET lockbench)
  message(FATAL_ERROR "QUORATE_TUNING needs g++, all components and Google Benchmark; ./dev tune sets it up")
endif()

if(QUORATE_TUNING STREQUAL "train")
  set(options -fprofile-generate)
elseif(QUORATE_TUNING STREQUAL "use")
  # Threads lose some of each other's counts, which the correction evens out. The last two warnings are wrong
  # about short strings, once g++ has inlined across libraries.
  set(options -fprofile-use -fprofile-partial-training -fprofile-correction -flto=auto
    -Wno-missing-profile -Wno-stringop-overflow -Wno-stringop-overread)
else()
  message(FATAL_ERROR "QUORATE_TUNING is \"${QUORATE_TUNING}\"; it may be train, use, or empty")
endif()

# The simulator is left out, so that it is compiled only once.
foreach(target IN ITEMS
    quorate_paxos quorate_storage quorate_net quorate_lockservice quorate_doors quorate_lockd lockd lockbench)
  target_compile_options(${target} PRIVATE ${options})
endforeach()
target_link_options(quorate_paxos INTERFACE ${options})
