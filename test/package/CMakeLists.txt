# Builds the counter of examples/ and its simulation test as a separate project,
# with the installed package. Run by scripts/check-package.
cmake_minimum_required(VERSION 3.25)
project(consumer LANGUAGES C CXX)

# Each later version is accepted, too.
find_package(caf_raft 0.1 REQUIRED)

if(TARGET caf_raft::admin OR TARGET PkgConfig::CAF_RAFT_NGHTTP2)
  message(FATAL_ERROR "A project that does not ask for admin needs its dependencies")
endif()

# A variable of the project must not hide the component.
set(admin ON)
find_package(caf_raft REQUIRED COMPONENTS admin)
file(GLOB sources ../../examples/counter/*.cpp)
add_executable(counter ${sources})
target_link_libraries(counter PRIVATE caf_raft::admin)

file(GLOB tested_sources ../../examples/tested_counter/*.cpp)
add_executable(tested_counter ${tested_sources})
target_link_libraries(tested_counter PRIVATE caf_raft::caf_raft_test)
