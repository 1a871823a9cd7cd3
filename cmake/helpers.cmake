# Functions for the CMakeLists.txt of several directories. CMake functions are global,
# so all of ours begin with caf_raft_.

# Sets `variable` to the sources below the current directory that match the globs. If
# there are none, sets it to an empty source file, so that a target can consist of
# headers alone.
#
#     caf_raft_collect_sources(VARIABLE GLOB...)
function(caf_raft_collect_sources variable)
  set(sources)
  if(ARGN)
    file(GLOB sources CONFIGURE_DEPENDS ${ARGN})
  endif()
  if(NOT sources)
    set(sources ${CMAKE_CURRENT_BINARY_DIR}/no_${variable}.cpp)
    file(CONFIGURE OUTPUT ${sources} CONTENT "// All in headers.\n")
  endif()
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# Precompiles headers of dependencies that most files of the target include: they take
# longer to compile than our own code. Each file must still include what it uses, since
# scripts/check-tidy reads it without precompiled headers.
#
#     caf_raft_target_precompiled(TARGET HEADER...)
function(caf_raft_target_precompiled target)
  if(CAF_RAFT_PRECOMPILE)
    target_precompile_headers(${target} PRIVATE ${ARGN})
    target_compile_options(
      ${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
  endif()
endfunction()

# Adds a target that only precompiles headers for others, so that none of these has to be
# built before another one.
#
#     caf_raft_add_precompiled(TARGET HEADERS HEADER... LINK LIBRARY...)
function(caf_raft_add_precompiled target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "HEADERS;LINK")
  caf_raft_collect_sources(${target})
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${${target}})
  target_link_libraries(${target} PRIVATE ${arg_LINK})
  if(arg_HEADERS MATCHES "caf/raft/")
    target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/libcaf_raft)
  endif()
  caf_raft_target_precompiled(${target} ${arg_HEADERS})
endfunction()

