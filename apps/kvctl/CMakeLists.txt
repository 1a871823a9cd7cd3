find_package(Boost 1.74 REQUIRED) # Beast and Asio, headers only
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL 3 REQUIRED)

# Everything but main, for the tests. Links neither CAF nor the library, so that it starts
# quickly.
caf_raft_collect_sources(sources */*.cpp)
add_library(
  kvctl_lib STATIC
  ${sources} ${PROJECT_SOURCE_DIR}/apps/kvnode/text.cpp
  ${PROJECT_SOURCE_DIR}/apps/kvnode/units.cpp
  ${PROJECT_SOURCE_DIR}/libcaf_raft/caf/raft/http/text.cpp
  ${PROJECT_SOURCE_DIR}/libcaf_raft/caf/raft/support/plain_text.cpp)
target_include_directories(kvctl_lib PUBLIC ${PROJECT_SOURCE_DIR}/apps
                                            ${PROJECT_SOURCE_DIR}/libcaf_raft)
target_compile_definitions(
  kvctl_lib PUBLIC CAF_RAFT_VERSION="${PROJECT_VERSION}")
target_link_libraries(
  kvctl_lib PUBLIC Boost::headers CapnProto::kj CLI11::CLI11 fmt::fmt
                   nlohmann_json::nlohmann_json OpenSSL::SSL Threads::Threads
                   backup_file)
caf_raft_target_precompiled(kvctl_lib <fmt/format.h> <nlohmann/json.hpp>)
caf_raft_target_joined(kvctl_lib)
# kvctl waits for the network, and Asio and CLI11 take minutes to optimize.
caf_raft_target_quickly_built(kvctl_lib)

add_executable(kvctl main.cpp)
target_link_libraries(kvctl PRIVATE kvctl_lib)
set_target_properties(kvctl PROPERTIES
                      RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
caf_raft_target_man_page(kvctl)
