/*
 * rawio: a Node-API addon in plain C for the system calls that Node lacks. Every call is non-blocking and returns a
 * number >= 0 or -errno; nothing throws for an errno. Addresses, options and protocols are handled in TypeScript: see
 * kernel/rawio.ts for the types and kernel/linux-abi.ts for the constants.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <linux/filter.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#define NAPI_VERSION 8
#include <node_api.h>
#include <uv.h>

#define MAX_ARGS 5
#define MAX_READY 64

typedef struct {
  void *data;
  size_t length;
} bytes;

static napi_value to_number(napi_env env, int64_t value) {
  napi_value result;
  napi_create_int64(env, value, &result);
  return result;
}

/* Converts a system call's result to a JavaScript number: the result, or -errno. */
static napi_value syscall_result(napi_env env, ssize_t result) {
  return to_number(env, result < 0 ? -errno : result);
}

static int get_int(napi_env env, napi_value value) {
  int32_t result = 0;
  return napi_get_value_int32(env, value, &result) == napi_ok ? result : -1;
}

/* Returns the memory of a Uint8Array, Buffer or Int32Array, or an empty range for null and undefined. */
static bytes get_bytes(napi_env env, napi_value value) {
  bytes result = {NULL, 0};
  napi_typedarray_type type;
  bool is_array = false;
  if (napi_is_typedarray(env, value, &is_array) != napi_ok || !is_array) return result;
  napi_get_typedarray_info(env, value, &type, &result.length, &result.data, NULL, NULL);
  if (type == napi_int32_array) result.length *= 4;
  return result;
}

