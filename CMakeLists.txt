cmake_minimum_required(VERSION 3.25)

# A plain `cmake -B build` gives the same build as scripts/test: optimized, with the names
# of functions but no line numbers. Our own assertions (assert.hpp) are on in every build,
# and name their place. As a part of another project (PROJECT_IS_TOP_LEVEL is off) we leave
# these choices to that project.
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR AND NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Kind of build" FORCE)
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -DNDEBUG" CACHE STRING
      "Flags of a RelWithDebInfo build")
endif()

# Our globs would find no sources there.
if(CMAKE_CURRENT_SOURCE_DIR MATCHES "[][*?]")
  message(FATAL_ERROR "Move the sources to a path without brackets, * or ?")
endif()

# Without these, CMake would give our version to a parent project that has none.
foreach(part "" _MAJOR _MINOR _PATCH _TWEAK)
  if(NOT DEFINED CMAKE_PROJECT_VERSION${part})
    set(CMAKE_PROJECT_VERSION${part} "")
  endif()
endforeach()
project(caf_raft VERSION 0.4.0 LANGUAGES CXX
        DESCRIPTION "Raft consensus as CAF actors")

# The presets turn warnings into errors. Where we know that there are none, a plain build does
# the same, so that the scripts need not compile everything again.
set(is_tested_build OFF)
if(PROJECT_IS_TOP_LEVEL AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND NOT CMAKE_CXX_FLAGS
   AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_EQUAL 12.2
   AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set(is_tested_build ON)
endif()
option(CAF_RAFT_WERROR "Treat warnings as errors" ${is_tested_build})
option(CAF_RAFT_ADMIN "Build caf_raft::admin, also if nothing else here needs it"
       ${PROJECT_IS_TOP_LEVEL})
option(CAF_RAFT_APPS "Build kvnode, kvctl and raft-scenario" ${PROJECT_IS_TOP_LEVEL})
option(CAF_RAFT_EXAMPLES "Build the examples" ${PROJECT_IS_TOP_LEVEL})
option(CAF_RAFT_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(CAF_RAFT_BENCH "Build the bench programs" ${PROJECT_IS_TOP_LEVEL})
option(CAF_RAFT_INSTALL "Install the library, its packages and the apps"
       ${PROJECT_IS_TOP_LEVEL})
set(CAF_RAFT_SANITIZE "" CACHE STRING
    "Sanitizers in the form of -fsanitize=, such as address,undefined")

set(CAF_RAFT_ALLOCATOR auto CACHE STRING
    "Memory allocator of the programs: tcmalloc, system, or auto (tcmalloc if it is \
installed)")
set_property(CACHE CAF_RAFT_ALLOCATOR PROPERTY STRINGS auto tcmalloc system)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)

# See caf_raft_target_precompiled in cmake/helpers.cmake.
option(CAF_RAFT_PRECOMPILE "Precompile the headers of dependencies for each target"
       ${PROJECT_IS_TOP_LEVEL})
# See caf_raft_target_joined in cmake/helpers.cmake.
option(CAF_RAFT_JOIN "Compile several source files together" ON)
set(CAF_RAFT_JOIN_SIZE 24 CACHE STRING "How many files of a library to compile together")

if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  find_program(CCACHE ccache)
  if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # Precompiled headers need the sloppiness. The depend mode saves the preprocessor,
    # which otherwise reads all headers once more before each compilation.
    set(caching CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros)
    # With relative paths, all checkouts share the cache. An object names the sources of the
    # checkout that compiled it, which does not suit debuggers or clang's precompiled
    # headers. Only Ninja runs all compilers in one directory.
    if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU"
       AND CMAKE_GENERATOR STREQUAL "Ninja")
      list(APPEND caching CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1)
    endif()
    set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env ${caching} ${CCACHE})
  endif()
  # g++ collects its garbage from 256 MB on, which takes 7 % of its time. This is 512 MB.
  add_compile_options(
    $<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=524288>)
  # Without optimization, each std::move and std::forward would be a function.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 12)
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-ffold-simple-inlines>)
  endif()
  # A change of the library links some thirty programs again.
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold CAF_RAFT_HAS_MOLD)
  if(CAF_RAFT_HAS_MOLD)
    add_link_options(-fuse-ld=mold)
  endif()
else()
  # Debug information, if the parent project wants it, would be most of the output. So
  # it has line numbers, but no variables.
  add_compile_options($<$<CONFIG:Debug,RelWithDebInfo>:-g1> -gz)
  # The parent project may hide its symbols, but applications need ours.
  if(BUILD_SHARED_LIBS)
    set(CMAKE_CXX_VISIBILITY_PRESET default)
  endif()
