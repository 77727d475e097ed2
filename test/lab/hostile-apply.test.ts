/**
 * Tests apply on hardened hosts: strict reverse-path filtering, interfaces managed by systemd-networkd, and firewalls
 * that drop LVS traffic. lvsctl either lists the rules to add and changes nothing, or, with `firewall: manage`, adds
 * exactly those rules.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runScript } from '../../vm-lab/exec.ts';
import { reboot } from '../../vm-lab/faults.ts';
import { isMachine } from '../../vm-lab/hosts-and-addresses.ts';
import { eventually } from '../wait.ts';
import {
  apply,
  type CommandResult,
  findVipOwners,
  lvsctl,
  sendRequests,
  sh,
  topologyPath,
} from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ profile: 'hostile' });

/** Returns the commands that the firewall errors suggest, by host. */
function parseFirewallCommands({ stderr }: CommandResult): Map<string, string[]> {
  const messages = stderr.split(/\n(?! )/).map((message) => message.split('\n').map((line) => line.trim()));
  return new Map(
    messages.flatMap(([sentence = '', ...commands]) => {
      const host = /^error: (\w+): the firewall .*:$/.exec(sentence)?.[1];
      return host === undefined ? [] : [[host, commands.filter((line) => line !== '')]];
    }),
  );
}

/** Runs the suggested commands on each host, and nothing else, as an operator would. */
async function open(commands: Map<string, string[]>): Promise<void> {
  for (const [host, lines] of commands) if (isMachine(host)) await runScript(lab(), host, lines.join('\n'));
}

/** Writes a copy of an example topology with `firewall: manage` to a temporary folder. */
async function writeManagedTopology(name: string): Promise<string> {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-hostile-'));
  const path = join(folder, `${name}.yaml`);
  await writeFile(path, `firewall: manage\n${await readFile(topologyPath(name), 'utf8')}`);
  return path;
}
let folder = '';
afterAll(() => rm(folder, { recursive: true, force: true }));

const readRules = (machine: 'lb1' | 'lb2') => sh(lab(), machine, 'iptables-legacy -S');

it('dr: lists the missing firewall rules before any change, and adds them persistently with firewall: manage', async () => {
  const refused = await lvsctl(lab(), ['apply', topologyPath('dr'), '--yes']);
  expect(refused.exitCode).toBe(2);
  expect(refused.stderr).toMatch(
    /error: lb1: the firewall .* blocks required traffic: protocol 112 from 10\.77\.1\.12 \(VRRP\), tcp port 80/,
  );
  expect(refused.stdout).toMatch(/^web1 +: ok=1 +changed=0/m);
  const path = await writeManagedTopology('dr');
  // Without -v, the additions on a new host share lines.
  const planned = await lvsctl(lab(), ['plan', path, '-v']);
  expect(planned.stdout).toMatch(/\+ firewall iptables-legacy INPUT: -p tcp --dport 80 -j ACCEPT/);
  const applied = await lvsctl(lab(), ['apply', path, '--yes']);
  expect(applied.exitCode, applied.stdout + applied.stderr).toBe(0);
  expect((await lvsctl(lab(), ['plan', path])).stdout).toMatch(/^Nothing to change$/m);
  expect(await findVipOwners(lab(), '10.77.1.100')).toEqual(['lb1']);
  const open = await readRules('lb2');
  await reboot(lab(), 'lb2');
  await eventually(
    () => readRules('lb2'),
    (rules) => rules === open,
    60_000,
  );
  // Expire closed connections after 2 s instead of 2 minutes, so that the next apply does not wait for them.
  for (const director of ['lb1', 'lb2'] as const) await runScript(lab(), director, 'ipvsadm --set 900 2 300');
  expect(await sendRequests(lab(), 'http://10.77.1.100/', 30)).toEqual({ web1: 10, web2: 20 });
});

it('nat: works with strict reverse-path filtering once the suggested firewall rules are added', async () => {
  const refused = await lvsctl(lab(), ['apply', topologyPath('nat'), '--yes']);
  expect(refused.exitCode).toBe(2);
  const commands = parseFirewallCommands(refused);
  expect([...commands.keys()].sort()).toEqual(['lb1', 'lb2']);
  await open(commands);
  await apply(lab(), 'nat');
  // All rules that lvsctl added for dr.yaml have been removed.
  expect(await readRules('lb1')).not.toContain('lvsctl');
  const planned = await lvsctl(lab(), ['plan', topologyPath('nat')]);
  expect([planned.exitCode, planned.stdout]).toEqual([0, expect.stringMatching(/^Nothing to change$/m)]);
  expect(await findVipOwners(lab(), '10.77.1.101')).toEqual(['lb1']);
  const answers = await sendRequests(lab(), 'http://10.77.1.101:8080/', 20);
  // Persistent: one client stays on one realserver.
  expect([{ web1: 20 }, { web2: 20 }]).toContainEqual(answers);
});
