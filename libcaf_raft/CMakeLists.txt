# One library, built layer by layer. Each layer is an object library that sees only
# the lower ones, and its tests link no others: a call upwards does not link.
# (scripts/check-layers checks the includes.)

# Precompiled for the library and for kvnode: without CAF, and with it.
set(headers <fmt/format.h> <algorithm> <charconv> <chrono> <deque> <filesystem>
    <functional> <map> <memory> <mutex> <optional> <set> <span> <string> <variant> <vector>)
caf_raft_add_precompiled(caf_raft_std_headers HEADERS ${headers} LINK fmt::fmt)
caf_raft_add_precompiled(
  caf_raft_actor_headers LINK fmt::fmt CAF::io
  HEADERS <caf/raft/client.hpp> ${headers} <future> <random>)
set_target_properties(caf_raft_std_headers caf_raft_actor_headers
                      PROPERTIES POSITION_INDEPENDENT_CODE ON)

function(caf_raft_add_layer name)
  cmake_parse_arguments(PARSE_ARGV 1 layer "" HEADERS "SOURCES;LINK")
  if(NOT layer_HEADERS)
    set(layer_HEADERS caf_raft_std_headers)
  endif()
  add_library(caf_raft_${name} OBJECT ${layer_SOURCES})
  set_target_properties(caf_raft_${name} PROPERTIES
                        POSITION_INDEPENDENT_CODE ON)
  target_link_libraries(caf_raft_${name} PUBLIC ${layer_LINK})
  caf_raft_target_precompiled_by(caf_raft_${name} ${layer_HEADERS})
  caf_raft_target_joined(caf_raft_${name})
endfunction()

caf_raft_collect_sources(data caf/raft/*.cpp caf/raft/data/*.cpp
                         caf/raft/detail/*.cpp caf/raft/backup/*.cpp)
caf_raft_collect_sources(core caf/raft/core/*.cpp caf/raft/core/*/*.cpp)
caf_raft_collect_sources(cluster caf/raft/cluster/*.cpp)
caf_raft_collect_sources(storage caf/raft/storage/*.cpp)
caf_raft_collect_sources(wire caf/raft/wire/*.cpp)
caf_raft_collect_sources(actors caf/raft/server/*.cpp caf/raft/node/*.cpp
                         caf/raft/offline/*.cpp caf/raft/net/*.cpp caf/raft/remote/*.cpp
                         caf/raft/compat/*.cpp caf/raft/support/*.cpp caf/raft/catalog/*.cpp
                         caf/raft/handle/*.cpp caf/raft/recovery/*.cpp)
caf_raft_collect_sources(testing caf/raft/testing/*/*.cpp)

caf_raft_add_layer(data SOURCES ${data}
                   LINK fmt::fmt PkgConfig::CAF_RAFT_ISAL)
target_include_directories(caf_raft_data PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
caf_raft_add_layer(core SOURCES ${core} LINK caf_raft_data)
caf_raft_add_layer(cluster SOURCES ${cluster} LINK caf_raft_core)
caf_raft_add_layer(storage SOURCES ${storage}
                   LINK caf_raft_data PkgConfig::CAF_RAFT_LMDB)
caf_raft_add_layer(wire SOURCES ${wire} LINK caf_raft_data CapnProto::capnp)
caf_raft_target_schema(caf_raft_wire raft code members node configuration)
caf_raft_add_layer(
  actors SOURCES ${actors} HEADERS caf_raft_actor_headers
  LINK caf_raft_cluster caf_raft_storage caf_raft_wire CAF::core CAF::io OpenSSL::SSL)

# caf_raft_add_library(NAME [SHARED EXCLUDE_FROM_ALL]): the library from the
# objects of all layers.
function(caf_raft_add_library name)
  add_library(
    ${name} ${ARGN}
    $<TARGET_OBJECTS:caf_raft_data> $<TARGET_OBJECTS:caf_raft_core>
    $<TARGET_OBJECTS:caf_raft_cluster> $<TARGET_OBJECTS:caf_raft_storage>
    $<TARGET_OBJECTS:caf_raft_wire> $<TARGET_OBJECTS:caf_raft_actors>)
  add_library(caf_raft::${name} ALIAS ${name})
  target_compile_features(${name} PUBLIC cxx_std_20)
  target_include_directories(
    ${name} PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}>)
  target_include_directories(
    ${name} SYSTEM
    PUBLIC $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/schemas/raft>)
  target_link_libraries(
    ${name} PUBLIC CAF::core CAF::io CapnProto::capnp PkgConfig::CAF_RAFT_LMDB
                   PkgConfig::CAF_RAFT_ISAL fmt::fmt OpenSSL::SSL Threads::Threads)
