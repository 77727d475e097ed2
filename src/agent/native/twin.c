/*
 * twin COMMAND [ARGUMENT]…: runs two processes of COMMAND. One is active, and the other is loaded and waits as a
 * standby. When the active process dies, the standby takes over immediately. A program that takes a second to start is
 * therefore down for only milliseconds.
 *
 * The standard input of each process is a socket. A process writes `r` to the socket when it has loaded, and then
 * waits. The process receives `g` when it is activated. This happens only after the previous process has been reaped,
 * so two processes are never active at once. A process loads at normal priority, so that it delays neither the active
 * process nor the kernel threads that forward packets. On activation, it gets twin's own scheduling policy.
 *
 * If LVS_REALTIME_PRIORITY is set, twin asks for that real-time priority (allowed by LimitRTPRIO in the unit), and goes
 * on without it if the kernel refuses. With CPUSchedulingPolicy in the unit, a refusal would prevent the start.
 *
 * SIGHUP loads a new standby from the current COMMAND (an upgrade), and sends SIGTERM to the active process once the
 * standby is ready. SIGTERM and SIGINT stop the active process, and twin then exits too.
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

#include "parse-number.h"
#include "start.h"

/* The delay between the exit of a process and the next start. It doubles each time a process dies while loading. */
enum { RESTART_DELAY_MS = 100, MAX_RESTART_DELAY_MS = 5000 };

/*
 * The life cycle stages of a child process. KILLED means that twin has killed the process but has not reaped it yet.
 */
typedef enum { NONE, LOADING, STANDBY, ACTIVE, KILLED } stage;

typedef struct {
  pid_t pid;
  /* The parent's end of the socket that is the process's standard input. */
  int link;
  stage stage;
} process;

static process processes[2];
static char **command;
/* The scheduling policy and priority of twin. The active process gets them. */
static int policy;
static struct sched_param priority;
static int failures;
static long long start_at;
static bool is_stopping, is_upgrading;
static int exit_code;

static long long now_ms(void) {
  struct timespec at;
  clock_gettime(CLOCK_MONOTONIC, &at);
  return at.tv_sec * 1000LL + at.tv_nsec / 1000000;
}

static process *find_process(stage wanted) {
  for (int index = 0; index < 2; index++)
    if (processes[index].stage == wanted) return &processes[index];
  return NULL;
}

static void exec_child(int link, const sigset_t *old_mask) {
  struct sched_param normal = {0};
  sched_setscheduler(0, SCHED_OTHER, &normal);
  /*
   * Make the kernel kill this child when its parent (the twin program) dies. Without the parent, nothing ensures that
   * only one process is active.
   */
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  sigprocmask(SIG_SETMASK, old_mask, NULL);
  dup2(link, 0);
  execvp(command[0], command);
  dprintf(2, "<3>cannot start %s: %s\n", command[0], strerror(errno));
  _exit(127);
}

static void start_process(process *self, const sigset_t *old_mask) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0) {
    start_at = now_ms() + MAX_RESTART_DELAY_MS;
    return;
  }
  pid_t pid = fork();
  if (pid == 0) exec_child(ends[1], old_mask);
  close(ends[1]);
  if (pid < 0) {
    close(ends[0]);
    start_at = now_ms() + MAX_RESTART_DELAY_MS;
    return;
  }
  *self = (process){pid, ends[0], LOADING};
}

/*
 * Sets the scheduling priority of every thread of a process. Each thread is set separately, because threads that V8 has
 * already created do not inherit the change.
 */
static void set_priority(pid_t pid) {
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/task", pid);
  DIR *tasks = policy == SCHED_OTHER ? NULL : opendir(path);
  if (tasks == NULL) return;
  for (struct dirent *task; (task = readdir(tasks)) != NULL;)
    if (task->d_name[0] != '.' && sched_setscheduler(parse_number(task->d_name), policy, &priority) < 0)
      dprintf(2, "<4>cannot set real-time priority for thread %s: %s\n", task->d_name, strerror(errno));
  closedir(tasks);
}

static void kill_process(process *self) {
  self->stage = KILLED;
  kill(self->pid, SIGKILL);
}

static void activate(process *self) {
  set_priority(self->pid);
  if (send(self->link, "g", 1, MSG_NOSIGNAL) == 1) self->stage = ACTIVE;
  else kill_process(self);
}

static void read_link(process *self) {
  char byte;
  ssize_t length = recv(self->link, &byte, 1, MSG_DONTWAIT);
  if (length < 0) return;
  if (length == 1 && byte == 'r' && self->stage == LOADING) {
    self->stage = STANDBY;
    failures = 0;
  }
  if (length > 0) return;
  /*
   * The socket was closed. If the process is a standby, it can no longer be activated, so kill it. An active process
   * does not need the socket.
   */
  close(self->link);
  self->link = -1;
  if (self->stage == STANDBY) kill_process(self);
  if (self->stage == LOADING) kill(self->pid, SIGKILL);
}

