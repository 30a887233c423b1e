# quorate_in_pieces(<target>): with QUORATE_UNITY, compiles the target's files as one unit. Most of the time goes
# into the templates that files share, above all the large variants, and each unit instantiates these again.
#
# So the files of a target see what the others define for themselves, and need different names for it. A test
# file has a namespace of its own, whose name ends in _test.
function(quorate_in_pieces target)
  if(NOT QUORATE_UNITY)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  set_source_files_properties(${QUORATE_APART} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
