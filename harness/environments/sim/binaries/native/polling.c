/* poll, select and epoll. A thread that looks at an object is woken at its next change, and then looks again. */
#include "layer.h"

enum { NS_PER_MS = 1000000, ALWAYS = POLLERR | POLLHUP };

/* The buffer of an epoll object is a list of these. */
struct interest {
  struct object *object;
  long generation, seen;
  int fd;
  struct epoll_event event;
};

static long collect(struct object *epoll, struct epoll_event *events, int most);

void watch(struct object *object) {
  long index = self - node->threads;
  object->waiters[index / 64] |= 1UL << index % 64;
}

void changed(struct object *object) {
  object->changes++;
  for (int word = 0; word * 64 < node->thread_count; word++)
    for (uint64_t *bits = object->waiters + word; *bits; *bits &= *bits - 1)
      node->threads[word * 64 + __builtin_ctzl(*bits)].is_runnable = true;
}

static int events_of(struct object *object) {
  bool reads = true, writes = false;
  watch(object);
  switch (object->type) {
  case FILE_OBJECT: writes = true; break;
  case SIGNALS: reads = pending_signals() & object->value; break;
  case EPOLL: reads = collect(object, nullptr, 1); break;
  case COUNTER:
    reads = object->value;
    writes = object->value < UINT64_MAX - 1;
    break;
  case STREAM:
    reads = object->start < object->end || object->ready & POLLIN;
    writes = (object->state & WRITES_HERE && room_in(object)) || object->ready & POLLOUT;
  }
  return object->ready | (reads ? POLLIN | POLLRDNORM : 0) | (writes ? POLLOUT | POLLWRNORM : 0);
}

static long poll_for(struct pollfd *all, unsigned count, long ns) {
  long found = 0;
  if (count > MAX_FDS) return -EINVAL;
  for (struct pollfd *one = all; one < all + count; one++) {
    struct object *object = object_at(one->fd);
    if (object) one->revents = events_of(object) & (one->events | ALWAYS);
    else one->revents = one->fd < 0 ? 0 : POLLNVAL;
    found += one->revents != 0;
  }
  return found ? found : block_for(ns, 0);
}

/* Linux writes the time that is left back to the caller. */
static long with_time_left(long result, struct timespec *time) {
  if (time && self->call.is_retry) *time = timespec_of(MAX(0, self->deadline_ns - node->now_ns));
  return result;
}

long sys_poll(struct pollfd *all, unsigned count, int ms) { return poll_for(all, count, (long)ms * NS_PER_MS); }

long sys_ppoll(struct pollfd *all, unsigned count, struct timespec *time, uint64_t *mask) {
  if (is_bad_time(time)) return -EINVAL;
  mask_during_call(mask);
  return with_time_left(poll_for(all, count, ns_of(time)), time);
}

/* Counts the ready descriptors of a set, and can remove the others. */
static long ready_in(uint64_t *set, int count, int events, bool removes) {
  long found = 0;
  for (int fd = 0; set && fd < count; fd++) {
    uint64_t bit = 1UL << fd % 64;
    if (!(set[fd / 64] & bit)) continue;
    if (!object_at(fd)) return -EBADF;
    if (events_of(object_at(fd)) & events) found++;
    else if (removes) set[fd / 64] &= ~bit;
  }
  return found;
}

long sys_pselect6(int count, uint64_t *reads, uint64_t *writes, uint64_t *errors, struct timespec *time,
                  uint64_t **mask) {
  static const int EVENTS[] = {POLLIN | ALWAYS, POLLOUT | POLLERR, POLLPRI};
  uint64_t *sets[] = {reads, writes, errors};
  long found = 0;
  if (count < 0 || is_bad_time(time)) return -EINVAL;
  count = MIN(count, ROUND_UP(self->process->fd_end, 64));
  mask_during_call(mask ? *mask : nullptr);
  for (int i = 0; i < 3; i++) {
    long ready = ready_in(sets[i], count, EVENTS[i], false);
    if (ready < 0) return ready;
    found += ready;
  }
  if (!found && block_for(ns_of(time), 0)) return with_time_left(BLOCKS, time);
  for (int i = 0; i < 3; i++) ready_in(sets[i], count, EVENTS[i], true);
  return with_time_left(found, time);
}

