# One test program for each layer of the library and each folder of kvnode. Tests of
# actors link the whole library; the others only their part and those below it.
# ctest has one entry per file with test cases; core/quorum is core/quorum.cpp:
#
#     ctest --test-dir build -R core/quorum
find_package(doctest REQUIRED)
find_package(nlohmann_json REQUIRED)

# Compiling tests takes longer than running them, so only those that compute much are
# optimized, and only a little. Only reports of sanitizers need their line numbers.
set(optimized_tests storage store)
add_compile_options($<$<CONFIG:RelWithDebInfo>:-O1>)
if(NOT CAF_RAFT_SANITIZE)
  add_compile_options($<$<CONFIG:RelWithDebInfo>:-g0>)
endif()

# Each assertion is one call, without a `try` block of its own. If its expression throws,
# the test case fails and ends.
add_compile_definitions(DOCTEST_CONFIG_SUPER_FAST_ASSERTS)

# The tests that have real threads. With the thread sanitizer, only these are compiled
# (scripts/check-threads).
string(JOIN | threaded_tests
       "support/(countdown|io_turn|listener|repeated_task)"
       "net/(names|tcp)"
       "node/(application|busy_groups|cluster|real_node)"
       "recovery/recovery"
       "catalog/(catalog|client_ports)"
       "storage/(log|log_base|log_with_journal|log_base_with_journal)"
       "http/event_loop"
       "kvnode/(server/.*|store/change_log|store/kv_content|values/.*|process/program_output)"
       "process/(admin|backups|comparing|coordination|damage|dialects|encryption)"
       "process/(json_requests|restore|.*_on_threads|hostile|shutdown)")

add_library(test_main OBJECT main.cpp)
target_include_directories(test_main PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_definitions(
  test_main PRIVATE TEST_SOURCE_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(test_main PUBLIC doctest::doctest)

set(test_headers <doctest/doctest.h> <fmt/format.h>)
caf_raft_add_precompiled(test_headers HEADERS ${test_headers} LINK fmt::fmt)
caf_raft_add_precompiled(test_headers_json HEADERS ${test_headers} <nlohmann/json.hpp>
                         LINK fmt::fmt nlohmann_json::nlohmann_json)
caf_raft_add_precompiled(
  test_headers_caf LINK fmt::fmt CAF::io
  HEADERS ${test_headers} ${CAF_HEADERS} <caf/raft/testing/sample_store.hpp>
          <caf/raft/testing/sim_cluster.hpp>)
foreach(target test_headers test_headers_json test_headers_caf)
  target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O0>)
endforeach()

# Adds a program for the sources in a folder: test_kvnode_store for kvnode/store/.
#
#     caf_raft_add_test_program(FOLDER [HEADERS PRECOMPILED] LINK LIBRARY...)
function(caf_raft_add_test_program folder)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" HEADERS LINK)
  string(REPLACE / _ name ${folder})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*.cpp)
  if(name STREQUAL "process")
    # The rest of the support code is a library.
    get_target_property(support process_support SOURCES)
    list(REMOVE_ITEM sources ${support})
  endif()
  if(CAF_VERSION VERSION_LESS 1)
    # This CAF has no flows.
    list(FILTER sources EXCLUDE REGEX "/compat_flow.cpp$")
  else()
    # It counts on the turns of compat/io_turn.hpp, which is for CAF 0.17.
    list(FILTER sources EXCLUDE REGEX "/busy_groups.cpp$")
  endif()
  set(entries)
  foreach(source ${sources})
    file(STRINGS ${source} cases REGEX "^ *(TEST_CASE|SCENARIO)" LIMIT_COUNT 1)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE entry)
    cmake_path(REMOVE_EXTENSION entry)
    if(NOT cases)
      continue()
    elseif(CAF_RAFT_SANITIZE STREQUAL "thread" AND NOT entry MATCHES "^(${threaded_tests})$")
      list(REMOVE_ITEM sources ${source})
    else()
      list(APPEND entries ${entry})
    endif()
  endforeach()
  if(NOT entries)
    return()
  endif()
  caf_raft_join_tests(joined ${name} ${sources})
  add_executable(test_${name} ${joined})
  target_link_libraries(test_${name} PRIVATE test_main ${arg_LINK})
  if(arg_HEADERS)
    caf_raft_target_precompiled_by(test_${name} ${arg_HEADERS})
  endif()
  if(NOT name IN_LIST optimized_tests)
    target_compile_options(test_${name} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O0>)
  endif()
  foreach(entry ${entries})
    add_test(NAME ${entry} COMMAND test_${name} --source-file=*/test/${entry}.cpp)
  endforeach()
  # A filter that matches no test case must fail.
  set_tests_properties(${entries} PROPERTIES LABELS unit TIMEOUT 900
                                             FAIL_REGULAR_EXPRESSION "test cases: +0 ")
  set_property(DIRECTORY PROPERTY ENTRIES_${name} ${entries})
