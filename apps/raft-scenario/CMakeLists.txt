find_package(CLI11 REQUIRED)

add_executable(raft-scenario main.cpp options.cpp page.cpp run_apart.cpp)
target_link_libraries(raft-scenario PRIVATE caf_raft_test CLI11::CLI11)
caf_raft_target_joined(raft-scenario)
# The library does the work, and CLI11 takes long to optimize.
caf_raft_target_quickly_built(raft-scenario)
set_target_properties(raft-scenario PROPERTIES
                      RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
