/* A FUSE file system that passes everything to a folder and makes syncs as slow as it is told. See README.md. */
#define FUSE_USE_VERSION 31
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <math.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#define MAX_FILES 4096
#define MAX_OPERATION_BYTES (256 * 1024) /* as EBS counts */
#define RESULT(call) ((call) < 0 ? -errno : 0)

static int root, slow_holds_cpu;
static const char *slow_if_exists;
static double sync_ms, stall_ms, stall_every_s, mib_per_s, wake_ms, idle_ms, slow_share, slow_ms, iops, burst_s;
static double hiccups_per_min, hiccup_ms, hiccup_from_ms, hiccup_to_ms;
static unsigned short hiccup_random[3];
static double unsynced_operations, unsynced_since_ms, operation_bytes, operation_end;
static double started_ms, free_at_ms, last_sync_ms, unsynced_bytes[MAX_FILES];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static double setting(const char *name, double usual) { return getenv(name) ? atof(getenv(name)) : usual; }
static const char *below(const char *path) { return path[1] ? path + 1 : "."; }
static double now_ms(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1e3 + t.tv_nsec / 1e6;
}

/* Keeps every other thread off CPU 0, as a hypervisor does that stops the guest for a flush. */
static void hold_cpu_until(double end_ms) {
  cpu_set_t first = {0};
  CPU_SET(0, &first);
  if (sched_setaffinity(0, sizeof first, &first) || sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1})) abort();
  while (now_ms() < end_ms) {}
  sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){0});
}

static int on_sync(const char *path, int data_only, struct fuse_file_info *file) {
  pthread_mutex_lock(&lock);
  double now = now_ms(), done = now;
  if (stall_every_s > 0) { /* the end of each period stands still */
    double left = stall_every_s * 1e3 - fmod(now - started_ms, stall_every_s * 1e3);
    if (left <= stall_ms) done += left;
  }
  while (hiccups_per_min > 0 && hiccup_to_ms <= now) { /* at random times, each for a quarter of HICCUP_MS or more */
    hiccup_from_ms = hiccup_to_ms - log(1 - erand48(hiccup_random)) * 60e3 / hiccups_per_min;
    hiccup_to_ms = hiccup_from_ms + hiccup_ms * (0.25 + 0.75 * erand48(hiccup_random));
  }
  if (hiccups_per_min > 0 && now >= hiccup_from_ms) done += hiccup_to_ms - now;
  if (now - last_sync_ms > idle_ms) done += wake_ms;
  int is_slow = drand48() < slow_share && (!slow_if_exists || access(slow_if_exists, F_OK) == 0);
  if (is_slow) done += slow_ms;
  double bytes_ms = mib_per_s > 0 ? unsynced_bytes[file->fh % MAX_FILES] / (mib_per_s * 1048.576) : 0;
  double operations_ms = iops > 0 ? unsynced_operations * 1e3 / iops : 0;
  if (mib_per_s > 0 || iops > 0) { /* one queue for all files; up to BURST_S of unused time is saved up */
    /* The writes have taken time on their way here, which counts. A disk that stood still has done none of them. */
    double from = done == now && unsynced_operations > 0 ? unsynced_since_ms : done;
    free_at_ms = fmax(from - burst_s * 1e3, free_at_ms) + fmax(bytes_ms, operations_ms);
    done = fmax(done, free_at_ms);
  }
  unsynced_operations = 0;
  operation_end = -1;
  unsynced_bytes[file->fh % MAX_FILES] = 0;
  last_sync_ms = done += sync_ms;
  pthread_mutex_unlock(&lock);
  if (is_slow && slow_holds_cpu) hold_cpu_until(done);
  else usleep((done - now) * 1e3);
  return 0;
}
static int on_write(const char *path, const char *bytes, size_t size, off_t at, struct fuse_file_info *file) {
  pthread_mutex_lock(&lock);
  unsynced_bytes[file->fh % MAX_FILES] += size;
  if (unsynced_operations == 0) unsynced_since_ms = now_ms();
  if (at != operation_end || operation_bytes + size > MAX_OPERATION_BYTES) unsynced_operations++, operation_bytes = 0;
  operation_bytes += size;
  operation_end = at + size;
  pthread_mutex_unlock(&lock);
  ssize_t written = pwrite(file->fh, bytes, size, at);
  return written < 0 ? -errno : written;
}
static int on_read(const char *path, char *bytes, size_t size, off_t at, struct fuse_file_info *file) {
  ssize_t got = pread(file->fh, bytes, size, at);
  return got < 0 ? -errno : got;
}
static int on_create(const char *path, mode_t mode, struct fuse_file_info *file) {
  int fd = openat(root, below(path), file->flags & ~(O_DIRECT | O_SYNC | O_DSYNC), mode);
  file->fh = fd;
  return RESULT(fd);
}
static int on_open(const char *path, struct fuse_file_info *file) { return on_create(path, 0, file); }
static int on_release(const char *path, struct fuse_file_info *file) { return RESULT(close(file->fh)); }
static int on_getattr(const char *path, struct stat *facts, struct fuse_file_info *file) {
  return RESULT(file ? fstat(file->fh, facts) : fstatat(root, below(path), facts, AT_SYMLINK_NOFOLLOW));
}
static int on_readdir(const char *path, void *list, fuse_fill_dir_t add, off_t at, struct fuse_file_info *file, enum fuse_readdir_flags flags) {
  DIR *folder = fdopendir(openat(root, below(path), O_DIRECTORY));
  if (!folder) return -errno;
  for (struct dirent *entry; (entry = readdir(folder));) add(list, entry->d_name, NULL, 0, 0);
  return closedir(folder);
}
static int on_truncate(const char *path, off_t size, struct fuse_file_info *file) {
  int fd = file ? dup(file->fh) : openat(root, below(path), O_WRONLY), result = RESULT(ftruncate(fd, size));
  close(fd);
  return result;
}
static int on_fallocate(const char *path, int mode, off_t at, off_t size, struct fuse_file_info *file) { return RESULT(fallocate(file->fh, mode, at, size)); }
static int on_mkdir(const char *path, mode_t mode) { return RESULT(mkdirat(root, below(path), mode)); }
static int on_unlink(const char *path) { return RESULT(unlinkat(root, below(path), 0)); }
static int on_rmdir(const char *path) { return RESULT(unlinkat(root, below(path), AT_REMOVEDIR)); }
static int on_rename(const char *from, const char *to, unsigned flags) { return RESULT(renameat2(root, below(from), root, below(to), flags)); }
static int on_link(const char *from, const char *to) { return RESULT(linkat(root, below(from), root, below(to), 0)); }
static int on_chmod(const char *path, mode_t mode, struct fuse_file_info *file) { return RESULT(fchmodat(root, below(path), mode, 0)); }
static int on_utimens(const char *path, const struct timespec times[2], struct fuse_file_info *file) { return RESULT(utimensat(root, below(path), times, 0)); }
static int on_statfs(const char *path, struct statvfs *facts) { return RESULT(fstatvfs(root, facts)); }