endfunction()

caf_raft_add_test_program(data HEADERS test_headers LINK caf_raft_data)
caf_raft_add_test_program(core HEADERS test_headers LINK caf_raft_core caf_raft_data)
caf_raft_add_test_program(cluster HEADERS test_headers
                          LINK caf_raft_cluster caf_raft_core caf_raft_data)
caf_raft_add_test_program(storage LINK caf_raft_storage caf_raft_data)
# Runs these files of storage/ again with another kind of store (storage/fixture.hpp).
function(caf_raft_repeat_with feature)
  string(TOUPPER CAF_RAFT_TEST_${feature}=1 variable)
  foreach(name ${ARGN})
    add_test(NAME storage/${name}_with_${feature}
             COMMAND test_storage --source-file=*/test/storage/${name}.cpp)
    set_tests_properties(
      storage/${name}_with_${feature}
      PROPERTIES LABELS unit TIMEOUT 300 ENVIRONMENT ${variable}
                 FAIL_REGULAR_EXPRESSION "test cases: +0 ")
  endforeach()
endfunction()
caf_raft_repeat_with(journal log log_base)
caf_raft_repeat_with(packs bit_flips examination full_disk log log_base)
caf_raft_add_test_program(wire HEADERS test_headers LINK caf_raft_wire caf_raft_data)
# Tests of actors link all layers, since most of them run in the simulation.
foreach(folder support handle net server remote catalog node recovery sim)
  caf_raft_add_test_program(${folder} HEADERS test_headers_caf LINK caf_raft_test)
  if(NOT TARGET test_${folder})
    continue()
  endif()
  caf_raft_target_allocator(test_${folder})
  # The linker keeps the first copy of each template. That of a test is not optimized, and
  # would slow down the simulations, so the libraries come first.
  target_link_options(test_${folder} PRIVATE
    "LINKER:--whole-archive,$<TARGET_FILE:caf_raft_test>,$<TARGET_FILE:caf_raft>,--no-whole-archive")
  if(TARGET CAF::openssl)
    target_link_libraries(test_${folder} PRIVATE CAF::openssl)
    # Not __has_include, which may find the header of another CAF.
    target_compile_definitions(test_${folder} PRIVATE TEST_CAF_OPENSSL)
  endif()
endforeach()
if(TEST sim/swarm)
  # The longest test begins first.
  set_tests_properties(sim/swarm PROPERTIES COST 2000)
endif()
# Compiles the code in the README with warnings as errors.
caf_raft_extract_code(${PROJECT_SOURCE_DIR}/README.md
                      ${CMAKE_CURRENT_BINARY_DIR}/readme)
target_include_directories(test_node PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/readme)
set_source_files_properties(node/application.cpp PROPERTIES COMPILE_OPTIONS -Werror)
# An invalid state machine must cause one readable compile error.
add_test(NAME compile_errors
         COMMAND ${CMAKE_COMMAND} -D COMPILER=${CMAKE_CXX_COMPILER}
                 -D INCLUDE=${PROJECT_SOURCE_DIR}/libcaf_raft
                 -D FILE=${CMAKE_CURRENT_SOURCE_DIR}/compile_errors/machines.cpp
                 -P ${CMAKE_CURRENT_SOURCE_DIR}/compile_errors.cmake)
