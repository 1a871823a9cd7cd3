# `cpack`, started in the build directory, makes packages for Debian:
#
#   libcaf-raft0.4    the shared library
#   libcaf-raft-dev   headers, both kinds of library, packages for CMake and pkg-config,
#                     the manual and the examples
#   kvnode            kvnode and kvctl with a systemd service, from packaging/debian/, and
#                     the same manual
#
# Another package of the same version needs -DCPACK_DEBIAN_PACKAGE_RELEASE=2.
set(soversion ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
set(debian ${PROJECT_SOURCE_DIR}/packaging/debian)

# CMake's own packages use the static library. These rules run only for cpack.
install(TARGETS caf_raft_shared EXPORT caf_raft_shared OPTIONAL
        INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}
        LIBRARY COMPONENT library NAMELINK_COMPONENT development EXCLUDE_FROM_ALL)
install(EXPORT caf_raft_shared NAMESPACE caf_raft:: DESTINATION ${package}
        FILE caf_raftSharedTargets.cmake COMPONENT development EXCLUDE_FROM_ALL)

# CMake does not strip archives, most of which is debug information if the build has any.
install(CODE "
  if(CMAKE_INSTALL_DO_STRIP)
    execute_process(
      COMMAND ${CMAKE_STRIP} --strip-debug libcaf_raft.a libcaf_raft_admin.a
              libcaf_raft_test.a
      WORKING_DIRECTORY \$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_LIBDIR}
      COMMAND_ERROR_IS_FATAL ANY)
  endif()" COMPONENT development)

# cpack builds only what it packages. By itself it builds everything with Makefiles, and
# nothing with Ninja: so it is told that this is Ninja, which need not be installed.
set(CPACK_CMAKE_GENERATOR Ninja)
add_custom_target(packaged)
add_dependencies(packaged installed caf_raft_shared)
cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_INSTALL_COMMANDS
    "\"${CMAKE_COMMAND}\" --build \"${PROJECT_BINARY_DIR}\" --target packaged \
--parallel ${processors}")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME caf-raft)
set(CPACK_PACKAGE_CONTACT "libcaf_raft contributors <root@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")
# For the files in /etc.
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/debian_files.cmake)
set(CPACK_COMPONENTS_ALL library development kvnode)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libcaf-raft${soversion})
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION "Raft consensus as CAF actors
Replicates the state machine of an application of the C++ Actor Framework.")
# Lets dpkg-shlibdeps find what an application depends on.
file(CONFIGURE OUTPUT debian/shlibs CONTENT
     "libcaf_raft ${soversion} libcaf-raft${soversion} (>= ${PROJECT_VERSION})\n")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_CONTROL_EXTRA ${PROJECT_BINARY_DIR}/debian/shlibs)

set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libcaf-raft-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS
    "libcaf-dev, libcapnp-dev, libfmt-dev, libisal-dev, liblmdb-dev, libssl-dev, \
pkg-config")
# For caf_raft::admin.
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_RECOMMENDS
    "libnghttp2-dev, nlohmann-json3-dev, prometheus-cpp-dev")
set(CPACK_DEBIAN_DEVELOPMENT_DESCRIPTION
    "Raft consensus as CAF actors, development files
Headers, libraries, and packages for CMake and pkg-config. With a simulation
that tests the state machine of an application.")
set(CPACK_DEBIAN_ENABLE_COMPONENT_DEPENDS ON)
set(CPACK_COMPONENT_DEVELOPMENT_DEPENDS library)

set(CPACK_DEBIAN_KVNODE_PACKAGE_NAME kvnode)
set(CPACK_DEBIAN_KVNODE_PACKAGE_SECTION database)
set(CPACK_DEBIAN_KVNODE_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_KVNODE_PACKAGE_CONTROL_EXTRA
    ${debian}/kvnode/conffiles ${debian}/kvnode/postinst ${debian}/kvnode/prerm
    ${debian}/kvnode/postrm)
set(CPACK_DEBIAN_KVNODE_DESCRIPTION "replicated key-value store with an HTTP interface
A service that stores keys and values on several machines, and kvctl, its
command-line client. Without configuration it is a store with one member for
this machine.")

install(FILES LICENSE RENAME copyright DESTINATION share/doc/libcaf-raft${soversion}
        COMPONENT library EXCLUDE_FROM_ALL)
# The manual comes with everything that it links to.
foreach(component development kvnode)
  string(TOUPPER ${component} name)
  set(directory share/doc/${CPACK_DEBIAN_${name}_PACKAGE_NAME})
  install(FILES LICENSE RENAME copyright DESTINATION ${directory}
          COMPONENT ${component} EXCLUDE_FROM_ALL)
  install(FILES README.md CHANGELOG.md CONTRIBUTING.md LICENSE DESTINATION ${directory}
          COMPONENT ${component} EXCLUDE_FROM_ALL)
  install(DIRECTORY docs monitoring schemas DESTINATION ${directory}
          COMPONENT ${component} EXCLUDE_FROM_ALL)
  install(DIRECTORY examples DESTINATION ${directory}
          COMPONENT ${component} EXCLUDE_FROM_ALL PATTERN CMakeLists.txt EXCLUDE)
  install(FILES test/package/CMakeLists.txt DESTINATION ${directory}/test/package
          COMPONENT ${component} EXCLUDE_FROM_ALL)
  install(FILES ${debian}/kvnode.service DESTINATION ${directory}/packaging/debian
          COMPONENT ${component} EXCLUDE_FROM_ALL)
endforeach()

include(CPack)
