find_package(OpenSSL 3 REQUIRED)
pkg_check_modules(CAF_RAFT_ZSTD REQUIRED IMPORTED_TARGET libzstd)

# The format of backups, for kvnode and kvctl.
add_library(backup_file STATIC backup_file.cpp)
target_include_directories(backup_file PUBLIC ${PROJECT_SOURCE_DIR}/apps)
target_link_libraries(backup_file PUBLIC caf_raft_base
                      PRIVATE OpenSSL::Crypto PkgConfig::CAF_RAFT_ZSTD)
caf_raft_target_joined(backup_file)
