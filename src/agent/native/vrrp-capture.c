/*
 * vrrp-capture MILLISECONDS: prints the VRRP packets that this host sends or receives in that time, including those
 * inside an authentication header (AH). `lvsctl migrate` runs it on a director, which may not have tcpdump.
 *
 * Each line has the interface, `in` or `out`, and the IP packet in hexadecimal. Needs CAP_NET_RAW. Sends nothing.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "parse-number.h"
#include "start.h"

enum { PROTOCOL_VRRP = 112, MAX_PACKET_BYTES = 8192, MAX_OUTPUT_BYTES = 512 * 1024, MAX_REMEMBERED = 4096 };

#define LOAD(size, offset) BPF_STMT(BPF_LD | size | BPF_ABS, offset)
/* The last two arguments are the numbers of instructions to skip. */
#define IF_EQUAL(value, then, otherwise) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, then, otherwise)

/* The filter keeps client traffic in the kernel. Offsets start at the IP header. */
static struct sock_filter filter[] = {
    /* A frame of a VLAN is seen again, without its tag, on the VLAN's interface. */
    LOAD(BPF_W, SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT),
    IF_EQUAL(0, 2, 0),
    LOAD(BPF_W, SKF_AD_OFF + SKF_AD_VLAN_TAG),
    BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 0x0fff, 12, 0),
    LOAD(BPF_W, SKF_AD_OFF + SKF_AD_PROTOCOL),
    IF_EQUAL(ETH_P_IPV6, 0, 2),
    LOAD(BPF_B, 6),
    IF_EQUAL(PROTOCOL_VRRP, 7, 8),
    IF_EQUAL(ETH_P_IP, 0, 7),
    LOAD(BPF_B, 9),
    IF_EQUAL(PROTOCOL_VRRP, 4, 0),
    IF_EQUAL(IPPROTO_AH, 0, 4),
    BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),
    BPF_STMT(BPF_LD | BPF_B | BPF_IND, 0),
    IF_EQUAL(PROTOCOL_VRRP, 0, 1),
    BPF_STMT(BPF_RET | BPF_K, MAX_PACKET_BYTES),
    BPF_STMT(BPF_RET | BPF_K, 0),
};

static void fail(const char *what) {
  dprintf(2, "vrrp-capture: %s: %s\n", what, strerror(errno));
  exit(1);
}

static long read_clock_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* The socket receives nothing until it is bound, so no packet passes before the filter is set. */
static int open_socket(void) {
  struct sock_fprog program = {sizeof filter / sizeof *filter, filter};
  struct sockaddr_ll all = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL)};
  int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
  if (fd < 0) fail("cannot open a packet socket");
  if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) < 0) fail("cannot set the filter");
  if (bind(fd, (struct sockaddr *)&all, sizeof all) < 0) fail("cannot bind the packet socket");
  return fd;
}

/*
 * Whether the packet differs from all earlier ones, judged by an FNV-1a hash. Without this test, a router with a short
 * interval would fill the output. The hash starts at the addresses, because the IPv4 header before them has a counter.
 */
static int is_new(const struct sockaddr_ll *from, const unsigned char *packet, long length) {
  static unsigned long seen[MAX_REMEMBERED];
  static int count;
  unsigned long hash = 0xcbf29ce484222325 + from->sll_ifindex;
  for (long at = from->sll_protocol == htons(ETH_P_IP) ? 12 : 8; at < length; at++)
    hash = (hash * 0x100000001b3) ^ packet[at];
  for (int index = 0; index < count; index++)
    if (seen[index] == hash) return 0;
  if (count < MAX_REMEMBERED) seen[count++] = hash;
  return 1;
}

/* Returns the number of bytes printed. */
static long print_packet(int fd) {
  static unsigned char packet[MAX_PACKET_BYTES];
  struct sockaddr_ll from;
  socklen_t from_length = sizeof from;
  char name[IF_NAMESIZE];
  long length = recvfrom(fd, packet, sizeof packet, 0, (struct sockaddr *)&from, &from_length);
  if (length <= 0 || !is_new(&from, packet, length) || if_indextoname(from.sll_ifindex, name) == NULL) return 0;
  long printed = printf("%s %s ", name, from.sll_pkttype == PACKET_OUTGOING ? "out" : "in");
  for (long at = 0; at < length; at++) printed += printf("%02x", packet[at]);
  return printed + printf("\n");
}

int main(int argc, char **argv, char **environment) {
  (void)environment;
  long duration_ms = argc == 2 ? parse_number(argv[1]) : 0;
  if (duration_ms == 0) {
    dprintf(2, "usage: vrrp-capture MILLISECONDS\n");
    return 64;
  }
  struct pollfd watched = {open_socket(), POLLIN, 0};
  long deadline = read_clock_ms() + duration_ms, printed = 0;
  for (long left = duration_ms; left > 0; left = deadline - read_clock_ms()) {
    if (poll(&watched, 1, (int)left) > 0) printed += print_packet(watched.fd);
    errno = ENOBUFS;
    if (printed > MAX_OUTPUT_BYTES) fail("too many different VRRP packets");
  }
  return 0;
}