set(released_headers ${PROJECT_SOURCE_DIR}/libcaf_raft/released)
set(caf_includes "$<TARGET_PROPERTY:caf_raft,INCLUDE_DIRECTORIES>")
add_test(NAME compile_errors/unregistered
         COMMAND ${CMAKE_COMMAND} -D COMPILER=${CMAKE_CXX_COMPILER}
                 -D "INCLUDE=${caf_includes}" -D LINES=50
                 -D FILE=${CMAKE_CURRENT_SOURCE_DIR}/compile_errors/unregistered.cpp
                 -P ${CMAKE_CURRENT_SOURCE_DIR}/compile_errors.cmake)
add_test(NAME compile_errors/optimized
         COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -O3 -Wall -Wextra -Werror
                 -I${PROJECT_SOURCE_DIR}/libcaf_raft -S -o optimized.s
                 ${CMAKE_CURRENT_SOURCE_DIR}/compile_errors/optimized.cpp)
add_test(NAME compile_errors/released
         COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -fsyntax-only
                 "-I$<JOIN:${caf_includes},;-I>" -I${released_headers}
                 ${CMAKE_CURRENT_SOURCE_DIR}/compile_errors/released.cpp
         COMMAND_EXPAND_LISTS)
set_tests_properties(compile_errors compile_errors/unregistered compile_errors/released
                     compile_errors/optimized PROPERTIES LABELS unit TIMEOUT 300)

add_test(NAME layers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/layers.sh)
set_tests_properties(layers PROPERTIES LABELS unit TIMEOUT 300)

# Programs that were written for earlier releases, compiled as their authors do.
foreach(name application structs)
  add_executable(released_${name} released/${name}.cpp)
  target_link_libraries(released_${name} PRIVATE caf_raft_test)
  target_include_directories(released_${name} PRIVATE ${released_headers})
  target_compile_options(released_${name} PRIVATE -UCAF_RAFT_NO_TRANSITIVE_INCLUDES
                                                  $<$<CONFIG:RelWithDebInfo>:-O0>)
endforeach()
add_test(NAME released/structs COMMAND released_structs)
set_tests_properties(released/structs PROPERTIES LABELS unit TIMEOUT 300)
function(caf_raft_check_released version kind file)
  add_test(NAME released/${version}/${kind}
           COMMAND released_application check-${kind}
                   ${CMAKE_CURRENT_SOURCE_DIR}/released/${version}/${file})
  set_tests_properties(released/${version}/${kind} PROPERTIES LABELS unit TIMEOUT 300)
endfunction()
foreach(version 0.2.0 0.3.0)
  caf_raft_check_released(${version} groups groups.tar.gz)
  caf_raft_check_released(${version} catalog catalog.tar.gz)
endforeach()
caf_raft_check_released(0.3.0 backup catalog.backup)

# For scripts/check-broker.
add_executable(broker_load EXCLUDE_FROM_ALL broker/load.cpp)
target_link_libraries(broker_load PRIVATE caf_raft)

# Others compile these. The target is for the linter.
add_library(linted OBJECT EXCLUDE_FROM_ALL compile_errors/optimized.cpp
            compile_errors/released.cpp package/start.cpp update/application.cpp)
target_link_libraries(linted PRIVATE caf_raft_test)
target_compile_options(linted PRIVATE -UCAF_RAFT_NO_TRANSITIVE_INCLUDES)

caf_raft_add_test_program(http HEADERS test_headers LINK caf_raft_admin)
caf_raft_add_test_program(admin HEADERS test_headers_json LINK caf_raft_admin)

