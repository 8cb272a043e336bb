/*
 * keeper FOLDER LIBRARY
 *
 * Starts a server for the simulation, gives its processes their turns, and moves the bytes of its connections. It
 * decides nothing. When its standard input ends, as it does if the harness is killed, it kills the server and removes
 * the folder.
 */
#include "turns.h"

#include <arpa/inet.h>
#include <ftw.h>
#include <glob.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <sys/file.h>
#include <sys/personality.h>
#include <sys/stat.h>
#include <sys/syscall.h>

/* After this many bytes of one connection in one turn, its server waits until the simulation has sent them. */
enum { MAX_BURST = 1 << 20 };
/* Not the default, which differs between machines. */
enum { SOCKET_BUFFER = 100000 };
/* A turn that reports more is in an endless loop that prints or signals. */
enum { MAX_OUTPUT = 256 << 20 };
enum { SLICE_MS = 100 };

struct buffer {
  char *bytes;
  size_t start, end, capacity;
};

/* A connection, or a socket on which the server listens. */
struct channel {
  int id, descriptor;
  bool is_listener, is_finishing, is_held;
  size_t burst;
  struct buffer unwritten;
};

static const char *folder;
static int commands, notes, library, shared_file, printed = -1;
static struct shared *shared;
static pid_t server;
/* The control sockets, in the order of `shared->processes`. 0 if there is none. */
static int controls[MAX_PROCESSES];
static struct channel channels[MAX_FILES];
static int channel_count, listener_count;
static struct buffer input, output;

static void remove_channel(struct channel *channel) {
  close(channel->descriptor);
  free(channel->unwritten.bytes);
  memmove(channel, channel + 1, (char *)&channels[--channel_count] - (char *)channel);
}

static void kill_server(void) {
  if (server == 0) return;
  kill(-server, SIGKILL);
  while (waitpid(-server, nullptr, 0) > 0) continue;
  server = 0;
  for (int i = 0; i < MAX_PROCESSES; i++) {
    if (controls[i]) close(controls[i]);
    controls[i] = 0;
  }
  while (channel_count > 0) remove_channel(&channels[channel_count - 1]);
  close(printed);
  printed = -1;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place) {
  (void)status, (void)type, (void)place;
  remove(path);
  return 0;
}

static void remove_folder(const char *path) { nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT); }

[[noreturn]] static void leave(int code) {
  kill_server();
  remove_folder(folder);
  _exit(code);
}

static int check(int result, const char *what) {
  if (result >= 0) return result;
  perror(what);
  leave(1);
}

/* Leaves if the harness ends meanwhile. */
static void await(int descriptor, short event) {
  struct pollfd watched[] = {{descriptor, event, 0}, {STDIN_FILENO, POLLIN, 0}};
  poll(watched, 2, -1);
  if (watched[1].revents) leave(0);
}

/* Returns where `size` more bytes can be written. */
static char *reserve(struct buffer *buffer, size_t size) {
  if (buffer->start == buffer->end) buffer->start = buffer->end = 0;
  if (buffer->end + size > buffer->capacity) {
    buffer->capacity = 2 * (buffer->end + size);
    buffer->bytes = realloc(buffer->bytes, buffer->capacity);
    if (buffer->bytes == nullptr) check(-1, "realloc");
  }
  return buffer->bytes + buffer->end;
}

static void append(struct buffer *buffer, const void *bytes, size_t size) {
  if (size > 0) memcpy(reserve(buffer, size), bytes, size);
  buffer->end += size;
}

static void report(struct header header, const void *bytes) {
  append(&output, &header, sizeof header);
  append(&output, bytes, header.size);
}

static struct channel *channel_with(int id, bool is_listener) {
  for (int i = 0; i < channel_count; i++)
    if (channels[i].id == id && channels[i].is_listener == is_listener) return &channels[i];
  return nullptr;
}

static void add_channel(int id, int descriptor, bool is_listener) {
  fcntl(descriptor, F_SETFL, O_NONBLOCK);
  channels[channel_count++] = (struct channel){.id = id, .descriptor = descriptor, .is_listener = is_listener};
}

/* Returns whether the server has got something new. */
static bool write_channels(void) {
  bool has_written = false;
  for (struct channel *channel = channels; channel < channels + channel_count; channel++) {
    struct buffer *rest = &channel->unwritten;
    if (rest->start < rest->end) {
      ssize_t size = write(channel->descriptor, rest->bytes + rest->start, rest->end - rest->start);
      if (size > 0) rest->start += size, has_written = true;
      else if (errno != EAGAIN) rest->start = rest->end;
    }
    if (rest->start < rest->end || !channel->is_finishing) continue;
    shutdown(channel->descriptor, SHUT_WR);
    channel->is_finishing = false;
    has_written = true;
  }
  return has_written;
}

