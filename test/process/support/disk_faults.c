/* Loaded into kvnode with LD_PRELOAD: simulates disk faults and records
 * unsynced writes, so that a loss of power can be simulated. See disk_faults.h.
 * Not a .cpp file, since it is not part of the test program. */

#define _GNU_SOURCE
#include "disk_faults.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum { MAX_FILES = 256 };

/* A file that was written to. */
struct known_file {
  dev_t dev;
  ino_t ino;
  /* The file with its records. */
  int records;
  /* The file itself, for reading: the writer's descriptor may be write-only. */
  int reader;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct disk_control* control;
static const char* directory;
static struct known_file files[MAX_FILES];
static int file_count;

static ssize_t (*next_pwrite)(int, const void*, size_t, off_t);
static ssize_t (*next_preadv2)(int, const struct iovec*, int, off_t, int);
static ssize_t (*next_writev)(int, const struct iovec*, int);
static ssize_t (*next_write)(int, const void*, size_t);
static int (*next_fdatasync)(int);
static int (*next_fsync)(int);
static int (*next_execve)(const char*, char* const*, char* const*);
static int (*next_posix_fallocate)(int, off_t, off_t);

__attribute__((constructor)) static void set_up(void) {
  const char* path = getenv("CAF_RAFT_DISK_CONTROL");
  /* ISO C cannot convert to function pointers; POSIX recommends this form. */
  *(void**) &next_pwrite = dlsym(RTLD_NEXT, "pwrite");
  *(void**) &next_preadv2 = dlsym(RTLD_NEXT, "preadv2");
  *(void**) &next_writev = dlsym(RTLD_NEXT, "writev");
  *(void**) &next_write = dlsym(RTLD_NEXT, "write");
  *(void**) &next_fdatasync = dlsym(RTLD_NEXT, "fdatasync");
  *(void**) &next_fsync = dlsym(RTLD_NEXT, "fsync");
  *(void**) &next_execve = dlsym(RTLD_NEXT, "execve");
  *(void**) &next_posix_fallocate = dlsym(RTLD_NEXT, "posix_fallocate");
  directory = getenv("CAF_RAFT_DISK");
  if (path != NULL && directory != NULL) {
    int fd = open(path, O_RDWR | O_CLOEXEC);
    void* page = mmap(NULL, sizeof(struct disk_control),
                      PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (page == MAP_FAILED)
      abort();
    close(fd);
    control = page;
  }
}

static int is_durable(int fd) {
  return (fcntl(fd, F_GETFL) & (O_DSYNC | O_SYNC)) != 0;
}

static int gets_name_later(int fd) {
  return (fcntl(fd, F_GETFL) & O_TMPFILE) == O_TMPFILE;
}

static int meets(uint32_t fault) {
  if (__atomic_load_n(&control->fault, __ATOMIC_SEQ_CST) != fault)
    return 0;
  __atomic_fetch_add(&control->met, 1, __ATOMIC_SEQ_CST);
  return 1;
}

/* Whether the records are older than the file: then they belong to a removed
 * file with the same inode number. */
static int are_of_another(int records, int fd) {
  struct statx born;
  struct stat st;
  if (statx(fd, "", AT_EMPTY_PATH, STATX_BTIME, &born) != 0
      || (born.stx_mask & STATX_BTIME) == 0 || fstat(records, &st) != 0)
    return 0;
  return st.st_mtim.tv_sec < born.stx_btime.tv_sec
         || (st.st_mtim.tv_sec == born.stx_btime.tv_sec
             && st.st_mtim.tv_nsec < born.stx_btime.tv_nsec);
}

static void open_records(struct known_file* file, int fd) {
  char link[64];
  char path[PATH_MAX + 1];
  char records[PATH_MAX + 64];
  ssize_t size;
  file->records = -1;
  snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
  size = readlink(link, path, PATH_MAX);
  if (size < 0)
    return;
  path[size] = '\0';
  if (strncmp(path, directory, strlen(directory)) != 0)
    return;
  snprintf(records, sizeof(records), "%s.%llu", getenv("CAF_RAFT_DISK_CONTROL"),
           (unsigned long long) file->ino);
  file->records = open(records, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  file->reader = open(link, O_RDONLY | O_CLOEXEC);
  if (file->records < 0 || file->reader < 0
      || (are_of_another(file->records, fd) && ftruncate(file->records, 0) != 0))
    abort();
}

/* Forgets removed files, since a process may create any number of files. */
static void forget_removed(void) {
  struct stat st;
  int i = 0;
  while (i < file_count) {
    if (fstat(files[i].reader, &st) != 0 || st.st_nlink > 0) {
      ++i;
      continue;
    }
    if (ftruncate(files[i].records, 0) != 0)
      abort();
    close(files[i].records);
    close(files[i].reader);
    files[i] = files[--file_count];
  }
}

/* Returns a file and its size. NULL if it is outside of the directory, or was
 * removed, so that a loss of power does not matter. Call with the mutex
 * held. */
static const struct known_file* find_file(int fd, off_t* size) {
  struct stat st;
  int i;
  if (control == NULL || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode)
      || (st.st_nlink == 0 && !gets_name_later(fd)))
    return NULL;
  *size = st.st_size;
  for (i = 0; i < file_count; ++i)
    if (files[i].dev == st.st_dev && files[i].ino == st.st_ino)
      return &files[i];
  if (file_count == MAX_FILES)
    forget_removed();
  if (file_count == MAX_FILES)
    abort();
  i = file_count;
  files[i].dev = st.st_dev;
  files[i].ino = st.st_ino;
  open_records(&files[i], fd);
  if (files[i].records < 0)
    return NULL;
  ++file_count;
  return &files[i];
}

static void wait_while_it_hangs(void) {
  while (__atomic_load_n(&control->fault, __ATOMIC_SEQ_CST) == DISK_HANGS)
    usleep(1000);
}

/* Records the data that a write will replace. */
static void keep(const struct known_file* file, int fd, off_t offset,
                 size_t bytes, off_t size) {
  struct disk_record header = {DISK_WRITE, 0, (uint64_t) offset, bytes,
                               (uint64_t) size};
  struct iovec parts[2] = {{&header, sizeof(header)}, {NULL, 0}};
  char* old = malloc(bytes + 1);
  ssize_t got = pread(file->reader, old, bytes, offset);
  if (is_durable(fd)) {
    header.kind = DISK_DURABLE_WRITE;
    got = 0;
  }
  if (got < 0)
    abort();
  header.old_bytes = (uint32_t) got;
  parts[1].iov_base = old;
  parts[1].iov_len = (size_t) got;
  if (next_writev(file->records, parts, 2)
      != (ssize_t) (sizeof(header) + header.old_bytes))
    abort();
  free(old);
}

/* Returns the end of the blocks that the file has from `offset` on. They may be
 * reserved, but not written yet; file systems without FIEMAP do not show
 * these. */
static off_t end_of_blocks(int fd, off_t offset) {
  _Alignas(struct fiemap) char space[sizeof(struct fiemap)
                                     + sizeof(struct fiemap_extent)]
    = {0};
  struct fiemap* found = (struct fiemap*) space;
  found->fm_start = (__u64) offset;
  found->fm_length = ~0ULL - (__u64) offset;
  found->fm_extent_count = 1;
  if (ioctl(fd, FS_IOC_FIEMAP, found) != 0)
    return lseek(fd, offset, SEEK_HOLE);
  if (found->fm_mapped_extents == 0
      || found->fm_extents[0].fe_logical > (__u64) offset)
    return offset;
  return (off_t) (found->fm_extents[0].fe_logical
                  + found->fm_extents[0].fe_length);
}

/* Whether a write needs new space on the disk: at the end of the file or in a
 * hole. */
static int needs_space(const struct known_file* file, off_t offset,
                      size_t bytes) {
  off_t last = offset + (off_t) bytes;
  off_t next = end_of_blocks(file->reader, offset);
  while (next > offset && next < last) {
    offset = next;
    next = end_of_blocks(file->reader, offset);
  }
  return next < last;
}

/* Returns zero if a write may proceed, else the error. Call with the mutex
 * held. */
static int before_write(int fd, off_t offset, size_t bytes) {
  off_t size = 0;
  const struct known_file* file = find_file(fd, &size);
  if (file == NULL)
    return 0;
  __atomic_fetch_add(&control->writes, 1, __ATOMIC_SEQ_CST);
  if (needs_space(file, offset, bytes) && meets(DISK_FULL))
    return ENOSPC;
  if (meets(DISK_WRITE_FAILS))
    return EIO;
  static _Thread_local int was_interrupted;
  was_interrupted = !was_interrupted && meets(DISK_INTERRUPTS);
  if (was_interrupted)
    return EINTR;
  if (is_durable(fd)) {
    wait_while_it_hangs();
    __atomic_fetch_add(&control->syncs, 1, __ATOMIC_SEQ_CST);
    if (meets(DISK_SYNC_FAILS))
      return EIO;
  }
  keep(file, fd, offset, bytes, size);
  return 0;
}

ssize_t pwrite(int fd, const void* data, size_t bytes, off_t offset) {
  ssize_t result = -1;
  pthread_mutex_lock(&mutex);
  int error = before_write(fd, offset, bytes);
  if (error == 0) {
    result = next_pwrite(fd, data, bytes, offset);
    error = errno;
  }
  pthread_mutex_unlock(&mutex);
  errno = error;
  return result;
}

ssize_t preadv2(int fd, const struct iovec* parts, int count, off_t offset,
                int flags) {
  if (control == NULL || !meets(DISK_IS_STALE))
    return next_preadv2(fd, parts, count, offset, flags);
  errno = ESTALE;
  return -1;
}

ssize_t pwrite64(int fd, const void* data, size_t bytes, off_t offset) {
  return pwrite(fd, data, bytes, offset);
}

ssize_t writev(int fd, const struct iovec* parts, int count) {
  ssize_t result = -1;
  size_t bytes = 0;
  for (int i = 0; i < count; ++i)
    bytes += parts[i].iov_len;
  pthread_mutex_lock(&mutex);
  int error = before_write(fd, lseek(fd, 0, SEEK_CUR), bytes);
  if (error == 0) {
    result = next_writev(fd, parts, count);
    error = errno;
  }
  pthread_mutex_unlock(&mutex);
  errno = error;
  return result;
}

ssize_t write(int fd, const void* data, size_t bytes) {
  struct iovec part = {(void*) data, bytes};
  struct stat st;
  /* This may be called before our constructor has run. */
  if (next_write == NULL)
    set_up();
  if (control == NULL || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode)
      || (fcntl(fd, F_GETFL) & O_APPEND) != 0)
    return next_write(fd, data, bytes);
  return writev(fd, &part, 1);
}

int posix_fallocate(int fd, off_t offset, off_t bytes) {
  off_t size = 0;
  pthread_mutex_lock(&mutex);
  const struct known_file* file = find_file(fd, &size);
  struct fiemap map = {.fm_length = ~0ULL};
  int is_shown = file == NULL || ioctl(fd, FS_IOC_FIEMAP, &map) == 0;
  int full = file != NULL && needs_space(file, offset, (size_t) bytes)
             && meets(DISK_FULL);
  pthread_mutex_unlock(&mutex);
  if (full)
    return ENOSPC;
  return is_shown ? next_posix_fallocate(fd, offset, bytes) : EOPNOTSUPP;
}

static int sync_with(int (*next)(int), int fd) {
  off_t size = 0;
  int result = -1;
  pthread_mutex_lock(&mutex);
  const struct known_file* file = find_file(fd, &size);
  if (file == NULL) {
    pthread_mutex_unlock(&mutex);
    return next(fd);
  }
  wait_while_it_hangs();
  __atomic_fetch_add(&control->syncs, 1, __ATOMIC_SEQ_CST);
  int error = EIO;
  if (!meets(DISK_SYNC_FAILS)) {
    result = next(fd);
    error = errno;
    if (result == 0 && ftruncate(file->records, 0) != 0)
      abort();
  }
  pthread_mutex_unlock(&mutex);
  errno = error;
  return result;
}

int fdatasync(int fd) {
  return sync_with(next_fdatasync, fd);
}

int fsync(int fd) {
  return sync_with(next_fsync, fd);
}

int execve(const char* path, char* const* args, char* const* variables) {
  while (control != NULL && meets(DISK_HOLDS_PROGRAMS))
    usleep(1000);
  return next_execve(path, args, variables);
}
