/*
 * Runs the commands of the topology (script checks, trackers and notify commands) for the agent.
 *
 * lvs-run --sandboxed, lvs-run --unconfined
 *   Reads a request from standard input, runs the command, and writes a report to standard output. If standard input
 *   ends before the command does, the command's process group is terminated. A command therefore also ends if the agent
 *   dies. With --sandboxed, the command loses the agent's capabilities, and its process group is killed when it exits.
 *
 *   Request: a 32-bit big-endian length, followed by words that each end with NUL: the user, the group (or empty),
 *   "stdout" to capture standard output as well (or empty), the environment variables, an empty word, the program and
 *   its arguments.
 *   Report: "exit CODE LEFT" or "signal NUMBER LEFT" on one line, followed by the end of the command's output. LEFT is
 *   1 if the command left processes behind, and otherwise 0.
 *   During an upgrade, the agent and lvs-run can be of different releases, so these formats must stay compatible.
 *
 * lvs-run --listen SOCKET PROGRAM [ARGUMENTS]
 *   The main process of lvs-unconfined.service. Starts PROGRAM for each connection that root makes, with the connection
 *   as standard input and output. PROGRAM is lvs-run of the current release, so an upgrade needs no restart.
 *
 * lvs-run USER -- PROGRAM [ARGUMENTS]
 *   Runs a program with the capabilities of a sandboxed command, for tests by hand.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>

#include "run-as.h"
#include "start.h"

#define MAX_REQUEST_BYTES (4 << 20)
/* The delay between SIGTERM and SIGKILL. */
#define KILL_GRACE_MS 1000
/* After SIGTERM, the listener exits when no command has run for this long. */
#define IDLE_EXIT_MS 250

static char output[4000];
static size_t output_length;

static long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Returns a descriptor from which SIGCHLD and SIGTERM can be read. */
static int watch_signals(void) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGCHLD);
  sigaddset(&set, SIGTERM);
  sigprocmask(SIG_BLOCK, &set, NULL);
  int signals = signalfd(-1, &set, SFD_CLOEXEC);
  if (signals < 0) fail(125, "cannot watch", "signals");
  return signals;
}

static int read_signal(int signals) {
  struct signalfd_siginfo info;
  return read(signals, &info, sizeof info) == sizeof info ? (int)info.ssi_signo : 0;
}

/* Blocked and ignored signals are inherited, and a command expects neither. systemd ignores SIGPIPE. */
static void reset_signals(void) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  signal(SIGPIPE, SIG_DFL);
}

static void read_fully(void *buffer, size_t length) {
  for (size_t done = 0; done < length;) {
    ssize_t count = read(0, (char *)buffer + done, length - done);
    if (count == 0) errno = EPROTO;
    if (count <= 0) fail(125, "cannot read", "the request");
    done += (size_t)count;
  }
}

/* Fills in the command and sets the environment. Returns whether standard output must be captured. */
static int read_request(command *self) {
  uint32_t length;
  read_fully(&length, sizeof length);
  length = ntohl(length);
  errno = EPROTO;
  if (length > MAX_REQUEST_BYTES) fail(125, "cannot read", "the request");
  char *text = calloc(length + 1, 1), **words = calloc(length + 1, sizeof *words);
  if (text == NULL || words == NULL) fail(125, "cannot store", "the request");
  read_fully(text, length);
  size_t count = 0, index = 3;
  for (char *word = text; word < text + length; word += strlen(word) + 1) words[count++] = word;
  clearenv();
  for (; index < count && *words[index]; index++) putenv(words[index]);
  errno = EPROTO;
  if (index + 1 >= count) fail(125, "no program in", "the request");
  self->user = words[0];
  self->group = words[1];
  self->argv = words + index + 1;
  return *words[2] != 0;
}

/* Reads from the command's pipe and keeps the end of the output. Returns the result of read(2). */
static ssize_t collect_output(int from) {
  char chunk[sizeof output];
  ssize_t count = read(from, chunk, sizeof chunk);
  if (count <= 0) return count;
  size_t room = sizeof output - (size_t)count, kept = output_length < room ? output_length : room;
  memmove(output, output + output_length - kept, kept);
  memcpy(output + kept, chunk, (size_t)count);
  output_length = kept + (size_t)count;
  return count;
}

static pid_t start_command(const command *self, int to, int keeps_stdout) {
  pid_t pid = fork();
  if (pid < 0) fail(125, "cannot start", self->argv[0]);
  if (pid > 0) return pid;
  int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  if (dup2(to, 2) < 0 || dup2(null, 0) < 0 || dup2(keeps_stdout ? to : null, 1) < 0 || chdir("/") < 0 || setsid() < 0)
    fail(125, "cannot prepare", self->argv[0]);
  reset_signals();
  execute(self);
  return -1;
}

/* The process group does not exist until the command has called setsid(2). */
static void signal_command(pid_t pid, int number) {
  if (kill(-pid, number) < 0) kill(pid, number);
}

