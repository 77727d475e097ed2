/**
 * How many frames wait for a machine while its kernel does something else. The default for sockets on this machine, 208 KiB,
 * is full after 250 small frames: at 500 connections a second a kernel that was busy for 0.1 s lost whole connections, as no
 * network card does. User-Mode Linux has no setting for it, so its sockets are borrowed for a moment.
 */
import { execa } from 'execa';

const RECEIVE_BUFFER_BYTES = 4 * 1024 * 1024;

/** Numbers of linux/socket.h and asm-generic: Perl, which every Debian has, names none of them without its headers. */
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
    next if $family != $AF_PACKET || $protocol != $ETH_P_ALL; # of each pair the other one only sends
    my $size = pack('i', $bytes);
    setsockopt($socket, $SOL_SOCKET, $SO_RCVBUFFORCE, $size) or setsockopt($socket, $SOL_SOCKET, $SO_RCVBUF, $size);
  }
}`;

/**
 * As deep as this machine allows: an ordinary user gets what net.core.rmem_max says. Where nothing can be changed, the lab
 * works as before.
 * @param pids a machine's kernel; interfaces that it opens later have the default again.
 */
export async function enlargeReceiveQueues(pids: readonly number[]): Promise<void> {
  await execa('perl', ['-e', RESIZE_SCRIPT, String(RECEIVE_BUFFER_BYTES), ...pids.map(String)], {
    reject: false,
    timeout: 10_000,
  });
}
