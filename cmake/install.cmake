# Installs the apps, the libraries with their public headers, and packages for CMake and
# pkg-config. The CMake package defines caf_raft::caf_raft, for tests
# caf_raft::caf_raft_test, and as a component caf_raft::admin.
include(CMakePackageConfigHelpers)
if(PROJECT_IS_TOP_LEVEL)
  include(GNUInstallDirs)
else()
  # GNUInstallDirs would change where the parent project installs its own files.
  foreach(kind LIB INCLUDE)
    string(TOLOWER ${kind} name)
    if(NOT CMAKE_INSTALL_${kind}DIR)
      set(CMAKE_INSTALL_${kind}DIR ${name})
    endif()
  endforeach()
endif()

set(built caf_raft caf_raft_test)
if(CAF_RAFT_ADMIN)
  list(APPEND built caf_raft_admin)
endif()
if(TARGET raft-scenario)
  install(TARGETS raft-scenario)
  list(APPEND built raft-scenario)
endif()
foreach(program kvnode kvctl)
  if(TARGET ${program})
    install(TARGETS ${program} COMPONENT kvnode)
    list(APPEND built ${program})
    install(FILES apps/${program}/${program}.bash RENAME ${program}
            DESTINATION share/bash-completion/completions COMPONENT kvnode)
  endif()
  if(TARGET ${program}_man_page)
    install(FILES ${PROJECT_BINARY_DIR}/man/${program}.1.gz
            DESTINATION share/man/man1 COMPONENT kvnode)
    list(APPEND built ${program}_man_page)
  endif()
endforeach()
# `cmake --install` builds nothing. This target builds all that it installs. A parent
# project may have a target of the same name.
if(PROJECT_IS_TOP_LEVEL)
  add_custom_target(installed)
  add_dependencies(installed ${built})
endif()

if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME development)
endif()
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/caf_raft)
# Installed headers accept only the version of CAF that the library was built with
# (compat/actor_api.hpp): 1706 stands for 0.17.6. A parent project may not tell the
# version.
set(caf_flag "")
if(DEFINED CAF_VERSION_PATCH)
  math(EXPR caf_number "${CAF_VERSION_MAJOR} * 10000 + ${CAF_VERSION_MINOR} * 100 \
+ ${CAF_VERSION_PATCH}")
  set(caf_flag -DCAF_RAFT_CAF_VERSION=${caf_number})
  foreach(library caf_raft caf_raft_shared)
    if(TARGET ${library})
      target_compile_definitions(
        ${library} INTERFACE $<INSTALL_INTERFACE:CAF_RAFT_CAF_VERSION=${caf_number}>)
    endif()
  endforeach()
endif()
install(TARGETS caf_raft caf_raft_test EXPORT caf_raft
        INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
include(cmake/public_headers.cmake)
caf_raft_public_headers(${PROJECT_SOURCE_DIR}/libcaf_raft headers)
if(NOT CAF_RAFT_ADMIN)
  list(FILTER headers EXCLUDE REGEX "^caf/raft/(admin|http)[./]")
endif()
foreach(header IN LISTS headers)
  cmake_path(GET header PARENT_PATH directory)
  install(FILES libcaf_raft/${header}
          DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/${directory})
endforeach()
install(DIRECTORY libcaf_raft/released/caf DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT caf_raft NAMESPACE caf_raft:: DESTINATION ${package}
        FILE caf_raftTargets.cmake)

configure_file(cmake/caf_raftConfig.cmake.in caf_raftConfig.cmake @ONLY)
# Programs that were written for an earlier release build with every later one.
write_basic_package_version_file(
  caf_raftConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/caf_raftConfig.cmake
              ${PROJECT_BINARY_DIR}/caf_raftConfigVersion.cmake
              cmake/caf_raft_dependencies.cmake cmake/FindCAF.cmake
        DESTINATION ${package})

# Paths are relative to the file, so that the installation can be moved.
cmake_path(APPEND CMAKE_INSTALL_PREFIX ${CMAKE_INSTALL_LIBDIR} pkgconfig
           OUTPUT_VARIABLE directory)
cmake_path(RELATIVE_PATH CMAKE_INSTALL_PREFIX BASE_DIRECTORY ${directory}
           OUTPUT_VARIABLE prefix)
set(includedir "\${prefix}")
cmake_path(APPEND includedir ${CMAKE_INSTALL_INCLUDEDIR})
configure_file(cmake/caf_raft.pc.in caf_raft.pc.in @ONLY)
file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/caf_raft.pc
     INPUT ${PROJECT_BINARY_DIR}/caf_raft.pc.in)
install(FILES ${PROJECT_BINARY_DIR}/caf_raft.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

if(CAF_RAFT_ADMIN)
  install(TARGETS caf_raft_admin EXPORT caf_raft_admin)
  install(EXPORT caf_raft_admin NAMESPACE caf_raft:: DESTINATION ${package}
          FILE caf_raftAdminTargets.cmake)
  configure_file(cmake/caf_raft_admin.pc.in caf_raft_admin.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/caf_raft_admin.pc
          DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endif()
