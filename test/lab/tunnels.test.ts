/**
 * Tests GUE and GRE tunnels with real traffic: packets reach the realservers encapsulated, the tunnel type can change
 * without an outage, the setup survives a reboot, and it is removed when it is no longer needed.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { apply, lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.102';
const URL = `http://${VIP}/`;
const LBS = ['lb1', 'lb2'] as const;
const WEBS = ['web1', 'web2'] as const;

/** Drops the ICMP messages that tell a client that its packets are too large for the tunnel. */
const DROP_FRAGMENTATION_NEEDED = 'OUTPUT -p icmp --icmp-type fragmentation-needed -j DROP';

interface Variant {
  readonly title: string;
  readonly tunnel: string;
  /**
   * The tcpdump filter on a realserver. The UDP checksum is at byte 6; the first bit of the GRE header shows whether it
   * has a checksum.
   */
  readonly filter: string;
  /** The complete expected output of `ip fou show` on a realserver. */
  readonly ports: string;
  readonly device: RegExp;
  readonly route: RegExp;
}

const NO_DEVICE = /^$/;

const VARIANTS: readonly Variant[] = [
  {
    title: 'gue',
    tunnel: '{ type: gue }',
    filter: 'udp port 6080 and udp[6:2] != 0',
    ports: 'port 6080 gue',
    device: NO_DEVICE,
    route: /^10\.77\.1\.0\/24 .* advmss 1428/,
  },
  {
    title: 'gre with a checksum',
    tunnel: '{ type: gre }',
    filter: 'proto 47 and ip[20] & 0x80 != 0',
    ports: '',
    device: /gre remote any local 10\.77\.1\.2[12] .*\bicsum\b/,
    route: /^10\.77\.1\.0\/24 .* advmss 1432/,
  },
  {
    title: 'gre without a checksum',
    tunnel: '{ type: gre, checksum: false }',
    filter: 'proto 47 and ip[20] & 0x80 == 0',
    ports: '',
    device: /gre remote any local 10\.77\.1\.2[12] (?!.*icsum)/,
    route: /^10\.77\.1\.0\/24 .* advmss 1436/,
  },
  {
    title: 'gue on another port, without a checksum',
    tunnel: '{ type: gue, port: 6090, checksum: false }',
    filter: 'udp port 6090 and udp[6:2] == 0',
    ports: 'port 6090 gue',
    device: NO_DEVICE,
    route: /^10\.77\.1\.0\/24 .* advmss 1428/,
  },
];

let folder = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-tunnels-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Writes a variant of tun.yaml with this tunnel. */
async function writeVariant(index: number, tunnel: string): Promise<string> {
  const text = await readFile(topologyPath('tun'), 'utf8');
  const written = join(folder, `tunnel-${index}.yaml`);
  await writeFile(written, text.replace(/^ {4}mode: tun.*$/m, `    mode: tun\n    tunnel: ${tunnel}`));
  return written;
}

async function applyFile(path: string): Promise<void> {
  const result = await lvsctl(lab(), ['apply', path, '--yes']);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  // Otherwise the next apply that removes the service would wait for closed connections to expire.
  for (const name of LBS) await sh(lab(), name, 'ipvsadm --set 0 2 0');
}

async function expectBalanced(): Promise<void> {
  const got = await sendRequests(lab(), URL, 40);
  expect(Object.keys(got).sort()).toEqual([...WEBS]);
  for (const name of WEBS) expect(Math.abs((got[name] ?? 0) - 20)).toBeLessThanOrEqual(1);
}

/** Checks the tunnel configuration on the realservers. */
async function expectTunnelSetup({ ports, device, route }: Pick<Variant, 'ports' | 'device' | 'route'>): Promise<void> {
  for (const name of WEBS) {
    expect(await sh(lab(), name, 'ip fou show 2>/dev/null || :')).toBe(ports);
    expect(await sh(lab(), name, 'ip -o -d link show dev lvs-gre 2>/dev/null || :')).toMatch(device);
    expect(await sh(lab(), name, 'ip -4 route show dev eth1')).toMatch(route);
  }
}

describe('tunnels in the lab', () => {
  describe.each(VARIANTS.map((variant, index) => ({ ...variant, index })))('$title', (variant) => {
    let path = '';

    it('is applied, and a second plan has nothing to change', async () => {
      path = await writeVariant(variant.index, variant.tunnel);
      await applyFile(path);
      const planned = await lvsctl(lab(), ['plan', path]);
      expect(planned.stdout + planned.stderr).toContain('Nothing to change');
      expect(planned.exitCode).toBe(0);
      await expectTunnelSetup(variant);
    });

    it('serves requests, and the packets have the expected encapsulation', async () => {
      const capture = sh(lab(), 'web1', `timeout 20 tcpdump -lnni eth1 -c 1 '${variant.filter}'`);
      await expectBalanced();
      expect(await capture).not.toBe('');
    });

    it('carries an upload larger than one packet, even if ICMP fragmentation-needed is dropped', async () => {
      for (const name of LBS) await sh(lab(), name, `iptables-legacy -A ${DROP_FRAGMENTATION_NEEDED}`);
      const sent = await sh(
        lab(),
        'client',
        `head -c 300000 /dev/zero | curl -sS -o /dev/null -m 20 -w '%{http_code} %{size_upload}' --data-binary @- ${URL}index.html`,
      );
      for (const name of LBS) await sh(lab(), name, `iptables-legacy -D ${DROP_FRAGMENTATION_NEEDED}`);
      expect(sent).toBe('200 300000');
    });
  });

  it('still works after a reboot of a realserver, without another apply', async () => {
    const path = await writeVariant(8, '{ type: gre }');
    await applyFile(path);
    await reboot(lab(), 'web1');
    await eventually(
      () => sendRequests(lab(), URL, 20),
      (got) => WEBS.every((name) => got[name] === 10),
      60_000,
    );
    expect((await lvsctl(lab(), ['plan', path])).exitCode).toBe(0);
  });

  it('repairs a tunnel interface that was brought down or recreated manually', async () => {
    const path = await writeVariant(8, '{ type: gre }');
    await sh(lab(), 'web1', 'ip link set lvs-gre down');
    await expect.poll(() => sh(lab(), 'web1', 'ip -o link show up dev lvs-gre'), { timeout: 20_000 }).not.toBe('');
    await sh(lab(), 'web1', 'systemctl stop lvs-routes; ip link set lvs-gre down');
    expect((await lvsctl(lab(), ['plan', path])).stdout).toContain('interface lvs-gre up');
    await applyFile(path);
    await sh(
      lab(),
      'web1',
      'systemctl stop lvs-routes && ip link del lvs-gre && ip link add lvs-gre type gre local 10.77.1.21 && ip link set lvs-gre up',
    );
    await applyFile(path);
    await expectBalanced();
  });

  it('changes the tunnel type without a failed request', async () => {
    const requests = startRequests(lab(), URL, { timeoutMs: 5_000, intervalMs: 50 });
    await requests.until(({ succeeded }) => succeeded > 20, 20_000);
    await applyFile(await writeVariant(9, '{ type: gue, port: 6091 }'));
    await requests.until(({ sent, succeeded }) => succeeded > 60 && sent > 60, 20_000);
    const { failed } = await requests.stop();
    expect(failed).toBe(0);
  });

  it('removes the tunnel setup when it is no longer needed', async () => {
    await apply(lab(), 'dr');
    await expectTunnelSetup({ ports: '', device: NO_DEVICE, route: /^(?!.*advmss)/s });
    for (const name of WEBS) expect(await sh(lab(), name, 'ip -o link show up dev tunl0')).toBe('');
  });
});
