find_package(Boost 1.74 REQUIRED) # Headers only
find_package(CLI11 REQUIRED)
find_package(Protobuf REQUIRED)
find_package(yaml-cpp REQUIRED)

# Lets a target use the precompiled headers of the library, those with CAF if it is listed
# here. That needs -fPIC, without which the second option would be the default.
function(caf_raft_kvnode_headers target)
  set(owner caf_raft_std_headers)
  if(target MATCHES "^kvnode_(archive|backup|commands|jobs|offline|process|serve)$")
    set(owner caf_raft_actor_headers)
  endif()
  if(CAF_RAFT_PRECOMPILE)
    caf_raft_target_precompiled_by(${target} ${owner})
    target_compile_options(${target} PRIVATE -fPIC -fno-semantic-interposition)
  endif()
endfunction()

# Each folder is a library, such as kvnode_api_http, that links only the folders below it.
# (scripts/check-layers checks the includes.)
#
#     caf_raft_add_kvnode_folder(FOLDER LIBRARY...)
function(caf_raft_add_kvnode_folder folder)
  caf_raft_collect_sources(sources ${folder}/*.cpp)
  string(REPLACE / _ folder ${folder})
  add_library(kvnode_${folder} STATIC ${sources})
  target_link_libraries(kvnode_${folder} PUBLIC kvnode_text ${ARGN})
  caf_raft_kvnode_headers(kvnode_${folder})
  caf_raft_target_joined(kvnode_${folder})
endfunction()

add_library(kvnode_text STATIC text.cpp units.cpp urls.cpp $<TARGET_OBJECTS:caf_raft_text>)
target_include_directories(kvnode_text PUBLIC ${PROJECT_SOURCE_DIR}/apps)
target_compile_definitions(kvnode_text PUBLIC CAF_RAFT_VERSION="${PROJECT_VERSION}")
target_link_libraries(kvnode_text PUBLIC caf_raft_base Boost::headers CapnProto::kj)
caf_raft_kvnode_headers(kvnode_text)

caf_raft_add_kvnode_folder(values)
find_path(CAF_RAFT_XXHASH_DIR xxhash.h REQUIRED)
target_include_directories(kvnode_values SYSTEM PRIVATE ${CAF_RAFT_XXHASH_DIR})
caf_raft_add_kvnode_folder(store kvnode_values CapnProto::capnp)
caf_raft_target_schema(kvnode_store kv)
caf_raft_add_kvnode_folder(watch kvnode_store)
caf_raft_add_kvnode_folder(capacity kvnode_store caf_raft)
caf_raft_add_kvnode_folder(jobs kvnode_store caf_raft)
caf_raft_add_kvnode_folder(backup kvnode_store backup_file caf_raft)
caf_raft_add_kvnode_folder(archive kvnode_backup)
caf_raft_add_kvnode_folder(service kvnode_watch caf_raft_admin crypt)
caf_raft_add_kvnode_folder(api/http kvnode_backup kvnode_capacity kvnode_service)
caf_raft_target_embedded_list(kvnode_api_http kvnode_console
                              ${CMAKE_CURRENT_SOURCE_DIR}/console)
caf_raft_add_kvnode_folder(process kvnode_store backup_file caf_raft_admin)
caf_raft_add_kvnode_folder(options kvnode_archive kvnode_process CLI11::CLI11)
caf_raft_add_kvnode_folder(offline kvnode_archive kvnode_process)
target_link_libraries(kvnode_offline PRIVATE kvnode_api_etcd)
caf_raft_add_kvnode_folder(commands kvnode_api_http kvnode_offline kvnode_options)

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
set_source_files_properties(${generated}/etcd.pb.cc PROPERTIES COMPILE_OPTIONS -w)
caf_raft_add_kvnode_folder(api/etcd kvnode_api_http protobuf::libprotobuf yaml-cpp)
target_sources(kvnode_api_etcd PRIVATE ${generated}/etcd.pb.cc)
target_include_directories(kvnode_api_etcd SYSTEM PUBLIC ${generated})

caf_raft_add_kvnode_folder(serve kvnode_api_etcd kvnode_jobs kvnode_offline kvnode_options)
# These leave their work to other folders, and CLI11 takes long to optimize.
foreach(folder capacity jobs backup archive process options offline commands serve)
  caf_raft_target_quickly_built(kvnode_${folder})
endforeach()

add_executable(kvnode main.cpp)
target_link_libraries(kvnode PRIVATE kvnode_commands kvnode_serve)
caf_raft_target_allocator(kvnode)
set_target_properties(kvnode PROPERTIES
                      RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
caf_raft_target_man_page(kvnode)
caf_raft_kvnode_headers(kvnode)
caf_raft_target_quickly_built(kvnode)
