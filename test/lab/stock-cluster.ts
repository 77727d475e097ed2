/** Support for the tests on Debian's own kernel. They run under emulation, so they assert no timing. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sh } from './cluster-commands.ts';

export const STOCK_TIMEOUT_MS = 1_800_000;
export const STOCK_URLS = {
  dr: 'http://10.77.1.100/',
  nat: 'http://10.77.1.101:8080/',
  tun: 'http://10.77.1.102/',
  marked: 'http://10.77.1.105/',
};

export const FAR_CLIENT = '198.51.100.7';
const SETTLE_TIMEOUT_MS = 180_000;

export async function succeed(lab: Lab, ...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await lvsctl(lab, args);
  expect(exitCode, stdout + stderr).toBe(0);
  return stdout + stderr;
}

/** Returns the path of a copy of the topology with more lines. The copy lasts until the end of the test. */
export function writeVariant(topology: string, lines: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-stock-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'topology.yaml'), readFileSync(topology, 'utf8') + lines);
  return join(folder, 'topology.yaml');
}

/** Waits until web1 answers a client on another network in every mode. A director's own nginx would name the director. */
export async function expectAllModesToServe(lab: Lab): Promise<void> {
  await sh(lab, 'client', `ip address replace ${FAR_CLIENT}/32 dev lo`);
  const request = async ([mode, url]: [string, string]) =>
    `${mode} ${await sh(lab, 'client', `curl -s -m 10 --interface ${FAR_CLIENT} ${url} || sleep 1`)}`;
  await eventually(
    () => Promise.all(Object.entries(STOCK_URLS).map(request)),
    (answers) => answers.every((answer) => answer.endsWith(' web1')),
    SETTLE_TIMEOUT_MS,
  );
}

/** Waits until the hosts match the topology, which after a boot includes that the agents have started. */
export async function expectEmptyPlan(lab: Lab, topology: string): Promise<void> {
  await eventually(
    () => lvsctl(lab, ['plan', topology]),
    ({ exitCode }) => exitCode === 0,
    SETTLE_TIMEOUT_MS,
  );
}

/** Prints what lvsctl could leave behind. The devices of kernel modules are left out, because modules stay loaded. */
const LIST_TRACES = `find /etc /opt /usr/local /var/lib /var/log /run -iname '*lvs*' ! -path '/run/systemd/*'
ip -4 -o address show | sed 's/valid_lft.*//'; ip rule; ip -4 route show table all
nft list tables | grep -v '^table ip'; nft list ruleset | grep '10[.]77[.]'
grep -s '^[TUF]' /proc/net/ip_vs; getent passwd | grep lvs; systemctl list-units --all --no-legend 'lvs*'
sysctl net.ipv4.ip_forward net.ipv4.conf.all.arp_ignore net.ipv4.conf.all.arp_announce
if [ -d /run/firewalld ]; then firewall-cmd --list-all; grep -rs '10[.]77[.]' /etc/firewalld --include '*.xml'; fi
:`;

export async function listTraces(lab: Lab, machines: readonly Machine[]): Promise<string[][]> {
  const printed = await Promise.all(machines.map((machine) => sh(lab, machine, LIST_TRACES)));
  return printed.map((text) => text.split('\n').sort());
}