endif()

if(PROJECT_IS_TOP_LEVEL OR CAF_RAFT_WERROR)
  add_compile_options(-Wall -Wextra -Wpedantic)
else()
  # The warnings and -Werror of the parent project are meant for its own code.
  add_compile_options(-w)
endif()
# See caf_raft_include_of in cmake/helpers.cmake.
add_compile_options(-iquote${PROJECT_SOURCE_DIR})
# Leaves out the includes that public headers keep only for older programs.
add_compile_definitions(CAF_RAFT_NO_TRANSITIVE_INCLUDES)
if(CAF_RAFT_WERROR)
  add_compile_options(-Werror)
endif()
if(CAF_RAFT_SANITIZE)
  # Without `null`: CAF 0.17 forms a reference from a null pointer, which it does not
  # use, whenever it spawns a function. Using such a reference crashes anyway.
  set(sanitize -fsanitize=${CAF_RAFT_SANITIZE} -fno-sanitize=null
      -fno-sanitize-recover=all -fno-omit-frame-pointer)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 15)
    # clang 14 cannot compile a coroutine with this check.
    list(APPEND sanitize -fno-sanitize=function)
    if(CAF_RAFT_SANITIZE MATCHES address)
      # It would compile this check, but not run it.
      add_compile_options(
        $<$<COMPILE_LANGUAGE:CXX>:-fsanitize-address-use-after-return=never>)
    endif()
  endif()
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CAF_RAFT_SANITIZE MATCHES undefined)
    set(exclusions ${PROJECT_SOURCE_DIR}/cmake/sanitizer_exclusions.txt)
    add_compile_options(
      $<$<COMPILE_LANGUAGE:CXX>:-fsanitize-ignorelist=${exclusions}>)
  endif()
  add_compile_options(${sanitize})
  add_link_options(${sanitize})
endif()

if(CAF_RAFT_APPS OR CAF_RAFT_EXAMPLES OR CAF_RAFT_TESTS OR CAF_RAFT_BENCH)
  set(CAF_RAFT_ADMIN ON)
endif()
include(cmake/caf_raft_dependencies.cmake)
if(CAF_RAFT_ADMIN)
  caf_raft_find_for_admin(caf_raft_missing)
endif()
if(caf_raft_missing)
  message(FATAL_ERROR "libcaf_raft needs packages that were not found: "
                      "${caf_raft_missing} (CONTRIBUTING.md, Dependencies)")
endif()
include(cmake/helpers.cmake)
if(CAF_VERSION VERSION_GREATER_EQUAL 1)
  # CAF 1.x deprecates functions such as `request` that have no replacement in 0.17.
  add_compile_options(-Wno-deprecated-declarations)
endif()

# cpack makes packages for Debian (cmake/debian.cmake). Their programs do not need the
# shared library.
if(PROJECT_IS_TOP_LEVEL AND CAF_RAFT_APPS AND CAF_RAFT_INSTALL AND NOT BUILD_SHARED_LIBS)
  set(CAF_RAFT_DEBIAN ON)
endif()

if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(libcaf_raft)
elseif(CAF_RAFT_INSTALL)
  add_subdirectory(libcaf_raft SYSTEM)
else()
  # Built only as far as the parent project links it.
  add_subdirectory(libcaf_raft SYSTEM EXCLUDE_FROM_ALL)
endif()
if(CAF_RAFT_APPS OR CAF_RAFT_TESTS OR CAF_RAFT_BENCH)
  add_subdirectory(apps/backup_file)
  add_subdirectory(apps/kvnode)
endif()
if(CAF_RAFT_APPS OR CAF_RAFT_TESTS)
  add_subdirectory(apps/kvctl)
endif()
if(CAF_RAFT_APPS)
  add_subdirectory(apps/raft-scenario)
endif()
if(TARGET kvnode AND (CAF_RAFT_TESTS OR CAF_RAFT_BENCH))
  add_subdirectory(test/process/support)
endif()
if(CAF_RAFT_TESTS)
  enable_testing()
  add_subdirectory(test)
endif()
if(CAF_RAFT_EXAMPLES)
  add_subdirectory(examples)
endif()
if(CAF_RAFT_BENCH)
  add_subdirectory(bench)
endif()
if(CAF_RAFT_INSTALL)
  include(cmake/install.cmake)
endif()
if(CAF_RAFT_DEBIAN)
  include(cmake/debian.cmake)
endif()