add_library(kvnode_route_text STATIC kvnode/support/route_text.cpp)
target_include_directories(kvnode_route_text PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(kvnode_route_text PUBLIC kvnode_api_http doctest::doctest)
target_compile_options(kvnode_route_text PRIVATE $<$<CONFIG:RelWithDebInfo>:-O0>)
caf_raft_add_test_program(kvnode/values HEADERS test_headers LINK kvnode_values)
caf_raft_add_test_program(kvnode/store HEADERS test_headers LINK kvnode_store backup_file)
caf_raft_add_test_program(kvnode/watch HEADERS test_headers LINK kvnode_watch)
caf_raft_add_test_program(kvnode/service HEADERS test_headers LINK kvnode_service)
caf_raft_add_test_program(kvnode/api/http HEADERS test_headers_json
                          LINK kvnode_route_text kvnode_archive kvnode_process)
caf_raft_add_test_program(kvnode/api/etcd HEADERS test_headers_json
                          LINK kvnode_api_etcd kvnode_process kvnode_route_text)
# The library's server with the routes of kvnode.
caf_raft_add_test_program(kvnode/server HEADERS test_headers_caf
                          LINK kvnode_route_text PkgConfig::CAF_RAFT_NGHTTP2)
caf_raft_add_test_program(kvnode/process HEADERS test_headers LINK kvnode_process)
caf_raft_add_test_program(kvnode/jobs HEADERS test_headers LINK kvnode_jobs)
caf_raft_add_test_program(kvnode/options HEADERS test_headers LINK kvnode_commands kvnode_serve)
caf_raft_add_test_program(kvnode/offline HEADERS test_headers_caf LINK kvnode_offline)
set(fuzzed kvnode_archive kvnode_api_etcd)
caf_raft_add_test_program(kvnode/fuzz LINK ${fuzzed})
if(CAF_RAFT_SANITIZE MATCHES fuzzer)
  add_executable(kvnode_fuzzer kvnode/libfuzzer.cpp kvnode/fuzz/fuzz_targets.cpp)
  target_include_directories(kvnode_fuzzer PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(kvnode_fuzzer PRIVATE ${fuzzed} -fsanitize=fuzzer)
endif()
target_sources(linted PRIVATE kvnode/libfuzzer.cpp)
target_include_directories(linted PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${released_headers})
# The HTTP server must behave the same on the node's thread and on others.
foreach(name http_limits http_server http_two_steps)
  add_test(NAME kvnode/server/${name}_on_threads
           COMMAND test_kvnode_server --source-file=*/test/kvnode/server/${name}.cpp)
  set_tests_properties(
    kvnode/server/${name}_on_threads
    PROPERTIES LABELS unit TIMEOUT 900 ENVIRONMENT KVNODE_TEST_HTTP_THREADS=3
               FAIL_REGULAR_EXPRESSION "test cases: +0 ")
endforeach()
# The simulation replaces the clocks of its program, so it has one of its own.
caf_raft_add_test_program(store LINK kvnode_api_etcd kvnode_commands kvnode_jobs
                          caf_raft_test)
caf_raft_target_allocator(test_store)
block()
  # Its files are short, and their fixtures take longer to compile than they do.
  set(CAF_RAFT_JOIN_SIZE 48)
  caf_raft_add_test_program(kvctl HEADERS test_headers_json LINK kvctl_lib)
endblock()
# The swarm with rules that count how often they run, for scripts/count-rules.
# The linker prefers these objects to those of the library. The last one uses the
# rules that are only headers.
file(GLOB counted CONFIGURE_DEPENDS
     ${PROJECT_SOURCE_DIR}/libcaf_raft/caf/raft/core/*.cpp
     ${PROJECT_SOURCE_DIR}/libcaf_raft/caf/raft/core/*/*.cpp
     ${PROJECT_SOURCE_DIR}/libcaf_raft/caf/raft/server/applier_actor.cpp)
add_executable(swarm_counted EXCLUDE_FROM_ALL sim/swarm.cpp ${counted})
# Otherwise the linter would check these files twice.
set_target_properties(swarm_counted PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
# gcov needs the paths of this checkout, and ccache may have the objects of another.
set_target_properties(swarm_counted PROPERTIES CXX_COMPILER_LAUNCHER "")
target_compile_options(swarm_counted PRIVATE --coverage)
target_link_options(swarm_counted PRIVATE --coverage LINKER:-z,muldefs)
target_link_libraries(swarm_counted PRIVATE test_main caf_raft_test)

# The commands that a failed seed suggests.
if(TARGET raft-scenario)
  add_test(NAME raft-scenario/seed COMMAND raft-scenario --seed 1 --seconds 5)
  add_test(NAME raft-scenario/reduced
           COMMAND raft-scenario --seed 1 --seconds 1.5 --without crash,wipe
                   --members 3 --groups 1 --clients 2)
  add_test(NAME raft-scenario/shrink
           COMMAND raft-scenario --seed 010 --seconds 1 --shrink --budget 3)
  set_tests_properties(raft-scenario/reduced PROPERTIES
                       PASS_REGULAR_EXPRESSION "3 members.*1 group.*2 clients")
  set_tests_properties(raft-scenario/shrink PROPERTIES
                       PASS_REGULAR_EXPRESSION "seed 10 does not fail")
  add_test(NAME raft-scenario/html
           COMMAND raft-scenario --seed 1 --seconds 1 --html run.html)
  set_tests_properties(raft-scenario/html PROPERTIES
                       FAIL_REGULAR_EXPRESSION "cannot write")
  # Two runs of a seed must not differ, not even by addresses in memory.
  add_test(NAME raft-scenario/same_trace
           COMMAND ${CMAKE_COMMAND} -D PROGRAM=$<TARGET_FILE:raft-scenario>
                   -P ${CMAKE_CURRENT_SOURCE_DIR}/same_trace.cmake)
  set_tests_properties(raft-scenario/same_trace PROPERTIES LABELS unit
                                                           TIMEOUT 300)
  add_test(NAME raft-scenario/nothing COMMAND raft-scenario --html run.html)
  add_test(NAME raft-scenario/full_disk
           COMMAND raft-scenario --seed 1 --seconds 1 --html /dev/full)
  add_test(NAME raft-scenario/empty COMMAND raft-scenario --check /dev/null)
  set_tests_properties(raft-scenario/empty PROPERTIES LABELS unit TIMEOUT 60
                       PASS_REGULAR_EXPRESSION "has no command")
  set_tests_properties(raft-scenario/nothing raft-scenario/full_disk
                       PROPERTIES LABELS unit TIMEOUT 60 WILL_FAIL ON)
  add_test(NAME raft-scenario/file
           COMMAND raft-scenario --check
                   ${CMAKE_CURRENT_SOURCE_DIR}/scenario/split_vote.txt)
  set_tests_properties(raft-scenario/seed raft-scenario/reduced
                       raft-scenario/shrink raft-scenario/html
                       raft-scenario/file
                       PROPERTIES LABELS unit TIMEOUT 300)
endif()

# Tests with real kvnode processes. They mostly wait, for elections for example, so they
# begin first and the others run beside them.
if(TARGET kvnode)
  caf_raft_add_test_program(process HEADERS test_headers_json
                            LINK process_support kvnode_api_http kvnode_offline)
  target_compile_definitions(test_process
                             PRIVATE KVCTL_PATH="$<TARGET_FILE:kvctl>")
  add_dependencies(test_process kvctl)
  get_property(entries DIRECTORY PROPERTY ENTRIES_process)
  foreach(name hostile shutdown)
    add_test(NAME process/${name}_on_threads
             COMMAND test_process --source-file=*/test/process/${name}.cpp)
    set_tests_properties(
      process/${name}_on_threads
      PROPERTIES ENVIRONMENT KVNODE_HTTP_THREADS=3
                 FAIL_REGULAR_EXPRESSION "test cases: +0 ")
    list(APPEND entries process/${name}_on_threads)
  endforeach()
  set_tests_properties(
    ${entries} PROPERTIES LABELS process TIMEOUT 900 COST 1000)
endif()

get_property(entries DIRECTORY PROPERTY TESTS)
list(FILTER entries INCLUDE REGEX "^(${threaded_tests})$")
set_property(TEST ${entries} APPEND PROPERTY LABELS threads)
list(TRANSFORM entries REPLACE "/[^/]*$" "")
list(TRANSFORM entries REPLACE / _)
list(TRANSFORM entries PREPEND test_)
add_custom_target(threaded_tests)
add_dependencies(threaded_tests ${entries})
