# Compiles web/ into lockd, and again whenever one of its files changes.
file(GLOB_RECURSE web_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/web/*)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/generated/console_files.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DWEB=${CMAKE_CURRENT_LIST_DIR}/web -DOUT=${embedded}
          -P ${CMAKE_CURRENT_LIST_DIR}/embed.cmake
  DEPENDS ${web_files} ${CMAKE_CURRENT_LIST_DIR}/embed.cmake
  COMMENT "Embedding the web console"
  VERBATIM)
# A target with a generated source waits until the libraries that it links are finished, so this one links none.
add_library(quorate_console_files OBJECT ${embedded})
target_include_directories(quorate_console_files PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_doors PRIVATE quorate_console_files)