/* Returns false if the server has closed it. */
static bool read_channel(struct channel *channel) {
  static char bytes[1 << 16];
  while (channel->burst < MAX_BURST) {
    ssize_t size = read(channel->descriptor, bytes, sizeof bytes);
    if (size <= 0) return size < 0 && errno == EAGAIN;
    report((struct header){.kind = DATA, .id = channel->id, .size = size}, bytes);
    channel->burst += size;
  }
  channel->is_held = true;
  report((struct header){.kind = HELD, .id = channel->id}, nullptr);
  return true;
}

/* Returns whether there was something to read. */
static bool read_channels(void) {
  static struct pollfd watched[MAX_FILES];
  int count = channel_count;
  for (int i = 0; i < count; i++) watched[i] = (struct pollfd){channels[i].is_held ? -1 : channels[i].descriptor, POLLIN, 0};
  if (poll(watched, count, 0) <= 0) return false;
  struct channel *channel = channels;
  for (int i = 0; i < count; i++) {
    if (watched[i].revents == 0 || read_channel(channel)) {
      channel++;
      continue;
    }
    report((struct header){.kind = channel->is_listener ? UNLISTENS : CLOSE, .id = channel->id}, nullptr);
    remove_channel(channel);
  }
  return true;
}

static void read_printed(void) {
  char bytes[4096];
  ssize_t size;
  while ((size = read(printed, bytes, sizeof bytes)) > 0) report((struct header){.kind = PRINTED, .size = size}, bytes);
  if (size < 0) return;
  close(printed);
  printed = -1;
}

/* Returns the next of several texts that each end with a zero byte. */
static char *next_text(char **texts) {
  char *text = *texts;
  *texts += strlen(text) + 1;
  return text;
}

static struct sockaddr_storage next_address(char **texts) {
  struct sockaddr_storage address = {0};
  struct sockaddr_in *v4 = (void *)&address;
  struct sockaddr_in6 *v6 = (void *)&address;
  const char *host = next_text(texts);
  uint16_t port = htons(atoi(next_text(texts)));
  if (inet_pton(AF_INET, host, &v4->sin_addr) == 1) v4->sin_family = AF_INET, v4->sin_port = port;
  else if (inet_pton(AF_INET6, host, &v6->sin6_addr) == 1) v6->sin6_family = AF_INET6, v6->sin6_port = port;
  return address;
}

static void connect_client(struct header header, char *texts) {
  struct arrival arrival = {.connection = header.id};
  arrival.local = next_address(&texts);
  arrival.remote = next_address(&texts);
  struct channel *listener = channel_with(header.number, true);
  int ends[2];
  if (listener == nullptr || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0) {
    report((struct header){.kind = CLOSE, .id = header.id}, nullptr);
    return;
  }
  for (int i = 0; i < 2; i++) setsockopt(ends[i], SOL_SOCKET, SO_SNDBUF, &(int){SOCKET_BUFFER}, sizeof(int));
  /* If the queue of the listener is full, the client sees that its connection is closed. */
  send_packet(listener->descriptor, &arrival, sizeof arrival, ends[1]);
  close(ends[1]);
  add_channel(header.id, ends[0], false);
}

/* If the system allows it, the user may still read what root can: a server or a project is often in root's home. */
static bool become_user(uid_t user) {
  prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP);
  if (setgroups(0, nullptr) < 0 || setgid(user) < 0 || setuid(user) < 0) return false;
  uint32_t reading = 1 << CAP_DAC_READ_SEARCH;
  struct __user_cap_data_struct sets[2] = {{reading, reading, reading}};
  syscall(SYS_capset, &(struct __user_cap_header_struct){_LINUX_CAPABILITY_VERSION_3, 0}, sets);
  prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_DAC_READ_SEARCH, 0, 0);
  return true;
}