static void reap(void) {
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    for (int index = 0; index < 2; index++) {
      process *self = &processes[index];
      if (self->stage == NONE || self->pid != pid) continue;
      if (self->stage == ACTIVE) {
        is_upgrading = false;
        exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
      } else if (is_upgrading && self->stage == LOADING) {
        is_upgrading = false;
        dprintf(2, "<3>the new process exited before it was ready (status %d); the old process keeps running\n", status);
      }
      if (self->stage == LOADING) failures += failures < 6;
      long long delay = RESTART_DELAY_MS << failures;
      start_at = now_ms() + (delay < MAX_RESTART_DELAY_MS ? delay : MAX_RESTART_DELAY_MS);
      if (self->link >= 0) close(self->link);
      *self = (process){0, -1, NONE};
    }
  }
}

static void kill_standby(void) {
  process *standby = find_process(STANDBY) ? find_process(STANDBY) : find_process(LOADING);
  if (standby != NULL) kill_process(standby);
}

static void on_signal(int number) {
  process *active = find_process(ACTIVE);
  switch (number) {
    case SIGHUP:
      /*
       * An upgrade must replace the active child process only if there is one. Otherwise the next child that starts
       * runs the new version anyway.
       */
      is_upgrading = active != NULL && !is_stopping;
      kill_standby();
      start_at = 0;
      break;
    case SIGTERM:
    case SIGINT:
      is_stopping = true;
      kill_standby();
      if (active != NULL) kill(active->pid, SIGTERM);
      break;
  }
}

/*
 * Starts, activates or stops a child process as needed, so that one child is active and a second one waits as a
 * preloaded spare. Returns the poll timeout in ms, or -1 for no timeout.
 */
static int reconcile(const sigset_t *old_mask) {
  process *active = find_process(ACTIVE), *standby = find_process(STANDBY), *loading = find_process(LOADING);
  if (is_stopping) return -1;
  if (active == NULL && standby != NULL) {
    activate(standby);
    return 0;
  }
  if (is_upgrading && standby != NULL) {
    /*
     * To upgrade, stop the active process. The preloaded spare process, which runs the new version, is activated once
     * the active one has exited.
     */
    kill(active->pid, SIGTERM);
    is_upgrading = false;
    return -1;
  }
  if (standby != NULL || loading != NULL || find_process(KILLED) != NULL) return -1;
  long long remaining = start_at - now_ms();
  if (remaining > 0) return (int)remaining;
  start_process(find_process(NONE), old_mask);
  return 0;
}

static void request_realtime_priority(void) {
  const char *text = getenv("LVS_REALTIME_PRIORITY");
  if (text == NULL) return;
  struct sched_param wanted = {.sched_priority = parse_number(text)};
  if (sched_setscheduler(0, SCHED_RR, &wanted) < 0)
    dprintf(2, "<4>running without real-time priority: %s\n", strerror(errno));
}

static bool is_finished(void) {
  return is_stopping && processes[0].stage == NONE && processes[1].stage == NONE;
}

int main(int argc, char **argv, char **environment) {
  (void)environment;
  if (argc < 2) {
    dprintf(2, "usage: twin COMMAND [ARGUMENT]...\n");
    return 5;
  }
  command = argv + 1;
  processes[0].link = processes[1].link = -1;
  request_realtime_priority();
  policy = sched_getscheduler(0);
  sched_getparam(0, &priority);
  sigset_t handled, old_mask;
  sigemptyset(&handled);
  for (const int *number = (const int[]){SIGCHLD, SIGHUP, SIGTERM, SIGINT, 0}; *number; number++)
    sigaddset(&handled, *number);
  sigprocmask(SIG_BLOCK, &handled, &old_mask);
  int signals = signalfd(-1, &handled, SFD_CLOEXEC | SFD_NONBLOCK);
  if (signals < 0) return 1;
  while (!is_finished()) {
    int timeout = reconcile(&old_mask);
    struct pollfd ready[] = {{signals, POLLIN, 0}, {processes[0].link, POLLIN, 0}, {processes[1].link, POLLIN, 0}};
    if (poll(ready, 3, timeout) < 0 && errno != EINTR) return 1;
    for (int index = 0; index < 2; index++)
      if (ready[index + 1].revents) read_link(&processes[index]);
    struct signalfd_siginfo info;
    bool is_child = false;
    while (read(signals, &info, sizeof info) == sizeof info) {
      if (info.ssi_signo == SIGCHLD) is_child = true;
      else on_signal((int)info.ssi_signo);
    }
    if (is_child) reap();
  }
  return exit_code;
}