endfunction()

caf_raft_add_library(caf_raft)
if(NOT PROJECT_IS_TOP_LEVEL)
  # The include paths of earlier releases, which our own code must not use.
  target_include_directories(
    caf_raft INTERFACE $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/released>)
endif()

# The lowest layer alone, without CAF: enough for a state machine, such as kvnode's store.
add_library(caf_raft_base STATIC EXCLUDE_FROM_ALL $<TARGET_OBJECTS:caf_raft_data>)
target_include_directories(caf_raft_base PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(caf_raft_base PUBLIC fmt::fmt PkgConfig::CAF_RAFT_ISAL)

# The simulation: the same actors on virtual time, a seeded network and disk.
add_library(caf_raft_test ${testing})
add_library(caf_raft::caf_raft_test ALIAS caf_raft_test)
target_link_libraries(caf_raft_test PUBLIC caf_raft)
caf_raft_target_embedded(
  caf_raft_test caf/raft/testing/timeline/timeline_page.css
  caf/raft/testing/timeline/timeline_page.html caf/raft/testing/timeline/timeline_page.js)
caf_raft_target_precompiled_by(caf_raft_test caf_raft_actor_headers)
caf_raft_target_joined(caf_raft_test)

set(libraries caf_raft caf_raft_test)

# The component `admin`: the HTTP server, and the routes for operators.
if(CAF_RAFT_ADMIN)
  find_package(Boost 1.74 REQUIRED) # Beast, headers only
  # By itself, since kvnode's store uses it without CAF.
  caf_raft_add_layer(text SOURCES caf/raft/http/text.cpp
                     LINK caf_raft_data Boost::headers CapnProto::kj)
  caf_raft_collect_sources(admin caf/raft/http/*.cpp caf/raft/admin/*.cpp)
  list(FILTER admin EXCLUDE REGEX "/http/text.cpp$")
  add_library(caf_raft_admin ${admin} $<TARGET_OBJECTS:caf_raft_text>)
  add_library(caf_raft::admin ALIAS caf_raft_admin)
  set_target_properties(caf_raft_admin PROPERTIES EXPORT_NAME admin)
  target_link_libraries(
    caf_raft_admin PUBLIC caf_raft nlohmann_json::nlohmann_json
    PRIVATE $<BUILD_INTERFACE:Boost::headers> PkgConfig::CAF_RAFT_NGHTTP2
            PkgConfig::CAF_RAFT_PROMETHEUS)
  target_compile_definitions(caf_raft_admin PRIVATE CAF_RAFT_VERSION="${PROJECT_VERSION}")
  caf_raft_target_embedded_list(caf_raft_admin admin_console
                                ${CMAKE_CURRENT_SOURCE_DIR}/caf/raft/admin/console)
  caf_raft_target_precompiled_by(caf_raft_admin caf_raft_actor_headers)
  caf_raft_target_joined(caf_raft_admin)
  list(APPEND libraries caf_raft_admin)
endif()

if(CAF_RAFT_DEBIAN)
  # Built by cpack alone. Our programs and find_package use the static library.
  caf_raft_add_library(caf_raft_shared SHARED EXCLUDE_FROM_ALL)
  set_target_properties(caf_raft_shared PROPERTIES OUTPUT_NAME caf_raft)
  list(APPEND libraries caf_raft_shared)
endif()
# Before 1.0, a minor version may change the binary interface.
set_target_properties(
  ${libraries} PROPERTIES
  VERSION ${PROJECT_VERSION}
  SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR}
  POSITION_INDEPENDENT_CODE ON)
