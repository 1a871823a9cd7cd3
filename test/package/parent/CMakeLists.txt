# Adds caf_raft with add_subdirectory and checks that it does not change the
# parent project: new variables, functions and targets must have the prefix of
# caf_raft, and no language may be added. Run by scripts/check-package, with
# SOURCE_DIR.
cmake_minimum_required(VERSION 3.25)
project(parent LANGUAGES CXX)

# Variables and functions of these packages do not count.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
set(FOUND_LIBATOMIC TRUE)
find_package(CapnProto CONFIG REQUIRED)

get_property(commands GLOBAL PROPERTY COMMANDS)
get_cmake_property(names VARIABLES)
foreach(name IN LISTS names)
  set("before_${name}" "${${name}}")
endforeach()

add_subdirectory(${SOURCE_DIR} caf_raft)
add_executable(app EXCLUDE_FROM_ALL ${SOURCE_DIR}/examples/tested_counter/main.cpp)
target_link_libraries(app PRIVATE caf_raft::caf_raft caf_raft::caf_raft_test)

set(leaks)
get_cmake_property(names VARIABLES)
list(FILTER names EXCLUDE REGEX "^(before_.*|names?|leaks|CMAKE_MATCH_.*)$")
foreach(name IN LISTS names)
  if(NOT DEFINED "before_${name}")
    if(NOT name MATCHES "caf_raft_|CAF_")
      list(APPEND leaks "new variable ${name}")
    endif()
  elseif(NOT "${${name}}" STREQUAL "${before_${name}}")
    list(APPEND leaks "${name}: '${before_${name}}' became '${${name}}'")
  endif()
endforeach()

get_property(names GLOBAL PROPERTY COMMANDS)
list(REMOVE_ITEM names ${commands})
list(FILTER names EXCLUDE REGEX "^(caf_raft_|__threads)")
foreach(name IN LISTS names)
  list(APPEND leaks "new function ${name}")
endforeach()

get_property(languages GLOBAL PROPERTY ENABLED_LANGUAGES)
if(languages MATCHES "(^|;)C(;|$)")
  list(APPEND leaks "new language C")
endif()

set(directories ${SOURCE_DIR})
while(directories)
  list(POP_FRONT directories directory)
  get_property(names DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  list(FILTER names EXCLUDE REGEX "^caf_raft")
  foreach(name IN LISTS names)
    list(APPEND leaks "new target ${name}")
  endforeach()
  get_property(below DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  list(APPEND directories ${below})
endwhile()

if(leaks)
  list(JOIN leaks "\n  " leaks)
  message(FATAL_ERROR "caf_raft changes its parent project:\n  ${leaks}")
endif()
