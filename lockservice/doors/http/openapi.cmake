# Makes openapi.json a string in lockd, which serves it.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/openapi.json)
file(READ ${CMAKE_CURRENT_LIST_DIR}/openapi.json openapi)
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/generated/lockservice/doors/http/openapi.inc @ONLY
  CONTENT "R\"json(@openapi@)json\"\n")
target_include_directories(quorate_doors PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