# Uses the headers that another target precompiles, which takes the compiler up to half a
# minute. Both targets need the same compile options; the definitions are taken over.
function(caf_raft_target_precompiled_by target owner)
  if(CAF_RAFT_PRECOMPILE)
    target_precompile_headers(${target} REUSE_FROM ${owner})
    target_compile_definitions(
      ${target} PRIVATE $<TARGET_PROPERTY:${owner},COMPILE_DEFINITIONS>)
    target_compile_options(
      ${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
  endif()
endfunction()

set(CAF_HEADERS <caf/event_based_actor.hpp> <caf/io/middleman.hpp>
    <caf/io/typed_broker.hpp> <caf/typed_event_based_actor.hpp> <fmt/format.h>)
if(CAF_VERSION VERSION_GREATER_EQUAL 1)
  # typed_broker.hpp does not compile without it.
  list(PREPEND CAF_HEADERS ${PROJECT_SOURCE_DIR}/libcaf_raft/caf/raft/compat/version.hpp)
endif()

# Compiles schemas/NAME.capnp, and further schemas that it imports, into the target. The
# target, and all that link it, can then include "NAME.capnp.h". Generated code is
# compiled without warnings. Does nothing if there is no such schema.
#
#     caf_raft_target_schema(TARGET NAME [SCHEMA...])
function(caf_raft_target_schema target name)
  if(NOT EXISTS ${PROJECT_SOURCE_DIR}/schemas/${name}.capnp)
    return()
  endif()
  set(schemas ${name} ${ARGN})
  list(TRANSFORM schemas REPLACE "(.+)" "${PROJECT_SOURCE_DIR}/schemas/\\1.capnp")
  set(CAPNPC_SRC_PREFIX ${PROJECT_SOURCE_DIR}/schemas)
  set(CAPNPC_OUTPUT_DIR ${PROJECT_BINARY_DIR}/schemas/${name})
  file(MAKE_DIRECTORY ${CAPNPC_OUTPUT_DIR})
  capnp_generate_cpp(sources headers ${schemas})
  set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS -w)
  target_sources(${target} PRIVATE ${sources} ${headers})
  # For scripts/check-tidy, which needs the generated headers, but no build.
  add_custom_target(${target}_schema DEPENDS ${headers})
  target_include_directories(
    ${target} SYSTEM PUBLIC $<BUILD_INTERFACE:${CAPNPC_OUTPUT_DIR}>)
endfunction()

# Sets the variable to an initializer of a string_view with the content of a file.
function(caf_raft_literal_of variable file)
  file(READ ${file} digits HEX)
  string(LENGTH "${digits}" size)
  math(EXPR size "${size} / 2")
  string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${digits}")
  set(${variable} "{\"${bytes}\", ${size}}" PARENT_SCOPE)
endfunction()

# Embeds files in a target: its sources can include "FILE.hpp", which defines the content
# of FILE as a constant, `embedded::timeline_page_css` for timeline_page.css. The headers
# are written when CMake configures the project, which it repeats when a file changes.
#
#     caf_raft_target_embedded(TARGET FILE...)
function(caf_raft_target_embedded target)
  set(directory ${CMAKE_CURRENT_BINARY_DIR}/embedded)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  foreach(file ${ARGN})
    caf_raft_literal_of(literal ${file})
    cmake_path(GET file FILENAME name)
    string(MAKE_C_IDENTIFIER ${name} constant)
    file(CONFIGURE OUTPUT ${directory}/${name}.hpp @ONLY CONTENT
"#pragma once

#include <string_view>

namespace embedded {

constexpr std::string_view ${constant}${literal};

} // namespace embedded
")
  endforeach()
  target_include_directories(${target} SYSTEM PRIVATE ${directory})
endfunction()

# Embeds the files of a web page: the sources of the target can include "NAME.hpp", which
# defines `embedded::NAME` as pairs of a file's name and its content.
#
#     caf_raft_target_embedded_list(TARGET NAME FOLDER)
function(caf_raft_target_embedded_list target name folder)
  set(directory ${CMAKE_CURRENT_BINARY_DIR}/embedded)
  file(GLOB files CONFIGURE_DEPENDS ${folder}/*.css ${folder}/*.html ${folder}/*.js
       ${folder}/*.svg ${folder}/*.txt)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${files})
  set(rows)
  foreach(file ${files})
    caf_raft_literal_of(literal ${file})
    cmake_path(GET file FILENAME file_name)
    string(APPEND rows "  {\"${file_name}\", ${literal}},\n")
  endforeach()
  file(CONFIGURE OUTPUT ${directory}/${name}.hpp @ONLY CONTENT
"#pragma once

#include <string_view>
#include <utility>

namespace embedded {

constexpr std::pair<std::string_view, std::string_view> ${name}[] = {
${rows}};

} // namespace embedded
")
  target_include_directories(${target} SYSTEM PRIVATE ${directory})
endfunction()

# Links a program with tcmalloc, as CAF_RAFT_ALLOCATOR says. Memory is often allocated
# by one thread and freed by another one, which is slower with glibc's allocator
# (docs/performance.md). Sanitizers bring their own allocator.
function(caf_raft_target_allocator target)
  if(NOT CAF_RAFT_ALLOCATOR MATCHES "^(auto|tcmalloc|system)$")
    message(FATAL_ERROR "CAF_RAFT_ALLOCATOR is ${CAF_RAFT_ALLOCATOR}; expected "
                        "auto, tcmalloc or system")
  endif()
  if(CAF_RAFT_ALLOCATOR STREQUAL "system" OR CAF_RAFT_SANITIZE)
    return()
  endif()
  pkg_check_modules(CAF_RAFT_TCMALLOC IMPORTED_TARGET libtcmalloc_minimal)
  if(TARGET PkgConfig::CAF_RAFT_TCMALLOC)
    target_link_libraries(${target} PRIVATE PkgConfig::CAF_RAFT_TCMALLOC)
  elseif(CAF_RAFT_ALLOCATOR STREQUAL "tcmalloc")
    message(FATAL_ERROR "CAF_RAFT_ALLOCATOR is tcmalloc, which was not found: "
                        "install libgoogle-perftools-dev")
  endif()
endfunction()

# Makes man/TARGET.1.gz in the build directory from TARGET.1.in beside the sources. The
# page describes the options that the program itself lists.
function(caf_raft_target_man_page target)
  find_program(CAF_RAFT_AWK awk)
  find_program(CAF_RAFT_GZIP gzip)
  mark_as_advanced(CAF_RAFT_AWK CAF_RAFT_GZIP)
  if(CMAKE_CROSSCOMPILING OR NOT CAF_RAFT_AWK OR NOT CAF_RAFT_GZIP)
    return()
  endif()
  set(template ${CMAKE_CURRENT_SOURCE_DIR}/${target}.1.in)
  set(script ${PROJECT_SOURCE_DIR}/cmake/man_page.awk)
  set(page ${PROJECT_BINARY_DIR}/man/${target}.1)
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/man)
  add_custom_command(
    OUTPUT ${page}.gz
    COMMAND ${CAF_RAFT_AWK} -v program=$<TARGET_FILE:${target}>
            -v version=${PROJECT_VERSION} -f ${script} ${template} > ${page}
    COMMAND ${CAF_RAFT_GZIP} -9nf ${page}
    DEPENDS ${target} ${template} ${script}
    VERBATIM)
  add_custom_target(${target}_man_page ALL DEPENDS ${page}.gz)
endfunction()

# For a program that computes little: optimizes it a little, and not at all with
# sanitizers, which make that take more than twice as long.
function(caf_raft_target_quickly_built target)
  set(level -O1)
  if(CAF_RAFT_SANITIZE)
    set(level -O0)
    # Clang refuses headers that were precompiled with optimization.
    set_target_properties(${target} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  endif()
  target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:${level}>)
endfunction()

# Sets the variable to a line that includes a file of ours. Its path begins at the top of the
# project, so that generated sources are equal in all checkouts, and ccache finds them.
function(caf_raft_include_of variable file)
  cmake_path(ABSOLUTE_PATH file NORMALIZE)
  cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
  set(${variable} "#include \"${file}\"" PARENT_SCOPE)
endfunction()

# Writes FILE, which includes the sources.
#
#     caf_raft_include_files(FILE SOURCE...)
function(caf_raft_include_files file)
  set(lines)
  foreach(source ${ARGN})
    caf_raft_include_of(line ${source})
    string(APPEND lines "${line}\n")
  endforeach()
  file(CONFIGURE OUTPUT ${file} CONTENT "${lines}" @ONLY)
endfunction()

# Sets the variable to the size of equal groups that have about `wanted` of `count` files
# each. A small last group would cost almost as much as a full one.
function(caf_raft_group_size variable count wanted)
  math(EXPR groups "(${count} + ${wanted} / 2) / ${wanted}")
  if(groups EQUAL 0)
    set(groups 1)
  endif()
  math(EXPR size "(${count} + ${groups} - 1) / ${groups}")
  set(${variable} ${size} PARENT_SCOPE)
endfunction()

# Compiles several files of a library together, since the headers that they include take
# longer to compile than their own code. Their helpers in unnamed namespaces need
# different names. CMake's UNITY_BUILD would include them by absolute paths.
function(caf_raft_target_joined target)
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "[.]cpp$")
  list(REMOVE_ITEM sources ${caf_raft_mutated})
  list(LENGTH sources count)
  if(NOT CAF_RAFT_JOIN OR count LESS 2)
    return()
  endif()
  set_source_files_properties(${sources} PROPERTIES HEADER_FILE_ONLY ON)
  math(EXPR last "${count} - 1")
  caf_raft_group_size(size ${count} ${CAF_RAFT_JOIN_SIZE})
  foreach(first RANGE 0 ${last} ${size})
    list(SUBLIST sources ${first} ${size} group)
    set(file ${CMAKE_CURRENT_BINARY_DIR}/unity_${target}_${first}.cxx)
    caf_raft_include_files(${file} ${group})
    target_sources(${target} PRIVATE ${file})
  endforeach()
endfunction()

# The files that mutations change are compiled alone, since that happens for each mutation.
set(caf_raft_mutated)
if(CAF_RAFT_FOR_MUTATIONS)
  file(GLOB patches CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/test/mutations/*.patch)
  foreach(patch ${patches})
    file(STRINGS ${patch} files REGEX "^[+][+][+] b/.*[.]cpp$")
    list(TRANSFORM files REPLACE "^[+]+ b" ${PROJECT_SOURCE_DIR})
    list(APPEND caf_raft_mutated ${files})
  endforeach()
endif()

# Writes FILE, which includes several source files whose helpers may have equal names:
# each one in the namespace `file_STEM`, after all headers that any of them includes.
#
#     caf_raft_join_files(FILE SOURCE...)
function(caf_raft_join_files file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  set(headers)
  set(bodies)
  foreach(source ${ARGN})
    file(STRINGS ${source} includes REGEX "^#include ")
    cmake_path(GET source PARENT_PATH directory)
    foreach(line ${includes})
      # A header beside the source file is only found from there.
      string(REGEX REPLACE ".*[<\"](.*)[>\"]" "${directory}/\\1" beside "${line}")
      if(EXISTS ${beside})
        caf_raft_include_of(line ${beside})
      endif()
      list(APPEND headers ${line})
    endforeach()
    cmake_path(GET source STEM stem)
    caf_raft_include_of(line ${source})
    string(APPEND bodies "namespace file_${stem} {\n${line}\n}\n")
  endforeach()
  list(REMOVE_DUPLICATES headers)
  list(JOIN headers "\n" headers)
  file(CONFIGURE OUTPUT ${file} CONTENT "${headers}\n\n${bodies}" @ONLY)
endfunction()

# Joins test files in groups, and those without test cases in one more, as in a library. A
# file with a line `// Compiled alone` is compiled by itself.
#
#     caf_raft_join_tests(VARIABLE NAME SOURCE...)
#
# Sets the variable to the sources to compile.
function(caf_raft_join_tests variable name)
  if(NOT CAF_RAFT_JOIN)
    set(${variable} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  # A file with its first test case joins another group.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  # Tests have more code for each header than a library.
  math(EXPR group_size "${CAF_RAFT_JOIN_SIZE} * 2 / 3")
  if(group_size LESS 12)
    set(group_size 12)
  endif()
  list(LENGTH ARGN count)
  caf_raft_group_size(group_size ${count} ${group_size})
  set(directory ${CMAKE_CURRENT_BINARY_DIR}/joined)
  set(result)
  set(support)
  set(group)
  set(number 0)
  foreach(source ${ARGN} END)
    if(NOT source STREQUAL "END")
      file(STRINGS ${source} cases REGEX "^ *(TEST_CASE|SCENARIO)" LIMIT_COUNT 1)
      file(STRINGS ${source} alone REGEX "^// Compiled alone" LIMIT_COUNT 1)
      if(alone)
        list(APPEND result ${source})
      elseif(cases)
        list(APPEND group ${source})
      else()
        list(APPEND support ${source})
      endif()
    endif()
    list(LENGTH group count)
    if(count EQUAL group_size OR (count AND source STREQUAL "END"))
      caf_raft_join_files(${directory}/${name}_${number}.cpp ${group})
      list(APPEND result ${directory}/${name}_${number}.cpp)
      math(EXPR number "${number} + 1")
      set(group)
    endif()
  endforeach()
  if(support)
    caf_raft_include_files(${directory}/${name}_support.cpp ${support})
    list(APPEND result ${directory}/${name}_support.cpp)
  endif()
  set(${variable} ${result} PARENT_SCOPE)
endfunction()

# Writes each block of C++ in a Markdown page to a file: readme_1.inc and so on for
# README.md.
function(caf_raft_extract_code page directory)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page})
  cmake_path(GET page STEM name)
  string(TOLOWER ${name} name)
  file(READ ${page} text)
  set(begin "\n```c++\n")
  set(end "\n```\n")
  string(LENGTH "${begin}" begin_length)
  foreach(number RANGE 1 99)
    string(FIND "${text}" "${begin}" at)
    if(at EQUAL -1)
      break()
    endif()
    math(EXPR at "${at} + ${begin_length}")
    string(SUBSTRING "${text}" ${at} -1 text)
    string(FIND "${text}" "${end}" length)
    string(SUBSTRING "${text}" 0 ${length} code)
    file(CONFIGURE OUTPUT ${directory}/${name}_${number}.inc CONTENT "${code}\n"
         @ONLY)
  endforeach()
endfunction()
