// Directories, links and the attributes of files.
#include "show.h"
#include <dirent.h>

static struct stat entry(const char *path) {
  struct stat status;
  MUST(lstat(path, &status));
  return status;
}

static void directories(void) {
  umask(022);
  SHOW(mkdir("full", 0777));
  SHOW(mkdir("full/sub/", 0777));
  file_with("file", "old");
  SHOW(mkdir("file", 0777));
  SHOW(mkdir("missing/sub", 0777));
  SHOW(mkdir("file/sub", 0777));
  SHOW(rmdir("full"));
  SHOW(rmdir("file"));
  SHOW(rmdir("full/sub/."));
  SHOW(unlink("full"));
  SHOW(access("file/", F_OK));
  SHOW(access("missing/../file", F_OK));
  SHOW(access("full//./sub/../../file", R_OK | W_OK));
  char long_name[300] = {0};
  SHOW(mkdir(memset(long_name, 'n', 256), 0777));
}

static void renames(void) {
  int old = MUST(open("file", O_RDWR)), new = file_with("new", "new");
  MUST(mkdir("empty", 0777));
  SHOW(rename("missing", "file"));
  SHOW(rename("file", "empty"));
  SHOW(rename("empty", "file"));
  SHOW(rename("empty", "full") == -1 && (errno == ENOTEMPTY || errno == EEXIST));
  SHOW(rename("full", "full/sub/inner"));
  SHOW(rename("file", "file"));
  SHOW(rename("empty", "full/sub"));
  SHOW(renameat2(AT_FDCWD, "new", AT_FDCWD, "file", RENAME_NOREPLACE));
  SHOW(rename("new", "file"));
  SHOW(entry("file").st_ino == stat_of(new).st_ino);
  SHOW(stat_of(old).st_nlink);
  SHOW(pwrite(old, "er", 2, 3));
  SHOW_TEXT(read(old, text, 99));
}

static void links(void) {
  SHOW(link("file", "hard"));
  SHOW(link("file", "hard"));
  SHOW(link("full", "other"));
  SHOW(rename("file", "hard")); // Both names stay, because they are the same file.
  SHOW(entry("file").st_nlink);
  file_with("hard", "linked");
  SHOW(unlink("hard"));
  SHOW(entry("file").st_nlink);
  SHOW(symlink("../file", "full/soft"));
  SHOW_TEXT(read(open("full/soft", O_RDONLY), text, 99));
  SHOW_TEXT(readlink("full/soft", text, 4));
  SHOW(entry("full/soft").st_size);
  SHOW(readlink("file", text, 99));
  SHOW(open("full/soft", O_RDONLY | O_NOFOLLOW));
  SHOW(symlink("loop", "loop"));
  SHOW(open("loop", O_RDONLY));
  SHOW(symlink("target", "dangling"));
  SHOW(open("dangling", O_RDWR | O_CREAT | O_EXCL, 0600));
  SHOW(close(creat("dangling", 0600)));
  SHOW(unlink("dangling"));
  SHOW(S_ISREG(entry("target").st_mode));
  SHOW(symlink("full/sub", "deep"));
  SHOW(S_ISLNK(entry("deep/../soft").st_mode));
  SHOW(S_ISDIR(entry("deep/").st_mode));
  SHOW(rmdir("deep"));
}

static void relative_names(void) {
  int top = MUST(open(".", O_RDONLY)), dir = MUST(open("full", O_RDONLY));
  size_t prefix = strlen(getcwd(NULL, 0));
  SHOW(chdir("file"));
  SHOW(chdir("deep"));
  SHOW(renameat(top, "full", top, "moved"));
  SHOW_STRING(getcwd(NULL, 0) + prefix);
  SHOW(syscall(SYS_getcwd, text, 2));
  SHOW(mkdirat(dir, "made", 0700));
  SHOW(linkat(dir, "soft", dir, "hard", AT_SYMLINK_FOLLOW));
  SHOW(S_ISREG(entry("../hard").st_mode));
  SHOW_TEXT(readlinkat(dir, "soft", text, 99));
  SHOW(openat(CLOSED_FD, "x", O_RDONLY));
  SHOW(openat(openat(top, "file", O_RDONLY), "x", O_RDONLY));
  SHOW(unlinkat(dir, "sub", AT_REMOVEDIR));
  SHOW(creat("in-removed", 0600));
  SHOW(fchdir(top));
}

static void listing(void) {
  struct dirent **list, *next;
  int count = MUST(scandir("moved", &list, NULL, alphasort)), removed = 0, left = 0;
  for (int i = 0; i < count; i++) show(list[i]->d_name, list[i]->d_type);
  int dir = MUST(open("moved/made", O_RDONLY));
  for (int i = 0; i < 200; i++) {
    sprintf(text, "%0200d", i);
    close(MUST(openat(dir, text, O_WRONLY | O_CREAT, 0600)));
  }
  SHOW(getdents64(dir, text, 1));
  SHOW(getdents64(open("file", O_RDONLY), text, sizeof text));
  // The names need several calls, and the removals between them must not hide a name.
  DIR *stream = opendir("moved/made");
  while ((next = readdir(stream))) removed += unlinkat(dir, next->d_name, 0) == 0;
  SHOW(removed);
  for (rewinddir(stream); readdir(stream);) left++;
  SHOW(left);
}

static void attributes(void) {
  SHOW(umask(027) == 022);
  int fd = file_with("mode", "abc");
  SHOW(stat_of(fd).st_mode == (S_IFREG | 0640));
  SHOW(mkdir("private", 0777));
  SHOW((entry("private").st_mode & 0777) == 0750);
  SHOW(access("mode", X_OK));
  SHOW(chmod("mode", 0707));
  SHOW(access("mode", X_OK));
  SHOW(stat_of(fd).st_uid == geteuid());
  SHOW(fchown(fd, geteuid(), -1));
  SHOW(utimensat(AT_FDCWD, "mode", (struct timespec[]){{1000, 0}, {2000, 0}}, 0));
  SHOW(futimens(fd, (struct timespec[]){{3000, 0}, {0, UTIME_OMIT}}));
  SHOW(stat_of(fd).st_atime);
  struct statx extended = {0};
  SHOW(statx(fd, "", 0, STATX_BASIC_STATS, &extended));
  SHOW(statx(fd, "", AT_EMPTY_PATH, STATX_BASIC_STATS, &extended));
  SHOW(extended.stx_size);
  SHOW(extended.stx_mtime.tv_sec);
  SHOW(extended.stx_mode == (S_IFREG | 0707));
  SHOW(extended.stx_ino == entry("mode").st_ino);
  SHOW(write(fd, "x", 1));
  SHOW(stat_of(fd).st_mtime != 2000);
}

int main(void) {
  RUN(directories);
  RUN(renames);
  RUN(links);
  RUN(relative_names);
  RUN(listing);
  RUN(attributes);
}
