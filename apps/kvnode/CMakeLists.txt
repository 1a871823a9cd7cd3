find_package(Boost 1.74 REQUIRED) # Beast and Asio, headers only
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(Protobuf REQUIRED)
pkg_check_modules(CAF_RAFT_NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
# The CMake package of prometheus-cpp also wants what its HTTP client and server need.
pkg_check_modules(CAF_RAFT_PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)

# Everything but etcd/ and the files that use it, for the tests and the bench programs.
set(main ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp
         ${CMAKE_CURRENT_SOURCE_DIR}/part_settings.cpp)
caf_raft_collect_sources(sources *.cpp */*.cpp)
caf_raft_collect_sources(etcd_sources etcd/*.cpp)
list(REMOVE_ITEM sources ${main} ${etcd_sources})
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
  kvnode_lib PUBLIC caf_raft Boost::headers CLI11::CLI11 backup_file
                    nlohmann_json::nlohmann_json
  PRIVATE PkgConfig::CAF_RAFT_NGHTTP2 PkgConfig::CAF_RAFT_PROMETHEUS)
caf_raft_target_precompiled(kvnode_lib ${CAF_HEADERS} <nlohmann/json.hpp>)
caf_raft_target_joined(kvnode_lib)

# etcd's API. Nothing else uses Protocol Buffers.
set(generated ${PROJECT_BINARY_DIR}/schemas/etcd)
file(MAKE_DIRECTORY ${generated})
add_custom_command(
  OUTPUT ${generated}/etcd.pb.cc ${generated}/etcd.pb.h
  COMMAND protobuf::protoc --cpp_out=${generated}
          --proto_path=${PROJECT_SOURCE_DIR}/schemas etcd.proto
  DEPENDS ${PROJECT_SOURCE_DIR}/schemas/etcd.proto)
# For scripts/check-tidy, as in caf_raft_target_schema.
add_custom_target(kvnode_etcd_schema DEPENDS ${generated}/etcd.pb.h)
set_source_files_properties(
  ${generated}/etcd.pb.cc PROPERTIES COMPILE_OPTIONS -w
                                     SKIP_UNITY_BUILD_INCLUSION ON)
add_library(kvnode_etcd STATIC ${etcd_sources} ${generated}/etcd.pb.cc)
target_include_directories(kvnode_etcd SYSTEM PUBLIC ${generated})
target_link_libraries(kvnode_etcd PUBLIC kvnode_lib protobuf::libprotobuf)
caf_raft_target_joined(kvnode_etcd)

add_executable(kvnode ${main})
target_link_libraries(kvnode PRIVATE kvnode_etcd)
caf_raft_target_allocator(kvnode)
set_target_properties(kvnode PROPERTIES
                      RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
caf_raft_target_man_page(kvnode)
caf_raft_target_joined(kvnode)
