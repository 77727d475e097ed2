/**
 * Enlarges the buffers of the host sockets through which a lab VM receives Ethernet frames. The default of 208 KiB
 * holds only 250 small frames. At 500 connections per second, a VM that is busy for 0.1 s would lose connections,
 * unlike a server with a real network card. User-Mode Linux has no option for the buffer size, so a helper process
 * obtains the sockets with pidfd_getfd(2) and resizes them.
 */
import { execa } from 'execa';

const RECEIVE_BUFFER_BYTES = 4 * 1024 * 1024;

/**
 * The script that resizes the socket buffers. It is written in Perl, because every Debian system has Perl. The
 * constants come from linux/socket.h and asm-generic.
 */
const RESIZE_SCRIPT = `my ($PIDFD_OPEN, $PIDFD_GETFD) = (434, 438);
my ($AF_PACKET, $ETH_P_ALL, $SOL_SOCKET, $SO_RCVBUF, $SO_RCVBUFFORCE) = (17, 3, 1, 8, 33);
my ($bytes, @pids) = map { $_ + 0 } @ARGV;
for my $pid (@pids) {
  my $process = syscall($PIDFD_OPEN, $pid, 0);
  next if $process < 0;
  for my $path (glob "/proc/$pid/fd/*") {
    next if (readlink($path) // '') !~ /^socket:/ || $path !~ /(\\d+)$/;
    my $copy = syscall($PIDFD_GETFD, $process, $1 + 0, 0);
    next if $copy < 0 || !open(my $socket, '+<&=', $copy);
    my ($family, $protocol) = unpack('Sn', getsockname($socket) // '');
    next if $family != $AF_PACKET || $protocol != $ETH_P_ALL; # skip the send-only socket of each interface
    my $size = pack('i', $bytes);
    setsockopt($socket, $SOL_SOCKET, $SO_RCVBUFFORCE, $size) or setsockopt($socket, $SOL_SOCKET, $SO_RCVBUF, $size);
  }
}`;

/**
 * Tries to enlarge the receive buffers of a machine's network sockets, and ignores any failure. For a non-root user,
 * net.core.rmem_max limits the size. Interfaces that the machine opens later keep the default size.
 * @param pids - the PIDs of the machine's kernel processes
 */
export async function enlargeReceiveQueues(pids: readonly number[]): Promise<void> {
  await execa('perl', ['-e', RESIZE_SCRIPT, String(RECEIVE_BUFFER_BYTES), ...pids.map(String)], {
    reject: false,
    timeout: 10_000,
  });
}