static const struct fuse_operations operations = {
  .fsync = on_sync, .write = on_write, .read = on_read, .create = on_create, .open = on_open, .release = on_release,
  .getattr = on_getattr, .readdir = on_readdir, .truncate = on_truncate, .fallocate = on_fallocate, .mkdir = on_mkdir,
  .unlink = on_unlink, .rmdir = on_rmdir, .rename = on_rename, .link = on_link, .chmod = on_chmod, .utimens = on_utimens,
  .statfs = on_statfs,
};

int main(int argc, char **argv) {
  if (argc < 3 || (root = open(argv[1], O_DIRECTORY)) < 0) return fputs("usage: slow-disk FOLDER MOUNTPOINT [-f]\n", stderr), 2;
  sync_ms = setting("SYNC_MS", 1);
  stall_ms = setting("STALL_MS", 0);
  stall_every_s = setting("STALL_EVERY_S", 0);
  mib_per_s = setting("MIB_PER_S", 0);
  iops = setting("IOPS", 0);
  wake_ms = setting("WAKE_MS", 0);
  idle_ms = setting("IDLE_MS", 5);
  slow_share = setting("SLOW_SHARE", 0);
  slow_ms = setting("SLOW_MS", 0);
  slow_if_exists = getenv("SLOW_IF_EXISTS");
  slow_holds_cpu = setting("SLOW_HOLDS_CPU", 0);
  burst_s = setting("BURST_S", 0);
  hiccups_per_min = setting("HICCUPS_PER_MIN", 0);
  hiccup_ms = setting("HICCUP_MS", 400);
  hiccup_random[2] = getpid();
  started_ms = hiccup_to_ms = now_ms();
  argv[1] = argv[0];
  return fuse_main(argc - 1, argv + 1, &operations, NULL);
}
