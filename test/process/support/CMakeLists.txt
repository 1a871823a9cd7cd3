# Starts kvnode processes and disturbs them: for test/process and bench/.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
# Uses doctest.
list(REMOVE_ITEM sources ${CMAKE_CURRENT_SOURCE_DIR}/testing.cpp)
add_library(process_support STATIC ${sources})
target_include_directories(process_support PUBLIC ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(process_support PUBLIC kvnode_commands caf_raft_test)
caf_raft_target_joined(process_support)

# Preloaded into kvnode to make its disk fail. Built without sanitizers.
enable_language(C)
add_library(disk_faults MODULE disk_faults.c)
target_compile_options(disk_faults PRIVATE -fno-sanitize=all)
target_link_options(disk_faults PRIVATE -fno-sanitize=all)

target_compile_definitions(
  process_support PUBLIC KVNODE_PATH="$<TARGET_FILE:kvnode>"
                         DISK_FAULTS_PATH="$<TARGET_FILE:disk_faults>")
add_dependencies(process_support kvnode disk_faults)
