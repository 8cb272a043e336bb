// Starting processes, what they inherit, and waiting for them. The working directory must allow execution.
#include "show.h"
#include <spawn.h>
#include <sys/resource.h>

static char *environment[] = {"WORD=inherited", NULL};

static void forks(void) {
  pid_t parent = getpid();
  int fd = file_with("file", "abcdef");
  show_end(CHILD({
    SHOW(getppid() == parent && getpid() != parent && gettid() == getpid());
    SHOW_TEXT(read(fd, text, 2));
    close(fd);
    exit(256 + 7);
  }));
  SHOW_TEXT(read(fd, text, 2));
  static volatile int written_by_child;
  pid_t child = vfork();
  if (child == 0) {
    written_by_child = 1;
    _exit(3);
  }
  SHOW(written_by_child);
  show_end(child);
}

static void waits(void) {
  int status;
  siginfo_t info = {.si_pid = 1};
  SHOW(waitpid(-1, NULL, WNOHANG));
  MUST(sigprocmask(SIG_BLOCK, only(SIGCHLD), NULL));
  pid_t child = CHILD(pause());
  SHOW(waitpid(child, NULL, WNOHANG));
  SHOW(waitid(P_ALL, 0, &info, WEXITED | WNOHANG));
  SHOW(info.si_pid);
  SHOW(kill(child, SIGTERM));
  SHOW(sigwaitinfo(only(SIGCHLD), &info));
  SHOW(info.si_pid == child && info.si_code == CLD_KILLED && info.si_status == SIGTERM);
  info = (siginfo_t){0};
  SHOW(waitid(P_PID, child, &info, WEXITED | WNOWAIT));
  SHOW(info.si_pid == child && info.si_code == CLD_KILLED && info.si_status == SIGTERM);
  SHOW(kill(child, 0));
  SHOW(wait4(-1, &status, 0, &(struct rusage){0}) == child);
  SHOW(status);
  SHOW(kill(child, 0));
  MUST(sigprocmask(SIG_UNBLOCK, only(SIGCHLD), NULL));
  signal(SIGCHLD, SIG_IGN);
  CHILD(let_others_block());
  SHOW(wait(NULL));
  signal(SIGCHLD, SIG_DFL);
}

static char *script(const char *content) {
  close(file_with("script", content));
  MUST(chmod("script", 0700));
  return "./script";
}

static int spawn(char *path, posix_spawn_file_actions_t *actions) {
  pid_t child;
  int error = posix_spawn(&child, path, actions, NULL, (char *[]){"name", "two words", "", NULL}, environment);
  if (!error) show_end(child);
  return error;
}

static void spawns(void) {
  SHOW_ERROR(spawn("./missing", NULL));
  SHOW_ERROR(spawn("./file", NULL));
  SHOW_ERROR(spawn(".", NULL));
  SHOW_ERROR(spawn(script("no program\n"), NULL));
  SHOW_ERROR(spawn(script("#!./missing\n"), NULL));
  SHOW_ERROR(spawn(script("#! /bin/sh -e\necho $0 $# $1 $WORD; false; echo too far\n"), NULL));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, 1, "output", O_WRONLY | O_CREAT | O_EXCL, 0600);
  for (int i = 0; i < 2; i++) SHOW_ERROR(spawn("./script", &actions));
  SHOW_TEXT(read(open("output", O_RDONLY), text, 99));
  SHOW(system("echo 5 | (read code; exit $code)") >> 8);
}

static void execs(void) {
  show_end(CHILD({
    int fd = file_with("kept", "abcdef");
    MUST(lseek(dup2(fd, 100), 2, SEEK_SET));
    MUST(dup3(fd, 101, O_CLOEXEC));
    signal(SIGUSR1, SIG_IGN);
    signal(SIGUSR2, _exit);
    sigprocmask(SIG_BLOCK, only(SIGTERM), NULL);
    raise(SIGTERM);
    alarm(3600);
    umask(077);
    SHOW(execl("./missing", "missing", NULL));
    SHOW(fcntl(101, F_GETFD));
    sprintf(text, "%d", getpid());
    SHOW(execle("/proc/self/exe", "other name", text, NULL, environment));
  }));
}

static int after_exec(char **arguments) {
  SHOW_STRING(arguments[0]);
  SHOW(atoi(arguments[1]) == getpid());
  SHOW_STRING(getenv("WORD"));
  SHOW_TEXT(read(100, text, 99));
  SHOW(fcntl(101, F_GETFD));
  SHOW(signal(SIGUSR1, SIG_DFL) == SIG_IGN);
  SHOW(signal(SIGUSR2, SIG_DFL) == SIG_DFL);
  SHOW(sigtimedwait(only(SIGTERM), NULL, &MS(0)));
  SHOW(alarm(0) > 0);
  SHOW(umask(0) == 077);
  return 0;
}

static void groups(void) {
  show_end(CHILD({
    SHOW(getpgrp() == getpgid(getppid()));
    SHOW(setsid() == getpid());
    SHOW(getsid(0) == getpid() && getpgrp() == getpid());
    SHOW(setsid());
    SHOW(setpgid(0, 0));
  }));
  pid_t leader = CHILD(pause()), member = CHILD(pause());
  SHOW(setpgid(leader, 0));
  SHOW(setpgid(member, leader));
  SHOW(waitpid(0, NULL, WNOHANG));
  SHOW(kill(-leader, SIGTERM));
  for (int i = 0; i < 2; i++) show_end(-leader);
}

static void limits(void) {
  struct rlimit limit;
  SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){65, 64}));
  SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){64, 128}));
  show_end(CHILD({
    SHOW(getrlimit(RLIMIT_NOFILE, &limit));
    SHOW(limit.rlim_cur);
    SHOW(limit.rlim_max);
    SHOW(dup2(1, 64));
    for (int i = 0; i < 64; i++) fcntl(1, F_DUPFD, 0);
    SHOW(creat("one-more", 0600));
  }));
}

int main(int count, char **arguments) {
  if (count > 1) return after_exec(arguments);
  RUN(forks);
  RUN(waits);
  RUN(spawns);
  RUN(execs);
  RUN(groups);
  RUN(limits);
}
