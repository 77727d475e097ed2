/**
 * Synchronises a fault with the MASTER's advertisements. A BACKUP counts master_down from the last advertisement, so a
 * randomly timed fault varies the outage by a whole interval, which is more than the difference between the programs. A
 * fault right after an advertisement gives the worst case for both.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { SEARCH_PATH } from '../../../vm-lab/host-packages.ts';
import { buildLabPrefix } from '../../../vm-lab/namespace.ts';
import { getBridgePort } from '../../../vm-lab/network.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import type { Director } from './plan.ts';

/** Gives the other instances of a sync group time to advertise too. */
const DELAY_AFTER_ADVERT_MS = 10;
const CAPTURE_TIMEOUT_S = 10;

/** Captures with packet(7). tcpdump cannot be used: it changes its groups, which the lab's user namespace forbids. */
const CAPTURE_SCRIPT = `my ($AF_PACKET, $SOCK_RAW, $ETH_P_ALL, $ETH_P_IP, $VRRP) = (17, 3, 3, 0x0800, 112);
alarm ${CAPTURE_TIMEOUT_S};
open(my $index, '<', "/sys/class/net/$ARGV[0]/ifindex") or die $!;
socket(my $socket, $AF_PACKET, $SOCK_RAW, 0) or die $!;
bind($socket, pack('S n i x12', $AF_PACKET, $ETH_P_ALL, scalar <$index>)) or die $!;
while (sysread($socket, my $frame, 24)) {
  my ($type, $protocol) = unpack('x12 n x9 C', $frame);
  exit !syswrite(STDOUT, 'captured') if $type == $ETH_P_IP && $protocol == $VRRP;
}
die $!`;

/**
 * Resolves shortly after the MASTER's next advertisement on the front network.
 * @throws ExecaError if none arrives
 */
export async function waitForAdvertisement({ namespace }: Lab, master: Director): Promise<void> {
  const [file = '', ...prefix] = buildLabPrefix(namespace);
  const command = ['ip', 'netns', 'exec', 'fabric', 'perl', '-e', CAPTURE_SCRIPT, getBridgePort(master, 'front')];
  const capture = execa(file, [...prefix, ...command], { env: { PATH: SEARCH_PATH } });
  // Wait for the output rather than the exit: closing a packet socket takes tens of milliseconds.
  await Promise.race([once(capture.stdout, 'data'), capture]);
  await sleep(DELAY_AFTER_ADVERT_MS);
}
