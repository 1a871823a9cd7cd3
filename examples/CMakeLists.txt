# Each directory with a main.cpp is one program with the same name, and its own test.
# Those named tested_* run in the simulation.

# Compiling the examples takes longer than running them.
add_compile_options($<$<CONFIG:RelWithDebInfo>:-O0>)
if(NOT CAF_RAFT_SANITIZE)
  add_compile_options($<$<CONFIG:RelWithDebInfo>:-g0>)
endif()

# The precompiled headers of the library are optimized, so they do not fit.
caf_raft_add_precompiled(
  example_headers LINK CAF::io fmt::fmt
  HEADERS ${CAF_HEADERS} <caf/all.hpp> <caf/raft/node.hpp> <filesystem>)

if(CAF_RAFT_TESTS)
  # The counter stands alone, so it is told which ports are free.
  add_executable(with_free_ports ../test/with_free_ports.cpp)
  target_compile_features(with_free_ports PRIVATE cxx_std_20)
  set(LAUNCHER_counter with_free_ports)
endif()

file(GLOB mains CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */main.cpp)
foreach(main ${mains})
  cmake_path(GET main PARENT_PATH name)
  file(GLOB sources CONFIGURE_DEPENDS ${name}/*.cpp)
  add_executable(${name} ${sources})
  if(name MATCHES "^tested_")
    target_link_libraries(${name} PRIVATE caf_raft_test)
  elseif(name STREQUAL "counter")
    target_link_libraries(${name} PRIVATE caf_raft::admin)
  else()
    target_link_libraries(${name} PRIVATE caf_raft)
  endif()
  caf_raft_target_precompiled_by(${name} example_headers)
  set_target_properties(${name} PROPERTIES
                        RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  if(LAUNCHER_${name})
    add_dependencies(${name} ${LAUNCHER_${name}})
  endif()
  if(CAF_RAFT_TESTS)
    set(directory ${CMAKE_CURRENT_BINARY_DIR}/${name})
    file(MAKE_DIRECTORY ${directory})
    add_test(NAME example/${name} COMMAND ${LAUNCHER_${name}} $<TARGET_FILE:${name}>
             WORKING_DIRECTORY ${directory})
    set_tests_properties(example/${name} PROPERTIES LABELS unit TIMEOUT 120)
  endif()
endforeach()

# These need several processes. test/console/broker.test.js and scripts/check-bank run them.
foreach(name bank broker)
  foreach(part node client)
    add_executable(${name}-${part} ${name}/${part}.cpp)
    caf_raft_target_precompiled_by(${name}-${part} example_headers)
    set_target_properties(${name}-${part} PROPERTIES
                          RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  endforeach()
  target_link_libraries(${name}-node PRIVATE caf_raft::admin)
  target_link_libraries(${name}-client PRIVATE caf_raft)
endforeach()
