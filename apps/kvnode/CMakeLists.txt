find_package(Boost 1.74 REQUIRED) # Beast and Asio, headers only
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
# The CMake package of prometheus-cpp also wants what its HTTP client and server need.
pkg_check_modules(CAF_RAFT_PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)

# Everything but main, for the tests and the bench programs.
set(main ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp)
caf_raft_collect_sources(sources *.cpp */*.cpp)
list(REMOVE_ITEM sources ${main})
add_library(kvnode_lib STATIC ${sources})
caf_raft_target_schema(kvnode_lib kv)
# The web page at `/`.
file(GLOB console CONFIGURE_DEPENDS console/*.css console/*.html console/*.js
     console/*.svg console/*.txt)
caf_raft_target_embedded(kvnode_lib ${console})
target_include_directories(kvnode_lib PUBLIC ${PROJECT_SOURCE_DIR}/apps)
target_compile_definitions(
  kvnode_lib PUBLIC CAF_RAFT_VERSION="${PROJECT_VERSION}")
target_link_libraries(
  kvnode_lib PUBLIC caf_raft Boost::headers CLI11::CLI11
                    nlohmann_json::nlohmann_json
  PRIVATE PkgConfig::CAF_RAFT_PROMETHEUS)
caf_raft_target_precompiled(kvnode_lib ${CAF_HEADERS} <nlohmann/json.hpp>)
caf_raft_target_joined(kvnode_lib)

if(EXISTS ${main})
  add_executable(kvnode ${main})
  target_link_libraries(kvnode PRIVATE kvnode_lib)
  caf_raft_target_allocator(kvnode)
  set_target_properties(kvnode PROPERTIES
                        RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  caf_raft_target_man_page(kvnode)
endif()
