# cpack runs this script when it has installed the files of all packages.

# These are no rules of `install`, which would write them outside of its prefix.
set(from "${CMAKE_CURRENT_LIST_DIR}/../packaging/debian")
set(to "${CPACK_TEMPORARY_DIRECTORY}/kvnode")
if(EXISTS "${to}")
  file(COPY "${from}/kvnode.conf" DESTINATION "${to}/etc")
  file(COPY "${from}/kvnode.service" DESTINATION "${to}/usr/lib/systemd/system")
endif()

# The packages must not depend on the umask.
execute_process(COMMAND chmod -R go+rX,go-w "${CPACK_TEMPORARY_DIRECTORY}"
                COMMAND_ERROR_IS_FATAL ANY)