[[noreturn]] static void become_server(struct header header, char *texts, int control, int log) {
  const char *end = texts + header.size, *directory = next_text(&texts);
  int argument_count = header.second, count = 0;
  char **words = calloc(header.size + 2, sizeof *words);
  for (; texts < end; count++) words[count < argument_count ? count : count + 1] = next_text(&texts);
  /* First out of the way, because they may have each other's numbers. */
  int inherited[] = {open("/dev/null", O_RDONLY | O_CLOEXEC), log, log, control, shared_file, library};
  for (int i = 0; i <= LIBRARY_FD; i++) inherited[i] = fcntl(inherited[i], F_DUPFD_CLOEXEC, LIBRARY_FD + 1);
  for (int i = 0; i <= LIBRARY_FD; i++) dup2(inherited[i], i);
  setpgid(0, 0);
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  /* Addresses decide the order of some tables. A sandbox may refuse this. */
  personality(ADDR_NO_RANDOMIZE);
  if (header.number != 0 && !become_user(header.number)) perror("cannot change to the user nobody");
  else if (chdir(directory) < 0) perror(directory);
  else {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execve(words[0], words, words + argument_count + 1);
    perror(words[0]);
  }
  _exit(127);
}

static void start_server(struct header header, char *texts) {
  kill_server();
  int ends[2], log[2];
  check(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends), "socketpair");
  check(pipe2(log, O_CLOEXEC), "pipe");
  shared->random = header.first;
  shared->entropy = ~shared->random;
  shared->next_id = header.id + 1;
  shared->count = 1;
  pid_t child = check(fork(), "fork");
  if (child == 0) become_server(header, texts, ends[1], log[1]);
  setpgid(server = child, child);
  shared->processes[0] = (struct process){.id = header.id, .parent_id = 1, .real_id = server};
  controls[0] = ends[0];
  fcntl(printed = log[0], F_SETFL, O_NONBLOCK);
  close(ends[1]);
  close(log[1]);
}

/* The state of a process, such as R or Z, and its processor time. */
static char state_of(pid_t real_id, long *used_ms) {
  char path[32], stat[512] = "", state = 'Z';
  long user = 0, system = 0;
  snprintf(path, sizeof path, "/proc/%d/stat", real_id);
  int file = open(path, O_RDONLY);
  char *name_end = read(file, stat, sizeof stat - 1) > 0 ? strrchr(stat, ')') : nullptr;
  close(file);
  if (name_end) sscanf(name_end + 2, "%c %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %ld %ld", &state, &user, &system);
  *used_ms = (user + system) * 1000 / sysconf(_SC_CLK_TCK);
  return state;
}

/* How much of the last slice counts for the limit of a turn. Time in which the process waited for a processor does not. */
static long counted_ms(pid_t real_id, long *used_ms) {
  long before_ms = *used_ms;
  return state_of(real_id, used_ms) != 'R' ? SLICE_MS : before_ms < 0 ? 0 : *used_ms - before_ms;
}

static struct header end_of(struct process *process) {
  int *control = &controls[process - shared->processes];
  close(*control);
  *control = 0;
  process->has_ended = true;
  struct process *parent = process_with(shared, process->parent_id);
  if (parent != nullptr) {
    parent->signals |= bit_of(SIGCHLD);
    report((struct header){.kind = WOKEN, .id = parent->id}, nullptr);
  }
  /* Waits until the kernel has closed all its sockets, so that clients learn of it at a repeatable time. */
  siginfo_t info = {0};
  if (process->real_id == server) waitid(P_PID, server, &info, WEXITED | WNOWAIT);
  else for (long used_ms; state_of(process->real_id, &used_ms) != 'Z';) usleep(50);
  return (struct header){.kind = ENDED, .number = info.si_code == CLD_EXITED ? info.si_status : -info.si_status};
}