#define CALL(name)                                               \
  static napi_value name(napi_env env, napi_callback_info info) { \
    napi_value args[MAX_ARGS];                                    \
    size_t count = MAX_ARGS;                                      \
    napi_get_cb_info(env, info, &count, args, NULL, NULL);
#define END }
#define INT(n) get_int(env, args[n])
#define MEM(n) get_bytes(env, args[n])

/* socket(domain, type, protocol) */
CALL(rawio_socket)
  return syscall_result(env, socket(INT(0), INT(1) | SOCK_CLOEXEC | SOCK_NONBLOCK, INT(2)));
END

/* bind(fd, sockaddr) */
CALL(rawio_bind)
  bytes address = MEM(1);
  return syscall_result(env, bind(INT(0), address.data, address.length));
END

/* connect(fd, sockaddr): usually returns -EINPROGRESS */
CALL(rawio_connect)
  bytes address = MEM(1);
  return syscall_result(env, connect(INT(0), address.data, address.length));
END

/* getsockname(fd, into): returns the address length */
CALL(rawio_getsockname)
  bytes into = MEM(1);
  socklen_t length = into.length;
  int result = getsockname(INT(0), into.data, &length);
  return syscall_result(env, result < 0 ? result : (ssize_t)length);
END

/* setsockopt(fd, level, name, value) */
CALL(rawio_setsockopt)
  bytes value = MEM(3);
  return syscall_result(env, setsockopt(INT(0), INT(1), INT(2), value.data, value.length));
END

/* attachFilter(fd, program): the program is an array of struct sock_filter */
CALL(rawio_attach_filter)
  bytes code = MEM(1);
  struct sock_fprog program = {code.length / sizeof(struct sock_filter), code.data};
  return syscall_result(env, setsockopt(INT(0), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program));
END

/* getsockopt(fd, level, name, into): returns the value length */
CALL(rawio_getsockopt)
  bytes into = MEM(3);
  socklen_t length = into.length;
  int result = getsockopt(INT(0), INT(1), INT(2), into.data, &length);
  return syscall_result(env, result < 0 ? result : (ssize_t)length);
END

/* sendmsg(fd, data, sockaddr | null, control | null, flags): returns the bytes sent */
CALL(rawio_sendmsg)
  bytes data = MEM(1), address = MEM(2), control = MEM(3);
  struct iovec part = {data.data, data.length};
  struct msghdr message = {address.data, address.length, &part, 1, control.data, control.length, 0};
  return syscall_result(env, sendmsg(INT(0), &message, INT(4) | MSG_NOSIGNAL | MSG_DONTWAIT));
END

/* Indices into the metadata array of recvmsg. Keep them in sync with META in rawio.ts. */
enum { META_ADDRESS_LENGTH, META_FLAGS, META_TTL, META_IFINDEX, META_TOS, META_DESTINATION_LENGTH, META_DESTINATION, META_SIZE = META_DESTINATION + 4 };

static void read_control(struct msghdr *message, int32_t *meta) {
  for (struct cmsghdr *header = CMSG_FIRSTHDR(message); header != NULL; header = CMSG_NXTHDR(message, header)) {
    void *data = CMSG_DATA(header);
    if (header->cmsg_level == IPPROTO_IP && header->cmsg_type == IP_TTL) memcpy(&meta[META_TTL], data, 4);
    if (header->cmsg_level == IPPROTO_IP && header->cmsg_type == IP_TOS) meta[META_TOS] = *(uint8_t *)data;
    if (header->cmsg_level == IPPROTO_IP && header->cmsg_type == IP_PKTINFO) {
      struct in_pktinfo *packet = data;
      meta[META_IFINDEX] = packet->ipi_ifindex;
      meta[META_DESTINATION_LENGTH] = 4;
      memcpy(&meta[META_DESTINATION], &packet->ipi_addr, 4);
    }
    if (header->cmsg_level == IPPROTO_IPV6 && header->cmsg_type == IPV6_HOPLIMIT) memcpy(&meta[META_TTL], data, 4);
    if (header->cmsg_level == IPPROTO_IPV6 && header->cmsg_type == IPV6_TCLASS) memcpy(&meta[META_TOS], data, 4);
    if (header->cmsg_level == IPPROTO_IPV6 && header->cmsg_type == IPV6_PKTINFO) {
      struct in6_pktinfo *packet = data;
      meta[META_IFINDEX] = packet->ipi6_ifindex;
      meta[META_DESTINATION_LENGTH] = 16;
      memcpy(&meta[META_DESTINATION], &packet->ipi6_addr, 16);
    }
  }
}

/*
 * recvmsg(fd, into, sockaddr | null, meta Int32Array | null, flags): returns the bytes received. Missing meta fields
 * are -1. MSG_CMSG_CLOEXEC is not set: packet sockets reject it, and no descriptors are ever passed to this process.
 */
CALL(rawio_recvmsg)
  bytes into = MEM(1), address = MEM(2), meta = MEM(3);
  char control[512] __attribute__((aligned(8)));
  struct iovec part = {into.data, into.length};
  struct msghdr message = {address.data, address.length, &part, 1, control, sizeof control, 0};
  ssize_t result = recvmsg(INT(0), &message, INT(4) | MSG_DONTWAIT);
  if (result >= 0 && meta.length >= META_SIZE * sizeof(int32_t)) {
    int32_t *fields = meta.data;
    memset(fields, 0xff, META_SIZE * sizeof(int32_t));
    fields[META_ADDRESS_LENGTH] = message.msg_namelen;
    fields[META_FLAGS] = message.msg_flags;
    fields[META_DESTINATION_LENGTH] = 0;
    read_control(&message, fields);
  }
  return syscall_result(env, result);
END

CALL(rawio_close)
  return syscall_result(env, close(INT(0)));
END

/* ifIndex(name): returns the index of the network interface */
CALL(rawio_if_index)
  char name[IF_NAMESIZE + 1];
  size_t length = 0;
  if (napi_get_value_string_utf8(env, args[0], name, sizeof name, &length) != napi_ok || length >= IF_NAMESIZE)
    return to_number(env, -ENODEV);
  unsigned int index = if_nametoindex(name);
  return to_number(env, index == 0 ? -errno : (int64_t)index);
END

/* ifMac(fd, name, into): writes the MAC address of the network interface to `into` */
CALL(rawio_if_mac)
  char name[IF_NAMESIZE + 1];
  size_t length = 0;
  bytes into = MEM(2);
  struct ifreq request = {0};
  if (napi_get_value_string_utf8(env, args[1], name, sizeof name, &length) != napi_ok || length >= IF_NAMESIZE)
    return to_number(env, -ENODEV);
  memcpy(request.ifr_name, name, length);
  if (ioctl(INT(0), SIOCGIFHWADDR, &request) < 0) return to_number(env, -errno);
  if (request.ifr_hwaddr.sa_family != ARPHRD_ETHER || into.length < IFHWADDRLEN) return to_number(env, -EINVAL);
  memcpy(into.data, request.ifr_hwaddr.sa_data, IFHWADDRLEN);
  return to_number(env, 0);
END

/* A watched descriptor. It is freed in libuv's close callback, when libuv no longer uses it. */
typedef struct {
  uv_poll_t handle;
  napi_env env;
  napi_ref callback;
  napi_async_cleanup_hook_handle hook;
  int events;
  bool stopped;
} watch;

static void on_closed(uv_handle_t *handle) {
  watch *self = handle->data;
  napi_remove_async_cleanup_hook(self->hook);
  free(self);
}

static void stop(watch *self) {
  if (self->stopped) return;
  self->stopped = true;
  napi_delete_reference(self->env, self->callback);
  uv_close((uv_handle_t *)&self->handle, on_closed);
}

/* Called if the Node environment (a worker or the process) exits while the watch is open. */
static void on_cleanup(napi_async_cleanup_hook_handle hook, void *data) {
  (void)hook;
  stop(data);
}

static void on_ready(uv_poll_t *handle, int status, int events);

/*
 * Called by libuv when a watched descriptor is ready. On any POLLERR, libuv stops polling and reports UV_EBADF. This
 * happens, for example, after a netlink overrun or when an interface goes down. The socket is still usable, so this
 * function restarts polling and reports the socket as readable. recvmsg then returns the real errno.
 */
static void on_ready(uv_poll_t *handle, int status, int events) {
  watch *self = handle->data;
  napi_env env = self->env;
  napi_handle_scope scope;
  napi_value callback, receiver, argument, error;
  if (status < 0) {
    uv_poll_start(handle, self->events, on_ready);
    events = UV_READABLE;
  }
  napi_open_handle_scope(env, &scope);
  napi_get_reference_value(env, self->callback, &callback);
  napi_get_global(env, &receiver);
  napi_create_int32(env, events, &argument);
  if (napi_make_callback(env, NULL, receiver, callback, 1, &argument, NULL) == napi_pending_exception) {
    napi_get_and_clear_last_exception(env, &error);
    napi_fatal_exception(env, error);
  }
  napi_close_handle_scope(env, scope);
}

/*
 * poll(fd, events, callback): returns the watch (an external), or -errno. The descriptor must stay open until pollStop.
 */
CALL(rawio_poll)
  uv_loop_t *loop;
  napi_value result;
  watch *self = calloc(1, sizeof *self);
  if (self == NULL) return to_number(env, -ENOMEM);
  napi_get_uv_event_loop(env, &loop);
  int failed = uv_poll_init(loop, &self->handle, INT(0));
  if (failed != 0) {
    free(self);
    return to_number(env, failed);
  }
  self->env = env;
  self->events = INT(1);
  self->handle.data = self;
  napi_create_reference(env, args[2], 1, &self->callback);
  napi_add_async_cleanup_hook(env, on_cleanup, self, &self->hook);
  uv_poll_start(&self->handle, self->events, on_ready);
  napi_create_external(env, self, NULL, NULL, &result);
  return result;
END

/* pollUpdate(watch, events): changes the events that the watch waits for */
CALL(rawio_poll_update)
  watch *self;
  if (napi_get_value_external(env, args[0], (void **)&self) != napi_ok) return to_number(env, -EINVAL);
  self->events = INT(1);
  return to_number(env, uv_poll_start(&self->handle, self->events, on_ready));
END

/* pollStop(watch): ends the watch. Call it only once, because the watch is invalid afterwards. */
CALL(rawio_poll_stop)
  watch *self;
  if (napi_get_value_external(env, args[0], (void **)&self) != napi_ok) return to_number(env, -EINVAL);
  stop(self);
  return to_number(env, 0);
END

/* pollRef(watch, 0 | 1): sets whether the watch keeps the process alive */
CALL(rawio_poll_ref)
  watch *self;
  if (napi_get_value_external(env, args[0], (void **)&self) != napi_ok) return to_number(env, -EINVAL);
  if (INT(1)) uv_ref((uv_handle_t *)&self->handle);
  else uv_unref((uv_handle_t *)&self->handle);
  return to_number(env, 0);
END

CALL(rawio_epoll)
  return syscall_result(env, epoll_create1(EPOLL_CLOEXEC));
END

/* epollAdd(epoll, fd, events, token): watches fd until it is closed */
CALL(rawio_epoll_add)
  struct epoll_event event = {.events = INT(2), .data.u32 = INT(3)};
  return syscall_result(env, epoll_ctl(INT(0), EPOLL_CTL_ADD, INT(1), &event));
END

/*
 * epollWait(epoll, into Int32Array): writes the token and the events of each ready descriptor to `into`, and returns
 * the number of ready descriptors
 */
CALL(rawio_epoll_wait)
  struct epoll_event ready[MAX_READY];
  bytes into = MEM(1);
  int capacity = into.length / 8, found = 0, *fields = into.data;
  if (capacity > 0) found = epoll_wait(INT(0), ready, capacity < MAX_READY ? capacity : MAX_READY, 0);
  for (int index = 0; index < found; index++) {
    fields[2 * index] = ready[index].data.u32;
    fields[2 * index + 1] = ready[index].events;
  }
  return syscall_result(env, found);
END

/* Only glibc has malloc_trim(3). The weak symbol is null with any other libc. */
extern int malloc_trim(size_t pad) __attribute__((weak));

/* trimHeap(): gives the unused pages of the C heap back to the kernel */
CALL(rawio_trim_heap)
  return to_number(env, malloc_trim ? malloc_trim(0) : 0);
END

/* setScheduler(thread, policy, priority). musl's sched_setscheduler always fails, so this makes the system call. */
CALL(rawio_set_scheduler)
  struct sched_param wanted = {.sched_priority = INT(2)};
  return syscall_result(env, syscall(SYS_sched_setscheduler, INT(0), INT(1), &wanted));
END

NAPI_MODULE_INIT() {
  static const struct {
    const char *name;
    napi_callback call;
  } calls[] = {
      {"socket", rawio_socket},         {"bind", rawio_bind},       {"connect", rawio_connect},
      {"getsockname", rawio_getsockname}, {"setsockopt", rawio_setsockopt}, {"getsockopt", rawio_getsockopt},
      {"sendmsg", rawio_sendmsg},       {"recvmsg", rawio_recvmsg}, {"close", rawio_close},
      {"ifIndex", rawio_if_index},      {"poll", rawio_poll},       {"pollUpdate", rawio_poll_update},
      {"pollStop", rawio_poll_stop},   {"pollRef", rawio_poll_ref},  {"epoll", rawio_epoll},
      {"epollAdd", rawio_epoll_add},   {"epollWait", rawio_epoll_wait}, {"ifMac", rawio_if_mac},
      {"trimHeap", rawio_trim_heap},   {"setScheduler", rawio_set_scheduler}, {"attachFilter", rawio_attach_filter},
  };
  for (size_t index = 0; index < sizeof calls / sizeof *calls; index++) {
    napi_value function;
    napi_create_function(env, calls[index].name, NAPI_AUTO_LENGTH, calls[index].call, NULL, &function);
    napi_set_named_property(env, exports, calls[index].name, function);
  }
  return exports;
}
