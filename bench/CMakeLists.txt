# Each .cpp file here is a program with the same name. They share lib/.
if(NOT TARGET kvnode)
  return()
endif()

caf_raft_collect_sources(shared lib/*.cpp)
# Does not include this directory: <compare> would then include the script `compare`.
add_library(bench_lib STATIC ${shared})
target_link_libraries(bench_lib PUBLIC process_support kvnode_store)
caf_raft_target_joined(bench_lib)

file(GLOB programs CONFIGURE_DEPENDS *.cpp)
if(NOT CAF_RAFT_JOIN)
  add_custom_target(bench_programs)
  foreach(source ${programs})
    cmake_path(GET source STEM name)
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE bench_lib)
    add_dependencies(bench_programs ${name})
  endforeach()
  return()
endif()

# One executable with a hard link for each program: they have little code of their own,
# but include many headers and link large libraries.
set(joined ${CMAKE_CURRENT_BINARY_DIR}/joined)
caf_raft_join_files(${joined}/programs.cpp ${programs})
add_executable(bench_programs ${joined}/programs.cpp ${joined}/main.cpp)
set_target_properties(bench_programs PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${joined})
target_link_libraries(bench_programs PRIVATE bench_lib)
set(declarations)
set(calls)
foreach(source ${programs})
  cmake_path(GET source STEM name)
  string(APPEND declarations
         "namespace file_${name} { int main(int argc, char** argv); }\n")
  string(APPEND calls
         "  if (name == \"${name}\")\n    return file_${name}::main(argc, argv);\n")
  add_custom_command(
    TARGET bench_programs POST_BUILD
    COMMAND ${CMAKE_COMMAND} -E create_hardlink $<TARGET_FILE:bench_programs>
            ${CMAKE_CURRENT_BINARY_DIR}/${name}
    VERBATIM)
endforeach()
configure_file(main.cpp.in ${joined}/main.cpp @ONLY)