long sys_select(int count, uint64_t *reads, uint64_t *writes, uint64_t *errors, struct timeval *time) {
  if (!time) return sys_pselect6(count, reads, writes, errors, nullptr, nullptr);
  struct timespec left = {time->tv_sec + time->tv_usec / 1000000, time->tv_usec % 1000000 * 1000};
  long result = sys_pselect6(count, reads, writes, errors, &left, nullptr);
  *time = (struct timeval){left.tv_sec, left.tv_nsec / 1000};
  return result;
}

/* Goes on behind the last reported entry, so that a short list of events starves no descriptor. */
static long collect(struct object *epoll, struct epoll_event *events, int most) {
  struct interest *all = (struct interest *)buffer_of(epoll);
  long found = 0, count = epoll->value, first = epoll->offset;
  watch(epoll);
  for (long i = 0; i < count && found < most; i++) {
    struct interest *one = all + (first + i) % count;
    if (one->object->generation != one->generation) continue;
    uint32_t ready = events_of(one->object) & one->event.events;
    long changes = one->object->changes + (one->object->type == SIGNALS ? self->process->signal_count : 0);
    if (!ready || (one->event.events & EPOLLET && one->seen == changes && one->object->type != EPOLL)) continue;
    if (!events) return 1;
    events[found++] = (struct epoll_event){ready, one->event.data};
    one->seen = changes;
    epoll->offset = one - all + 1;
    if (one->event.events & EPOLLONESHOT) one->event.events = 0;
  }
  return found;
}

/* Returns the end of the list if it is missing. Forgets closed objects on its way. */
static struct interest *find_interest(struct object *epoll, int fd) {
  struct interest *all = (struct interest *)buffer_of(epoll), *one = all;
  while (one < all + epoll->value) {
    if (one->object->generation != one->generation) *one = all[--epoll->value];
    else if (one->fd == fd && one->object == object_at(fd)) break;
    else one++;
  }
  return one;
}

static bool contains(const struct object *epoll, const struct object *object) {
  const struct interest *all = (struct interest *)buffer_of(epoll);
  for (const struct interest *one = all; epoll->type == EPOLL && one < all + epoll->value; one++)
    if (one->object->generation == one->generation && contains(one->object, object)) return true;
  return epoll == object;
}

long sys_epoll_ctl(int fd, int operation, int watched_fd, struct epoll_event *event) {
  struct object *epoll = object_at(fd), *object = object_at(watched_fd);
  if (!epoll || !object) return -EBADF;
  if (object->type == FILE_OBJECT) return -EPERM;
  if (epoll->type != EPOLL || epoll == object || operation < EPOLL_CTL_ADD || operation > EPOLL_CTL_MOD) return -EINVAL;
  if (contains(object, epoll)) return -ELOOP;
  struct interest *all = (struct interest *)buffer_of(epoll), *one = find_interest(epoll, watched_fd);
  bool is_known = one < all + epoll->value;
  if (is_known == (operation == EPOLL_CTL_ADD)) return is_known ? -EEXIST : -ENOENT;
  if (epoll->value == BUFFER_SIZE / sizeof *one) return gap("with more than % descriptors", epoll->value, ENOSPC);
  if (operation == EPOLL_CTL_DEL) *one = all[--epoll->value];
  else *one = (struct interest){object, object->generation, 0, watched_fd, {event->events | ALWAYS, event->data}};
  if (!epoll->value) epoll->offset = 0;
  epoll->value += !is_known;
  changed(epoll);
  return 0;
}

long sys_epoll_pwait2(int fd, struct epoll_event *events, int most, struct timespec *time, uint64_t *mask) {
  struct object *epoll = object_at(fd);
  if (!epoll) return -EBADF;
  if (epoll->type != EPOLL || most <= 0 || is_bad_time(time)) return -EINVAL;
  mask_during_call(mask);
  hold_during_call(epoll);
  long found = collect(epoll, events, most);
  return found ? found : block_for(ns_of(time), 0);
}

long sys_epoll_pwait(int fd, struct epoll_event *events, int most, int ms, uint64_t *mask) {
  struct timespec time = timespec_of((long)ms * NS_PER_MS);
  return sys_epoll_pwait2(fd, events, most, ms < 0 ? nullptr : &time, mask);
}

long sys_epoll_wait(int fd, struct epoll_event *events, int most, int ms) {
  return sys_epoll_pwait(fd, events, most, ms, nullptr);
}
