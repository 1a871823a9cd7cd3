#pragma once

/* The interface between a test and disk_faults.c, which is loaded into kvnode.
 *
 * CAF_RAFT_DISK is the directory whose regular files are subject to faults.
 * CAF_RAFT_DISK_CONTROL is a file that holds a disk_control and is mapped by
 * both sides. For each file in the directory, CONTROL.INODE has the writes that
 * a loss of power would undo, as disk_records, oldest first. */

#include <stdint.h>

/* NOLINTBEGIN(readability-identifier-naming): constants in the style of C. */
enum disk_fault {
  DISK_WELL = 0,
  /* Writes beyond the end of a file, or into a hole, fail with ENOSPC. */
  DISK_FULL = 1,
  /* Writes fail with EIO. */
  DISK_WRITE_FAILS = 2,
  /* fsync, fdatasync and synchronous writes fail with EIO. */
  DISK_SYNC_FAILS = 3,
  /* fsync, fdatasync and synchronous writes block while this is set. */
  DISK_HANGS = 4,
  /* The first attempt of each write fails with EINTR. */
  DISK_INTERRUPTS = 5,
  /* preadv2 fails with ESTALE, as on NFS. */
  DISK_IS_STALE = 6,
  /* execve blocks while this is set. */
  DISK_HOLDS_PROGRAMS = 7,
};

struct disk_control {
  uint32_t fault;
  /* The number of calls that were affected by a fault. */
  uint32_t met;
  /* The number of calls of fsync and fdatasync and of synchronous writes. */
  uint64_t syncs;
  /* The number of writes. */
  uint64_t writes;
};

enum disk_record_kind {
  /* An unsynced write. The record is followed by old_bytes bytes: the data that
   * it replaced, up to the old end of the file. */
  DISK_WRITE = 1,
  /* A synchronous write (O_DSYNC or O_SYNC). */
  DISK_DURABLE_WRITE = 2,
};
/* NOLINTEND(readability-identifier-naming) */

struct disk_record {
  uint32_t kind;
  uint32_t old_bytes;
  uint64_t offset;
  uint64_t bytes;
  uint64_t old_size;
};