/* Waits until the command exits, and returns its wait status. Sets `is_terminated` if the command had to be ended. */
static int wait_for_command(pid_t pid, int from, int signals, int *is_terminated) {
  struct pollfd ready[] = {{signals, POLLIN, 0}, {from, POLLIN, 0}, {0, POLLIN, 0}};
  long kill_at = -1;
  for (;;) {
    int status;
    for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0;)
      if (ended == pid) return status;
    long left = kill_at - now_ms();
    if (kill_at >= 0 && left <= 0) {
      signal_command(pid, SIGKILL);
      kill_at = -1;
    }
    if (poll(ready, 3, kill_at < 0 ? -1 : (int)left) <= 0) continue;
    if (ready[1].revents && collect_output(from) == 0) ready[1].fd = -1;
    int must_end = (ready[0].revents && read_signal(signals) == SIGTERM) || ready[2].revents;
    if (!must_end || *is_terminated) continue;
    *is_terminated = 1;
    ready[2].fd = -1;
    signal_command(pid, SIGTERM);
    kill_at = now_ms() + KILL_GRACE_MS;
  }
}

static int has_children(void) {
  pid_t ended;
  while ((ended = waitpid(-1, NULL, WNOHANG)) > 0) continue;
  return ended == 0;
}

/* Reads what is left in the pipe, which holds 64 KiB. Returns whether a process still has the pipe open. */
static int collect_remaining_output(int from) {
  fcntl(from, F_SETFL, O_NONBLOCK);
  ssize_t count = 1;
  for (int reads = 0; count > 0 && reads < 20; reads++) count = collect_output(from);
  return count != 0;
}

/* Discards the output of a daemon that kept the pipe open. Without a reader, its next write would raise SIGPIPE. */
static void discard_output_in_background(int from) {
  if (fork() != 0) return;
  for (int descriptor = 0; descriptor <= 2; descriptor++) close(descriptor);
  reset_signals();
  fcntl(from, F_SETFL, 0);
  while (read(from, output, sizeof output) > 0) continue;
  _exit(0);
}

static int supervise(int is_sandboxed) {
  command self = {.is_sandboxed = is_sandboxed};
  int keeps_stdout = read_request(&self), signals = watch_signals(), is_terminated = 0, ends[2];
  signal(SIGPIPE, SIG_IGN);
  if (pipe2(ends, O_CLOEXEC) < 0) fail(125, "cannot create a pipe for", self.argv[0]);
  /* Without this mode, only root could open the pipe as /dev/stderr. */
  fchmod(ends[1], 0622);
  /* A subreaper becomes the parent of orphans, so it also notices a daemon that has left the process group. */
  prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
  pid_t pid = start_command(&self, ends[1], keeps_stdout);
  close(ends[1]);
  int status = wait_for_command(pid, ends[0], signals, &is_terminated);
  int has_left_processes = has_children();
  if (has_left_processes && (is_sandboxed || is_terminated)) kill(-pid, SIGKILL);
  if (collect_remaining_output(ends[0])) discard_output_in_background(ends[0]);
  char report[32 + sizeof output];
  int length = snprintf(report, 32, "%s %d %d\n", WIFEXITED(status) ? "exit" : "signal",
                        WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status), has_left_processes);
  memcpy(report + length, output, output_length);
  return write(1, report, (size_t)length + output_length) < 0;
}

static int open_listener(const char *path) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  errno = ENAMETOOLONG;
  if (strlen(path) >= sizeof address.sun_path) fail(1, "cannot listen on", path);
  strcpy(address.sun_path, path);
  int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  unlink(path);
  mode_t mask = umask(0177);
  if (bind(listener, (struct sockaddr *)&address, sizeof address) < 0 || listen(listener, SOMAXCONN) < 0)
    fail(1, "cannot listen on", path);
  umask(mask);
  return listener;
}

static void serve_connection(int listener, char **argv) {
  int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
  if (connection < 0) return;
  struct ucred peer;
  socklen_t size = sizeof peer;
  if (getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == 0 && fork() == 0) {
    reset_signals();
    if (dup2(connection, 0) >= 0 && dup2(connection, 1) >= 0) execv(argv[0], argv);
    fail(126, "cannot run", argv[0]);
  }
  close(connection);
}

/* After SIGTERM, the listener still serves commands that follow each other closely, such as `stop` and then `any`. */
static int serve(const char *path, char **argv) {
  int signals = watch_signals(), listener = open_listener(path), is_stopping = 0;
  struct pollfd ready[] = {{signals, POLLIN, 0}, {listener, POLLIN, 0}};
  for (;;) {
    int is_busy = has_children();
    int count = poll(ready, 2, is_stopping && !is_busy ? IDLE_EXIT_MS : -1);
    if (count == 0) break;
    if (count < 0) continue;
    if (ready[0].revents && read_signal(signals) == SIGTERM) is_stopping = 1;
    if (ready[1].revents) serve_connection(listener, argv);
  }
  unlink(path);
  return 0;
}

int main(int argc, char **argv, char **environment) {
  (void)environment;
  if (argc == 2 && strcmp(argv[1], "--sandboxed") == 0) return supervise(1);
  if (argc == 2 && strcmp(argv[1], "--unconfined") == 0) return supervise(0);
  if (argc >= 4 && strcmp(argv[1], "--listen") == 0) return serve(argv[2], argv + 3);
  unsetenv("HOME");
  if (argc >= 4 && strcmp(argv[2], "--") == 0) execute(&(command){argv[1], "", 1, argv + 3});
  dprintf(2, "usage: lvs-run USER -- PROGRAM [ARGUMENTS]\n");
  return 125;
}
