/*
 * stdio SOCKETPATH: copies standard input to a Unix stream socket, and the socket to standard output, until the socket
 * closes. End of input half-closes the socket. This is `lvs-agent stdio`, the remote end of lvsctl's requests over SSH.
 * It is written in C because starting Node takes a second on a small host.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "start.h"

/* The buffer for one direction: data read from `from` and not yet written to `to`. */
typedef struct {
  int from, to;
  size_t start, end;
  int ended;
  char data[65536];
} pump;

static pump to_agent, from_agent;

static int fail(const char *what, const char *path) {
  dprintf(2, "lvs-agent stdio: %s %s: %s\n", what, path, strerror(errno));
  return 1;
}

/*
 * Writes without blocking, because a blocked write would also stop the other direction. For a socket (sshd uses socket
 * pairs), MSG_DONTWAIT prevents blocking. For a pipe, poll guarantees room for 4096 bytes.
 */
static ssize_t write_nonblocking(int to, const char *data, size_t length) {
  ssize_t sent = send(to, data, length, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0 && errno == ENOTSOCK) sent = write(to, data, length < 4096 ? length : 4096);
  return sent;
}

static short poll_events(const pump *self, int side) {
  if (side == self->to) return self->end > self->start ? POLLOUT : 0;
  return self->end == self->start && !self->ended ? POLLIN : 0;
}

/* Reads the available input into the buffer. Returns -1 on a fatal error. */
static int fill(pump *self) {
  ssize_t count = read(self->from, self->data, sizeof self->data);
  if (count < 0) return errno == EINTR || errno == EAGAIN ? 0 : -1;
  self->start = 0;
  self->end = (size_t)count;
  self->ended = count == 0;
  return 0;
}

static int drain(pump *self) {
  ssize_t sent = write_nonblocking(self->to, self->data + self->start, self->end - self->start);
  if (sent < 0) return errno == EINTR || errno == EAGAIN ? 0 : -1;
  self->start += (size_t)sent;
  return 0;
}

static int copy(int agent) {
  to_agent.from = 0, to_agent.to = agent;
  from_agent.from = agent, from_agent.to = 1;
  for (;;) {
    /*
     * Replace each descriptor that has nothing to wait for with -1, which poll ignores. Otherwise poll would return
     * immediately every time after that descriptor has hung up.
     */
    struct pollfd ready[] = {
        {poll_events(&to_agent, 0) ? 0 : -1, POLLIN, 0},
        {poll_events(&to_agent, agent) || poll_events(&from_agent, agent) ? agent : -1, poll_events(&to_agent, agent) | poll_events(&from_agent, agent), 0},
        {poll_events(&from_agent, 1) ? 1 : -1, POLLOUT, 0},
    };
    if (poll(ready, 3, -1) < 0 && errno != EINTR) return 1;
    if (ready[2].revents && drain(&from_agent) < 0) return 1;
    if (ready[1].revents & (POLLIN | POLLHUP | POLLERR) && poll_events(&from_agent, agent) && fill(&from_agent) < 0) return 1;
    if (ready[1].revents & (POLLOUT | POLLERR) && poll_events(&to_agent, agent) && drain(&to_agent) < 0) return 1;
    if (ready[0].revents && fill(&to_agent) < 0) return 1;
    if (ready[0].revents && to_agent.ended) shutdown(agent, SHUT_WR);
    if (from_agent.ended) return 0;
  }
}

int main(int argc, char **argv, char **environment) {
  (void)environment;
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (argc != 2 || strlen(argv[1]) >= sizeof address.sun_path) {
    dprintf(2, "usage: stdio SOCKETPATH\n");
    return 5;
  }
  strcpy(address.sun_path, argv[1]);
  int agent = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (agent < 0) return fail("cannot create a socket for", argv[1]);
  if (connect(agent, (struct sockaddr *)&address, sizeof address) < 0) return fail("cannot connect to", argv[1]);
  return copy(agent);
}
