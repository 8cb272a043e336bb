// Clocks, sleeps and timers. A timer may be late by any time, but it is never early.
#include "show.h"
#include <sys/timerfd.h>

#define ONCE(time) (&(struct itimerspec){.it_value = time})
#define EVERY(time) (&(struct itimerspec){time, time})
#define HOUR MS(3600000)

static void clocks(void) {
  struct timespec now;
  for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_BOOTTIME; clock++) {
    SHOW(clock_getres(clock, &now) == 0 && now.tv_sec == 0 && now.tv_nsec > 0);
    SHOW(syscall(SYS_clock_gettime, clock, &now) == 0 && has_passed(clock, now));
  }
  SHOW(clock_gettime(99, &now));
  time_t before = time(NULL);
  struct timeval day;
  SHOW(gettimeofday(&day, NULL));
  SHOW(before <= day.tv_sec && has_passed(CLOCK_REALTIME, (struct timespec){day.tv_sec, day.tv_usec * 1000}));
}

static void sleeps(void) {
  SHOW(nanosleep(&MS(0), NULL));
  SHOW(nanosleep(&(struct timespec){0, 1000000000}, NULL));
  SHOW(nanosleep(&(struct timespec){-1, 0}, NULL));
  for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++) {
    struct timespec end = in_ms(clock, 3);
    SHOW_ERROR(clock_nanosleep(clock, 0, &MS(3), NULL));
    SHOW(has_passed(clock, end));
    end = in_ms(clock, 3);
    SHOW_ERROR(clock_nanosleep(clock, TIMER_ABSTIME, &end, NULL));
    SHOW(has_passed(clock, end));
    SHOW_ERROR(clock_nanosleep(clock, TIMER_ABSTIME, &MS(0), NULL));
  }
}

static void alarms(void) {
  struct itimerval state, soon = {.it_value = {0, 2000}};
  show_end(CHILD(setitimer(ITIMER_REAL, &soon, NULL), pause()));
  MUST(sigprocmask(SIG_BLOCK, only(SIGALRM), NULL));
  SHOW(alarm(3600));
  show_end(CHILD(SHOW(alarm(0))));
  SHOW(alarm(3600) > 3000);
  SHOW(setitimer(ITIMER_REAL, &soon, &state));
  SHOW(state.it_value.tv_sec > 3000 && state.it_value.tv_sec <= 3600);
  SHOW(sigwaitinfo(only(SIGALRM), NULL));
  SHOW(alarm(0));
  SHOW(setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {0, 1000000}}, NULL));
  SHOW(setitimer(ITIMER_REAL, &(struct itimerval){{0, 2000}, {0, 1}}, NULL));
  for (int i = 0; i < 3; i++) SHOW(sigwaitinfo(only(SIGALRM), NULL));
  SHOW(getitimer(ITIMER_REAL, &state));
  SHOW(state.it_interval.tv_usec);
  alarm(0);
}

static void posix_timers(void) {
  timer_t timer;
  siginfo_t info;
  struct itimerspec state;
  struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN, .sigev_value = {42}};
  MUST(sigprocmask(SIG_BLOCK, only(SIGRTMIN), NULL));
  MUST(timer_create(CLOCK_MONOTONIC, &event, &timer));
  SHOW(timer_settime(timer, 0, EVERY(HOUR), NULL));
  show_end(CHILD(SHOW(timer_gettime(timer, &state))));
  SHOW(timer_settime(timer, TIMER_ABSTIME, ONCE(in_ms(CLOCK_MONOTONIC, 2)), &state));
  SHOW(state.it_interval.tv_sec);
  SHOW(sigwaitinfo(only(SIGRTMIN), &info));
  SHOW(info.si_code == SI_TIMER);
  SHOW(info.si_value.sival_int);
  SHOW(timer_getoverrun(timer));
  SHOW(timer_gettime(timer, &state));
  SHOW(state.it_value.tv_sec + state.it_value.tv_nsec);
  SHOW(timer_settime(timer, 0, EVERY(MS(1)), NULL));
  SHOW(nanosleep(&MS(10), NULL));
  SHOW(sigwaitinfo(only(SIGRTMIN), &info));
  SHOW(info.si_overrun >= 5);
  SHOW(timer_delete(timer));
  SHOW(timer_delete(timer));
}

static long expirations(int fd) {
  long count;
  return read(fd, &count, sizeof count) == -1 ? -1 : count;
}

static void descriptors(void) {
  int fd = MUST(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK));
  struct itimerspec state;
  SHOW(expirations(fd));
  SHOW(timerfd_settime(fd, 0, ONCE(MS(2)), NULL));
  wait_for(fd, POLLIN);
  SHOW_STRING(events_of(fd));
  SHOW(read(fd, text, 4));
  SHOW(expirations(fd));
  SHOW(expirations(fd));
  SHOW(timerfd_settime(fd, TFD_TIMER_ABSTIME, ONCE(MS(1)), NULL));
  wait_for(fd, POLLIN);
  SHOW(timerfd_settime(fd, 0, ONCE(HOUR), NULL)); // This drops the expiration that was not read.
  SHOW(expirations(fd));
  SHOW(timerfd_gettime(fd, &state));
  SHOW(state.it_value.tv_sec > 3000 && state.it_value.tv_sec <= 3600);
  fd = MUST(timerfd_create(CLOCK_REALTIME, 0));
  struct timespec end = in_ms(CLOCK_REALTIME, 3);
  SHOW(timerfd_settime(fd, TFD_TIMER_ABSTIME, ONCE(end), NULL));
  SHOW(expirations(fd));
  SHOW(has_passed(CLOCK_REALTIME, end));
  SHOW(timerfd_settime(fd, 0, EVERY(MS(1)), NULL));
  SHOW(nanosleep(&MS(10), NULL));
  SHOW(expirations(fd) >= 10);
  SHOW(timerfd_settime(fd, 0, ONCE(MS(0)), NULL));
  SHOW(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 3));
}

int main(void) {
  RUN(clocks);
  RUN(sleeps);
  RUN(alarms);
  RUN(posix_timers);
  RUN(descriptors);
}
