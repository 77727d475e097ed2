/*
 * twin COMMAND [ARGUMENT]…: runs two processes of COMMAND, one active and one loaded as a standby. When the active
 * process dies, the standby takes over immediately, so a program that takes a second to start is down for only
 * milliseconds.
 *
 * The standard input of each process is a socket. A process writes `r` to it when it has loaded, and then waits. It
 * receives `g` when it is activated, which happens only after the previous process has been reaped, so two are never
 * active at once. The standby runs at normal priority, so that loading does not disturb the active process. On
 * activation it gets the scheduling policy that twin was started with (allowed by LimitRTPRIO in the unit).
 *
 * SIGHUP loads a new standby from the current COMMAND (an upgrade), and sends SIGTERM to the active process once the
 * standby is ready. SIGTERM and SIGINT stop the active process, and twin exits with it.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "start.h"

/* The delay between the exit of a process and the next start. It doubles each time a process dies while loading. */
enum { PAUSE_MS = 100, LONGEST_PAUSE_MS = 5000 };

/* KILLED: killed by twin, but not reaped yet. */
typedef enum { NONE, LOADING, WAITING, WORKING, ENDING } stage;

typedef struct {
  pid_t pid;
  /* The parent's end of the socket that is the process's standard input. */
  int link;
  stage stage;
} process;

static process twins[2];
static char **command;
/* The scheduling policy and priority that twin was started with. The active process gets them. */
static int policy;
static struct sched_param priority;
static int failures;
static long long start_at;
static bool is_stopping, is_renewing;
static int result;

static long long now_ms(void) {
  struct timespec at;
  clock_gettime(CLOCK_MONOTONIC, &at);
  return at.tv_sec * 1000LL + at.tv_nsec / 1000000;
}

static process *at_stage(stage wanted) {
  for (int index = 0; index < 2; index++)
    if (twins[index].stage == wanted) return &twins[index];
  return NULL;
}

static void become(int link, bool is_spare, const sigset_t *before) {
  struct sched_param ordinary = {0};
  if (is_spare) sched_setscheduler(0, SCHED_OTHER, &ordinary);
  /* Die with the parent, because without twin nothing ensures that only one process is active. */
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  sigprocmask(SIG_SETMASK, before, NULL);
  dup2(link, 0);
  execvp(command[0], command);
  dprintf(2, "<3>cannot start %s: %s\n", command[0], strerror(errno));
  _exit(127);
}

static void start(process *self, const sigset_t *before) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0) return;
  pid_t pid = fork();
  if (pid == 0) become(ends[1], at_stage(WORKING) != NULL, before);
  close(ends[1]);
  if (pid < 0) {
    close(ends[0]);
    start_at = now_ms() + LONGEST_PAUSE_MS;
    return;
  }
  *self = (process){pid, ends[0], LOADING};
}

/* Sets every thread, because threads that V8 has already created do not inherit the change. */
static void give_priority(pid_t pid) {
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/task", pid);
  DIR *tasks = policy == SCHED_OTHER ? NULL : opendir(path);
  if (tasks == NULL) return;
  for (struct dirent *one; (one = readdir(tasks)) != NULL;)
    if (one->d_name[0] != '.' && sched_setscheduler(atoi(one->d_name), policy, &priority) < 0)
      dprintf(2, "<4>no real-time priority for %s: %s\n", one->d_name, strerror(errno));
  closedir(tasks);
}

static void end(process *self) {
  self->stage = ENDING;
  kill(self->pid, SIGKILL);
}

static void give_turn(process *self) {
  give_priority(self->pid);
  if (send(self->link, "g", 1, MSG_NOSIGNAL) == 1) self->stage = WORKING;
  else end(self);
}

static void listen_to(process *self) {
  char word;
  ssize_t got = recv(self->link, &word, 1, MSG_DONTWAIT);
  if (got < 0) return;
  if (got == 1 && word == 'r' && self->stage == LOADING) {
    self->stage = WAITING;
    failures = 0;
  }
  if (got > 0) return;
  /*
   * The socket was closed. A standby can no longer be activated, so kill it. The active process does not need the
   * socket.
   */
  close(self->link);
  self->link = -1;
  if (self->stage == WAITING) end(self);
  if (self->stage == LOADING) kill(self->pid, SIGKILL);
}

