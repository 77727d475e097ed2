/**
 * Validates the output of `export keepalived` with a real `keepalived -t`, on a host that has the topology's
 * interfaces.
 */
// @module-tag root
// @module-tag keepalived

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { exportKeepalived } from '../../src/controller/convert/keepalived/export/export-keepalived.ts';
import { loadTopology } from '../../src/model/config/load-topology.ts';
import { loadVariants, ODD_ARGUMENTS, VARIANTS } from '../controller/convert/keepalived/export/topology-variants.ts';
import { VRRP_TOPOLOGY } from '../controller/convert/keepalived/vrrp-topology.ts';

const TOPOLOGIES = resolve(import.meta.dirname, '../../inventory/topologies');
const folder = mkdtempSync(join(tmpdir(), 'lvsctl-export-'));
afterAll(() => rmSync(folder, { recursive: true }));

/**
 * Uses setsid because keepalived 2.2 sends SIGTERM to its own process group after it parses a configuration that tracks
 * a script.
 */
const CHECK_SCRIPT = `for i in 0 1 2; do ip link add eth$i type veth peer name peer$i; ip link set eth$i up; done
ip address add 192.0.2.11/24 dev eth0
ip address add 2001:db8::11/64 dev eth0 nodad
exec setsid -w keepalived -t -f "$1"`;

async function getConfigErrors(text: string): Promise<string> {
  const path = join(folder, 'keepalived.conf');
  writeFileSync(path, text);
  const { all, exitCode, signal } = await execa('unshare', ['-n', 'sh', '-c', CHECK_SCRIPT, 'sh', path], {
    all: true,
    reject: false,
    timeout: 20_000,
  });
  const output = all.replace(/^Terminated$/m, '').trim();
  return output === '' && exitCode !== 0 && signal !== 'SIGTERM' ? `exited with ${exitCode ?? signal}` : output;
}

it.each(['dr', 'nat', 'tun', 'ipv6', 'fwmark', 'dual-master', 'vrrp-only', 'one-director', 'full'])(
  '%s.yaml',
  async (name) => {
    const written = readFileSync(resolve(TOPOLOGIES, `${name}.yaml`), 'utf8')
      // Use a program that exists on every machine.
      .replaceAll(/\/usr\/local\/bin\/[a-z-]+/g, '/usr/bin/true')
      // `keepalived -t` creates no interfaces, and rejects a virtual MAC without them.
      .replace(/^ *virtual_mac:.*\n/m, '');
    const loaded = loadTopology(written, `${name}.yaml`, TOPOLOGIES);
    if ('problems' in loaded) throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
    const { files } = exportKeepalived(loaded.config, 'left out');
    expect(files.length).toBeGreaterThan(0);
    // Run scripts as `nobody`, a user that exists on every machine.
    for (const { director, text } of files)
      expect([director, await getConfigErrors(text.replaceAll('lvs-script', 'nobody'))]).toEqual([director, '']);
  },
);

it('routes, process trackers, AH and an instance without a VIP', async () => {
  const [{ text }] = exportKeepalived(loadTopology(VRRP_TOPOLOGY, 'topology.yaml').config, 'shown').files;
  expect(await getConfigErrors(text)).toBe('');
});

const exportFirst = (variant) => exportKeepalived(loadVariants([variant]).config, 'shown').files[0].text;

it.each(VARIANTS)('$title', async (variant) => {
  expect(await getConfigErrors(exportFirst(variant))).toBe('');
});

it('passes unusual arguments to a script unchanged', async () => {
  const result = join(folder, 'arguments');
  const run = ['/bin/sh', '-c', `printf '%s|' "$@" >${result}.new; mv ${result}.new ${result}`, 'sh', ...ODD_ARGUMENTS];
  const text = exportFirst({ place: 'scripts.alive', change: `run: ${JSON.stringify(run)}, user: root` });
  writeFileSync(join(folder, 'running.conf'), text);
  const start = `exec keepalived --vrrp -n -l -f "$1/running.conf" -p "$1/pid" -r "$1/vrrp.pid"`;
  const script = CHECK_SCRIPT.replace(/^exec .*/m, () => start);
  const keepalived = execa('unshare', ['-n', 'sh', '-c', script, 'sh', folder], { reject: false, timeout: 30_000 });
  try {
    await expect.poll(() => readFileSync(result, 'utf8'), { timeout: 20_000 }).toBe(`${ODD_ARGUMENTS.join('|')}|`);
  } finally {
    keepalived.kill();
    await keepalived;
  }
});

it('reports an unknown keyword as an error', async () => {
  expect(await getConfigErrors('vrrp_instance a {\n  interface eth0\n  frobnicate 1\n}\n')).toContain('frobnicate');
});
