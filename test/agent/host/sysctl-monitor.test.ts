import { beforeEach, expect, it } from 'vitest';
import { SysctlMonitor } from '../../../src/agent/host/sysctl-monitor.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { renderSysctlFile } from '../../../src/controller/host/desired/build-managed-files.ts';
import { runUntil } from '../../virtual-clock.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

const SAVED = {
  'net.ipv4.ip_forward': '1',
  'net.ipv6.conf.all.forwarding': '1',
  'net.ipv4.vs.expire_nodest_conn': '0',
  'net.ipv4.vs.sync_threshold': '0 0',
  'net.core.somaxconn': '4096',
};
let agent: VirtualAgent;

beforeEach(() => {
  agent = new VirtualAgent();
  for (const [name, value] of Object.entries(SAVED)) agent.sysctls.values.set(name, value);
  agent.fs.writeFileSync(agent.sysctlFile, renderSysctlFile(SAVED, {}));
});

function createMonitor(path = agent.sysctlFile) {
  const lines: string[] = [];
  const journal = new Journal((line) => lines.push(line), Date.now);
  const monitor = new SysctlMonitor(
    createRuntime({ fs: agent.fs, sysctlFile: path, sysctls: agent.sysctls, journal }),
    (name) => agent.sysctls.read(name),
  );
  const checkLater = () => {
    monitor.check();
    return monitor.drifts.map(({ alarm }) => alarm.cause);
  };
  return { monitor, lines, checkLater };
}

it.each([
  ['net.ipv4.ip_forward', '0', 'ip_forward is 0, must be 1: NAT is down'],
  ['net.ipv6.conf.all.forwarding', '0', 'net.ipv6.conf.all.forwarding is 0, must be 1: IPv6 NAT is down'],
  [
    'net.ipv4.vs.sync_threshold',
    '3 50',
    'net.ipv4.vs.sync_threshold is 3 50, must be 0 0: a failover can reset connections',
  ],
])('raises an alarm at the second check after %s became %s, until it is right again', (name, value, alarm) => {
  const { monitor, lines, checkLater } = createMonitor();
  agent.sysctls.values.set(name, value);
  expect([checkLater(), checkLater(), checkLater()]).toEqual([[], [alarm], [alarm]]);
  expect(lines).toEqual([expect.stringContaining('code=agent.sysctl_drifted')]);
  agent.sysctls.values.set(name, SAVED[name]);
  expect(monitor.drifts).toEqual([]);
});

it('ignores a sysctl that is missing or has no known effect on traffic, and a missing file', () => {
  agent.sysctls.values.set('net.core.somaxconn', '1').delete('net.ipv6.conf.all.forwarding');
  for (const { checkLater } of [createMonitor(), createMonitor(`${agent.folder}/none`)])
    expect([checkLater(), checkLater()]).toEqual([[], []]);
});

it('raises an alarm if the file cannot be read', () => {
  const { checkLater } = createMonitor(agent.folder);
  checkLater();
  expect(checkLater()).toEqual([expect.stringContaining('cannot check the sysctls: EISDIR')]);
});

it("lists the alarm in the agent's state, but not the agent's own temporary value", async () => {
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1] })));
  // The realserver fails its check. The agent turns on expire_nodest_conn while it still has connections.
  agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 1 });
  await runUntil(() => agent.sysctls.read('net.ipv4.vs.expire_nodest_conn')).toBe('1');
  agent.sysctls.values.set('net.ipv4.ip_forward', '0');
  await runUntil(async () => (await agent.state()).alarms.filter((alarm) => alarm.includes('must be'))).toEqual([
    expect.stringMatching(/^ip_forward is 0, must be 1: NAT is down\./),
  ]);
});

it('restores net.ipv4.vs.conntrack at the second check, but only while the saved file sets it', () => {
  const { checkLater } = createMonitor();
  const checkAndRead = () => checkLater() && agent.sysctls.read('net.ipv4.vs.conntrack');
  agent.sysctls.values.set('net.ipv4.vs.conntrack', '0');
  expect([checkAndRead(), checkAndRead()]).toEqual(['0', '0']);
  agent.fs.writeFileSync(agent.sysctlFile, renderSysctlFile({ 'net.ipv4.vs.conntrack': '1' }, {}));
  expect([checkAndRead(), checkAndRead()]).toEqual(['0', '1']);
});
