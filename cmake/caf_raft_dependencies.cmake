# Finds the dependencies of the library: for our own build, and, installed beside
# caf_raftConfig.cmake, for every project that links the library. Lists the missing ones
# in `caf_raft_missing`.
#
# Code that was compiled with one version of CAF, Cap'n Proto or fmt may not link with
# another one. So the installed package sets `caf_raft_NAME_version` to the version that
# it was built with: 0.17.6 accepts only 0.17.6, and 9 accepts any 9.x. Our own build
# accepts the installed versions.

set(caf_raft_missing)

# caf_raft_find(PACKAGE TARGET [CONFIG | MODULE])
macro(caf_raft_find package target)
  set(caf_raft_version ${caf_raft_${package}_version})
  # The parent project may have defined the target already.
  if(NOT TARGET ${target})
    if(caf_raft_version MATCHES "[.]")
      find_package(${package} ${caf_raft_version} EXACT QUIET ${ARGN})
    elseif(caf_raft_version)
      find_package(${package} ${caf_raft_version}...${caf_raft_version}.999 QUIET
                   ${ARGN})
    else()
      find_package(${package} QUIET ${ARGN})
    endif()
  endif()
  if(NOT TARGET ${target})
    # The package may be installed, but lack a dependency of its own.
    string(REGEX REPLACE "(.+)" "(\\1)" caf_raft_reason
           "${${package}_NOT_FOUND_MESSAGE}")
    list(APPEND caf_raft_missing "${package} ${caf_raft_version} ${caf_raft_reason}")
  elseif(caf_raft_version AND ${package}_VERSION)
    string(FIND "${${package}_VERSION}." "${caf_raft_version}." caf_raft_begins)
    if(NOT caf_raft_begins EQUAL 0)
      list(APPEND caf_raft_missing
           "${package} ${caf_raft_version} instead of ${${package}_VERSION}")
    endif()
  endif()
endmacro()

# Cap'n Proto's package looks for libatomic, which comes with the compiler, and needs
# the language C for that. We do not enable C in a project that uses only C++.
if(NOT CMAKE_C_COMPILER_LOADED)
  set(FOUND_LIBATOMIC TRUE)
endif()

caf_raft_find(Threads Threads::Threads)
caf_raft_find(fmt fmt::fmt)
set(caf_raft_OpenSSL_version 3)
caf_raft_find(OpenSSL OpenSSL::SSL)
caf_raft_find(CapnProto CapnProto::capnp CONFIG)

# CAF 1.x has its own CMake package; for Debian's and Ubuntu's 0.17 we use
# FindCAF.cmake.
if(NOT TARGET CAF::io AND NOT caf_raft_CAF_version MATCHES "^0")
  find_package(CAF ${caf_raft_CAF_version} CONFIG QUIET COMPONENTS core io)
endif()
list(PREPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_LIST_DIR})
caf_raft_find(CAF CAF::io MODULE COMPONENTS core io)
list(POP_FRONT CMAKE_MODULE_PATH)

# These libraries have no CMake packages. The prefixes are ours, since the parent
# project shares the cache.
find_package(PkgConfig QUIET)
if(NOT PKG_CONFIG_FOUND)
  list(APPEND caf_raft_missing pkg-config)
endif()
pkg_check_modules(CAF_RAFT_LMDB QUIET IMPORTED_TARGET lmdb)
pkg_check_modules(CAF_RAFT_ISAL QUIET IMPORTED_TARGET libisal)
if(NOT CAF_RAFT_LMDB_FOUND)
  list(APPEND caf_raft_missing LMDB)
elseif(CAF_RAFT_LMDB_VERSION VERSION_GREATER_EQUAL 0.9.90)
  # 0.9.90 is the preview of 1.0. storage/lmdb_pages.cpp would call its files damaged.
  list(APPEND caf_raft_missing "LMDB 0.9 instead of ${CAF_RAFT_LMDB_VERSION} (LMDB 1.0 has \
another file format)")
endif()
if(NOT CAF_RAFT_ISAL_FOUND)
  list(APPEND caf_raft_missing ISA-L)
endif()

list(TRANSFORM caf_raft_missing STRIP)
list(JOIN caf_raft_missing ", " caf_raft_missing)

# Finds what caf_raft::admin needs besides, and appends what is missing to the variable.
function(caf_raft_find_for_admin variable)
  set(caf_raft_missing ${${variable}})
  caf_raft_find(nlohmann_json nlohmann_json::nlohmann_json)
  pkg_check_modules(CAF_RAFT_NGHTTP2 QUIET IMPORTED_TARGET libnghttp2)
  # The CMake package of prometheus-cpp also wants what its HTTP client and server need.
  pkg_check_modules(CAF_RAFT_PROMETHEUS QUIET IMPORTED_TARGET prometheus-cpp-core)
  if(NOT CAF_RAFT_NGHTTP2_FOUND)
    list(APPEND caf_raft_missing nghttp2)
  endif()
  if(NOT CAF_RAFT_PROMETHEUS_FOUND)
    list(APPEND caf_raft_missing prometheus-cpp)
  endif()
  list(TRANSFORM caf_raft_missing STRIP)
  list(JOIN caf_raft_missing ", " caf_raft_missing)
  set(${variable} "${caf_raft_missing}" PARENT_SCOPE)
endfunction()