static void reap(void) {
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    for (int index = 0; index < 2; index++) {
      process *self = &twins[index];
      if (self->stage == NONE || self->pid != pid) continue;
      if (self->stage == WORKING) {
        is_renewing = false;
        result = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
      } else if (is_renewing && self->stage == LOADING) {
        is_renewing = false;
        dprintf(2, "<3>the new process ended before it was ready (status %d); the old one goes on\n", status);
      }
      if (self->stage == LOADING) failures += failures < 6;
      long long pause = PAUSE_MS << failures;
      start_at = now_ms() + (pause < LONGEST_PAUSE_MS ? pause : LONGEST_PAUSE_MS);
      if (self->link >= 0) close(self->link);
      *self = (process){0, -1, NONE};
    }
  }
}

static void end_spare(void) {
  process *spare = at_stage(WAITING) ? at_stage(WAITING) : at_stage(LOADING);
  if (spare != NULL) end(spare);
}

static void on_signal(int number) {
  process *working = at_stage(WORKING);
  switch (number) {
    case SIGHUP:
      /* Without an active process there is nothing to replace: the next one to load is already the new version. */
      is_renewing = working != NULL && !is_stopping;
      end_spare();
      start_at = 0;
      break;
    case SIGTERM:
    case SIGINT:
      is_stopping = true;
      end_spare();
      if (working != NULL) kill(working->pid, SIGTERM);
      break;
  }
}

/* Takes the next step for the current state. Returns the poll timeout in ms, or -1 for no timeout. */
static int settle(const sigset_t *before) {
  process *working = at_stage(WORKING), *waiting = at_stage(WAITING), *loading = at_stage(LOADING);
  if (is_stopping) return -1;
  if (working == NULL && waiting != NULL) {
    give_turn(waiting);
    return 0;
  }
  if (is_renewing && waiting != NULL) {
    /* The standby is activated when this process has exited. */
    kill(working->pid, SIGTERM);
    is_renewing = false;
    return -1;
  }
  if (waiting != NULL || loading != NULL || at_stage(ENDING) != NULL) return -1;
  long long left = start_at - now_ms();
  if (left > 0) return (int)left;
  start(at_stage(NONE), before);
  return 0;
}

static bool is_over(void) {
  return is_stopping && twins[0].stage == NONE && twins[1].stage == NONE;
}

int main(int argc, char **argv, char **environment) {
  (void)environment;
  if (argc < 2) {
    dprintf(2, "usage: twin COMMAND [ARGUMENT]...\n");
    return 5;
  }
  command = argv + 1;
  twins[0].link = twins[1].link = -1;
  policy = sched_getscheduler(0);
  sched_getparam(0, &priority);
  sigset_t heard, before;
  sigemptyset(&heard);
  for (const int *one = (const int[]){SIGCHLD, SIGHUP, SIGTERM, SIGINT, 0}; *one; one++) sigaddset(&heard, *one);
  sigprocmask(SIG_BLOCK, &heard, &before);
  int signals = signalfd(-1, &heard, SFD_CLOEXEC | SFD_NONBLOCK);
  if (signals < 0) return 1;
  while (!is_over()) {
    int timeout = settle(&before);
    struct pollfd ready[] = {{signals, POLLIN, 0}, {twins[0].link, POLLIN, 0}, {twins[1].link, POLLIN, 0}};
    if (poll(ready, 3, timeout) < 0 && errno != EINTR) return 1;
    for (int index = 0; index < 2; index++)
      if (ready[index + 1].revents) listen_to(&twins[index]);
    struct signalfd_siginfo told;
    bool is_child = false;
    while (read(signals, &told, sizeof told) == sizeof told) {
      if (told.ssi_signo == SIGCHLD) is_child = true;
      else on_signal((int)told.ssi_signo);
    }
    if (is_child) reap();
  }
  return result;
}
