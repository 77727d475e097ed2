/** Tests UDP in NAT and TUN mode. The scheduler tests cover UDP in DR mode. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { getAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { startSequentialRequests } from '../../vm-lab/traffic.ts';
import { lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { buildUdpEchoScript } from './scheduler-setup.ts';

const lab = labForTests({ fresh: true });
const PORT = 9000;
/** Each mode needs its own VIP, because in TUN mode the realservers have the VIP too. */
const VIPS = { nat: '10.77.1.101', tun: '10.77.1.102' };

beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-udp-'));
  const path = join(folder, 'topology.yaml');
  const text = (await readFile(topologyPath('nat'), 'utf8')).replace(`[${VIPS.nat}]`, `[${VIPS.nat}, ${VIPS.tun}]`);
  const services = Object.entries(VIPS).map(
    ([mode, vip]) => `  ${mode}: { listen: ${vip}:${PORT}/udp, mode: ${mode}, scheduler: rr, checks: [ping] }\n`,
  );
  await writeFile(path, text.slice(0, text.indexOf('  web:\n')) + services.join(''));
  const result = await lvsctl(lab(), ['apply', path, '--yes']);
  await rm(folder, { recursive: true });
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
});

it.each(Object.entries(VIPS))('UDP in %s mode is balanced round-robin', async (mode, vip) => {
  for (const web of ['web1', 'web2'] as const)
    await sh(lab(), web, buildUdpEchoScript(mode === 'nat' ? getAddress(web, 'back') : vip, [PORT]));
  const target = { protocol: 'udp', port: PORT, from: [getAddress('client', 'front')], to: [vip] } as const;
  const answers = async () => {
    const { visits } = await startSequentialRequests(lab(), [{ ...target, name: mode, count: 4, isHeld: false }], 1_000)
      .report;
    return visits[mode]?.map(({ server, cause }) => server ?? cause).sort();
  };
  await expect.poll(answers, { timeout: 60_000 }).toEqual(['web1', 'web1', 'web2', 'web2']);
});