/* Lets the process run, reports its notes, and returns the one that ends its turn. */
static struct note run_process(struct process *process, long *left_ms) {
  int control = controls[process - shared->processes];
  long used_ms = -1;
  send(control, "", 1, MSG_NOSIGNAL);
  while (*left_ms > 0) {
    struct pollfd watched[] = {{control, POLLIN, 0}, {printed, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
    if (poll(watched, 3, SLICE_MS) == 0) *left_ms -= counted_ms(process->real_id, &used_ms);
    if (watched[2].revents) leave(0);
    if (watched[1].revents) read_printed();
    if (output.end > MAX_OUTPUT) break;
    if (watched[0].revents == 0) continue;
    struct note note;
    int descriptor;
    if (receive_packet(control, &note, sizeof note, &descriptor) <= 0) return (struct note){.header = end_of(process)};
    if (note.header.kind >= WAITS) return note;
    if (note.header.kind == FORKED) controls[process_with(shared, note.header.id) - shared->processes] = check(descriptor, "fork");
    if (note.header.kind == LISTENS) add_channel(note.header.id = ++listener_count, check(descriptor, "listen"), true);
    report(note.header, note.text);
  }
  return (struct note){.header.kind = STUCK};
}

static void send_output(void) {
  while (output.start < output.end) {
    ssize_t size = write(notes, output.bytes + output.start, output.end - output.start);
    if (size > 0) output.start += size;
    else await(notes, POLLOUT);
  }
  output.start = output.end = 0;
}

/* The process runs again while it only waits for the keeper, so that the size of a socket's buffer takes no time. */
static void give_turn(struct header header) {
  struct process *process = process_with(shared, header.id);
  if (server == 0 || process == nullptr || process->has_ended) check(-1, "no such process");
  shared->wall_us = header.first;
  shared->monotonic_ns = header.second;
  long left_ms = header.number;
  for (int i = 0; i < channel_count; i++) channels[i].burst = 0;
  write_channels();
  struct note end;
  for (bool goes_on = true; goes_on;) {
    end = run_process(process, &left_ms);
    bool has_room = read_channels() && end.header.number > 0;
    goes_on = end.header.kind == WAITS && (write_channels() || has_room);
  }
  if (end.header.kind != WAITS && printed >= 0) read_printed();
  report(end.header, end.text);
  send_output();
}

static void obey(struct header header, char *bytes) {
  if (header.kind == START) return start_server(header, bytes);
  if (header.kind == KILL) return kill_server();
  if (header.kind == TURN) return give_turn(header);
  if (header.kind == CONNECT) return connect_client(header, bytes);
  if (header.kind == SIGNAL) {
    shared->processes[0].signals |= bit_of(header.number);
    return;
  }
  struct channel *channel = channel_with(header.id, false);
  if (channel == nullptr) return;
  if (header.kind == DATA) append(&channel->unwritten, bytes, header.size);
  if (header.kind == FINISH) channel->is_finishing = true;
  if (header.kind == RESUME) channel->is_held = false;
  if (header.kind == CLOSE) remove_channel(channel);
}

static int open_fifo(const char *name) {
  check(mkfifo(name, 0600), name);
  /* For both directions, so that neither side waits for the other to open it. */
  return check(open(name, O_RDWR | O_NONBLOCK | O_CLOEXEC), name);
}

/* A keeper locks its folder, and then makes `locked` in it. So a folder with `locked` and no lock is that of a killed keeper. */
static void remove_abandoned(void) {
  glob_t found;
  if (glob("../harness-server-*/locked", GLOB_NOSORT, nullptr, &found) != 0) return;
  for (size_t i = 0; i < found.gl_pathc; i++) {
    char *path = found.gl_pathv[i];
    *strrchr(path, '/') = 0;
    int other = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
    struct stat status;
    if (fstat(other, &status) == 0 && status.st_uid == getuid() && flock(other, LOCK_EX | LOCK_NB) == 0) remove_folder(path);
    close(other);
  }
  globfree(&found);
}

static void prepare(const char *library_path) {
  /* A signal for the harness's group or terminal must not prevent the clean-up. */
  for (int number = 1; number < NSIG; number++)
    if (number != SIGCHLD) signal(number, SIG_IGN);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max < MAX_FILES ? files.rlim_max : MAX_FILES;
  setrlimit(RLIMIT_NOFILE, &files);
  setrlimit(RLIMIT_CORE, &(struct rlimit){0});
  library = check(open(library_path, O_RDONLY | O_CLOEXEC), library_path);
  shared_file = check(syscall(SYS_memfd_create, "turns", 1 /* MFD_CLOEXEC */), "memfd_create");
  check(ftruncate(shared_file, sizeof *shared), "ftruncate");
  shared = mmap(nullptr, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, shared_file, 0);
  if (shared == MAP_FAILED) check(-1, "mmap");
  check(chdir(folder), folder);
  umask(077);
  check(chmod(".", 0711), "chmod");
  check(flock(open(".", O_RDONLY | O_CLOEXEC), LOCK_EX), "flock");
  check(mkdir("locked", 0700), "mkdir");
  remove_abandoned();
  commands = open_fifo("commands");
  notes = open_fifo("notes");
  check(mkdir("node", 0700), "mkdir");
}

int main(int count, char **arguments) {
  if (count != 3 || mkdir(arguments[1], 0711) < 0) return 1;
  folder = arguments[1];
  prepare(arguments[2]);
  for (;;) {
    await(commands, POLLIN);
    input.end += check(read(commands, reserve(&input, 1 << 16), 1 << 16), "read");
    for (struct header header; input.end - input.start >= sizeof header;) {
      memcpy(&header, input.bytes + input.start, sizeof header);
      if (input.end - input.start < sizeof header + header.size) break;
      obey(header, input.bytes + input.start + sizeof header);
      input.start += sizeof header + header.size;
    }
  }
}
