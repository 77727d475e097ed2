/** A client behind a router with a small MTU. Its own link is normal, so only ICMP errors can tell the server. */
import { expect } from 'vitest';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { sh } from './cluster-commands.ts';

export const DOWNLOAD_BYTES = 1_000_000;

/** IPv6 allows no smaller MTU than 1,280 bytes. */
const FAMILIES = {
  4: { prefix: '203.0.113.', router: '169.254.0.1', options: '', mtu: 1_200 },
  6: { prefix: '2001:db8:1::', router: 'fe80::1', options: 'nodad', mtu: 1_280 },
};

const SOURCE_NAT_ADDRESS = '10.77.2.1';

let clients = 0;

/**
 * Downloads from web1, and returns the number of bytes that arrived. MTU probing would hide a dropped ICMP error, so it
 * is off meanwhile. NAT needs it, so web1's route to the client must show there that the error arrived.
 * @param url - has a port only for a NAT service
 */
export async function downloadOverNarrowPath(lab: Lab, url: string): Promise<number> {
  const isNat = new URL(url).port !== '';
  const key = 'net.ipv4.tcp_mtu_probing';
  const probing = await sh(
    lab,
    'web1',
    `ip route flush cache; sysctl -n ${key}${isNat ? '' : `; sysctl -qw ${key}=0`}`,
  );
  try {
    const bytes = await download(lab, url);
    const showRoutes = `ip route get ${FAMILIES[4].prefix}${clients}; ip route get ${SOURCE_NAT_ADDRESS}`;
    if (isNat) expect.soft(await sh(lab, 'web1', showRoutes), url).toContain(`mtu ${FAMILIES[4].mtu}`);
    return bytes;
  } finally {
    await sh(lab, 'web1', `sysctl -qw ${key}=${probing}`);
  }
}

/** Each call has a new address, because servers remember the MTU of a path. */
async function download(lab: Lab, url: string): Promise<number> {
  clients += 1;
  const { prefix, router, options, mtu } = FAMILIES[url.includes('[') ? 6 : 4];
  const [address, device] = [`${prefix}${clients}`, `narrow${clients}`];
  const script = `ip link add far type veth peer name ${device} netns $0
nsenter -t $0 -n ip -batch - <<END
link set ${device} up
address add ${router} dev ${device} ${options}
route add ${address} dev ${device} mtu lock ${mtu}
END
ip link set far up
ip address add ${address} dev far ${options}
ip route add default via ${router} dev far onlink
curl -s -m 10 --retry 2 -o /dev/null "${url}"
curl -s -m 25 -o /dev/null -w "%{size_download}" -r 1-${DOWNLOAD_BYTES} "${url}big" || :`;
  const forward = 'sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1';
  return Number((await sh(lab, 'client', `${forward}; unshare -n sh -ec '${script}' $$; :`)) || Number.NaN);
}
