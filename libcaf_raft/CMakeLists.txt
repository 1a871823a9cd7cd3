# One library, built layer by layer. Each folder is an object library. scripts/check-layers
# refuses an include upwards, and the targets link_LAYER refuse a call upwards.

# Precompiled for the library and for kvnode: without CAF, and with it.
set(headers <fmt/format.h> <algorithm> <charconv> <chrono> <deque> <filesystem>
    <functional> <map> <memory> <mutex> <optional> <set> <span> <string> <variant> <vector>)
caf_raft_add_precompiled(caf_raft_std_headers HEADERS ${headers} LINK fmt::fmt)
caf_raft_add_precompiled(
  caf_raft_actor_headers LINK fmt::fmt CAF::io
  HEADERS <caf/raft/client.hpp> ${headers} <future> <random>)
set_target_properties(caf_raft_std_headers caf_raft_actor_headers
                      PROPERTIES POSITION_INDEPENDENT_CODE ON)

# Adds caf_raft_NAME with the sources of the folder NAME, or with those given. It may call
# the layers that it is ABOVE, and all below them. A COLD layer is optimized less.
#
#     caf_raft_add_layer(NAME [COLD] [SOURCES FILE...] [ABOVE LAYER...] [LINK LIBRARY...])
function(caf_raft_add_layer name)
  cmake_parse_arguments(PARSE_ARGV 1 layer COLD "" "SOURCES;ABOVE;LINK")
  set(target caf_raft_${name})
  if(NOT layer_SOURCES)
    caf_raft_collect_sources(layer_SOURCES caf/raft/${name}/*.cpp caf/raft/${name}/*/*.cpp)
  endif()
  list(TRANSFORM layer_ABOVE PREPEND caf_raft_)
  set(layers ${target})
  foreach(lower ${layer_ABOVE})
    get_target_property(more ${lower} CAF_RAFT_LAYERS)
    list(APPEND layers ${more})
  endforeach()
  list(REMOVE_DUPLICATES layers)

  add_library(${target} OBJECT ${layer_SOURCES})
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON
                                             CAF_RAFT_LAYERS "${layers}")
  target_link_libraries(${target} PUBLIC ${layer_ABOVE} ${layer_LINK})
  if(caf_raft_compat IN_LIST layers)
    caf_raft_target_precompiled_by(${target} caf_raft_actor_headers)
  else()
    caf_raft_target_precompiled_by(${target} caf_raft_std_headers)
  endif()
  caf_raft_target_joined(${target})
  if(layer_COLD)
    caf_raft_target_quickly_built(${target})
  endif()

  # Links the layer without those above it. Sanitizers leave symbols of their own undefined.
  if(CAF_RAFT_TESTS AND NOT CAF_RAFT_SANITIZE)
    add_library(link_${name} MODULE)
    target_link_libraries(link_${name} PRIVATE ${layers})
    target_link_options(link_${name} PRIVATE LINKER:--no-undefined,--strip-all)
  endif()
endfunction()

caf_raft_collect_sources(data caf/raft/*.cpp caf/raft/data/*.cpp
                         caf/raft/detail/*.cpp caf/raft/backup/*.cpp)
caf_raft_add_layer(data SOURCES ${data} LINK fmt::fmt PkgConfig::CAF_RAFT_ISAL)
target_include_directories(caf_raft_data PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
caf_raft_add_layer(core ABOVE data)
caf_raft_add_layer(cluster ABOVE core)
caf_raft_add_layer(storage ABOVE data LINK PkgConfig::CAF_RAFT_LMDB)
caf_raft_add_layer(wire ABOVE data LINK CapnProto::capnp)
caf_raft_target_schema(caf_raft_wire raft code members node configuration client)
caf_raft_add_layer(support ABOVE wire LINK OpenSSL::SSL)
caf_raft_add_layer(compat ABOVE data LINK CAF::core CAF::io)
caf_raft_add_layer(handle ABOVE compat support cluster storage wire)
caf_raft_add_layer(server ABOVE handle)
caf_raft_add_layer(net ABOVE handle)
caf_raft_add_layer(offline COLD ABOVE server net)
caf_raft_add_layer(remote ABOVE offline)
caf_raft_add_layer(catalog COLD ABOVE remote)
caf_raft_add_layer(node ABOVE catalog)
caf_raft_add_layer(recovery COLD ABOVE node)

# caf_raft_add_library(NAME [SHARED EXCLUDE_FROM_ALL]): the library from the
# objects of all layers.
function(caf_raft_add_library name)
  # The cold layers come last, since the linker keeps the first copy of each template.
  set(objects data core cluster storage wire support compat handle server net remote node
              offline catalog recovery)
  list(TRANSFORM objects REPLACE ".+" "$<TARGET_OBJECTS:caf_raft_\\0>")
  add_library(${name} ${ARGN} ${objects})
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
caf_raft_collect_sources(testing caf/raft/testing/*/*.cpp)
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
                     ABOVE data LINK Boost::headers CapnProto::kj)
  caf_raft_collect_sources(http caf/raft/http/*.cpp)
  list(FILTER http EXCLUDE REGEX "/http/text.cpp$")
  caf_raft_add_layer(http SOURCES ${http} ABOVE text recovery
                     LINK nlohmann_json::nlohmann_json PkgConfig::CAF_RAFT_NGHTTP2)
  caf_raft_collect_sources(admin caf/raft/admin/*.cpp)
  caf_raft_add_layer(admin_routes COLD SOURCES ${admin} ABOVE http
                     LINK PkgConfig::CAF_RAFT_PROMETHEUS)
  target_compile_definitions(caf_raft_admin_routes
                             PRIVATE CAF_RAFT_VERSION="${PROJECT_VERSION}")
  caf_raft_target_embedded_list(caf_raft_admin_routes admin_console
                                ${CMAKE_CURRENT_SOURCE_DIR}/caf/raft/admin/console)
  add_library(caf_raft_admin $<TARGET_OBJECTS:caf_raft_text> $<TARGET_OBJECTS:caf_raft_http>
                             $<TARGET_OBJECTS:caf_raft_admin_routes>)
  add_library(caf_raft::admin ALIAS caf_raft_admin)
  set_target_properties(caf_raft_admin PROPERTIES EXPORT_NAME admin)
  target_link_libraries(
    caf_raft_admin PUBLIC caf_raft nlohmann_json::nlohmann_json
    PRIVATE $<BUILD_INTERFACE:Boost::headers> PkgConfig::CAF_RAFT_NGHTTP2
            PkgConfig::CAF_RAFT_PROMETHEUS)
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
