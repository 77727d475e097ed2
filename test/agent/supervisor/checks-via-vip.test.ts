/**
 * Tests checks with `via: vip` through the whole agent. A fake connector routes marked probes according to the fake
 * IPVS table.
 */
import { beforeEach, describe, expect, it } from 'vitest';
import type { TcpTarget } from '../../../src/agent/kernel/tcp-connector.ts';
import type { FromVrrp } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { destinationKey, serviceKey } from '../../../src/model/table/ipvs.ts';
import { runFor, runUntil } from '../../virtual-clock.ts';
import type { Realserver } from '../fake-kernel-agent.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
let servers: Realserver[];
/** Whether probe packets keep their firewall marks. */
let keepsMarks: boolean;

beforeEach(async () => {
  agent = new VirtualAgent();
  agent.web.route = routeLikeIpvs;
  keepsMarks = true;
  servers = [agent.realserver(1), agent.realserver(2)];
});

/**
 * Routes a probe as IPVS does: by firewall mark first, then by address. Without a match it goes to a closed local port.
 */
function routeLikeIpvs({ address, port, mark }: TcpTarget) {
  const table = readTable();
  const found = table.get(`fwm ${mark}`);
  const [key, destinations] =
    found !== undefined && keepsMarks
      ? [`fwm ${mark}`, found]
      : [`tcp ${address}:${port}`, table.get(`tcp ${address}:${port}`)];
  const [first] = destinations ?? [];
  if (first === undefined) return { address: '127.0.0.9', port: 9 };
  agent.ipvs.setCounters(key, first, { inactive: 1 });
  const [host = '', to = ''] = first.split(':');
  return { address: host, port: Number(to) };
}

function readTable() {
  return new Map(
    agent.ipvs.entries.map(({ service, destinations }) => [
      serviceKey(service.id),
      destinations.map(({ destination }) => destinationKey(destination)),
    ]),
  );
}

function topology(check = '{ http: /, via: vip }'): string {
  const uses = servers.map(({ port }, index) => `{ name: web${index + 1}, port: ${port} }`).join(', ');
  return `
cluster: test
directors: { lb1: { dip: { eth1: 10.77.1.11 } } }
realservers:
  web1: { rip: 127.0.0.21, gateway: 10.77.1.101 }
  web2: { rip: 127.0.0.22, gateway: 10.77.1.101 }
vrrp: { public: { vrid: 51, vips: [10.77.1.100, 10.77.1.101], prefer: [lb1] } }
check_defaults: { interval: 100ms, timeout: 1s, retries: 0, rise: 1 }
services:
  web: { listen: '10.77.1.100:80', mode: nat, scheduler: rr, realservers: [${uses}], fail_open: { share: 100% }, checks: [${check}] }
`;
}

async function put(text: string, generation: number): Promise<void> {
  expect(await agent.request('PUT', '/v1/config', storedConfig(text, { generation }))).toMatchObject({ status: 200 });
}

const verdicts = async () => (await agent.state()).checks.map(({ realserver, verdict }) => `${realserver} ${verdict}`);
const fwmarkServices = () => [...readTable().keys()].filter((key) => key.startsWith('fwm '));
const downLogLines = () => agent.lines.filter((line) => line.includes('code=check.realserver_down'));

describe('checks via the VIP', () => {
  beforeEach(async () => {
    await agent.start();
    await put(topology(), 1);
  });

  it('probe each realserver through IPVS from the DIP, each with its own mark and source ports', async () => {
    await runUntil(verdicts).toEqual(['web1 up', 'web2 up']);
    await runUntil(() => servers.every(({ requests }) => requests > 5)).toBe(true);
    const targets = agent.web.marked;
    expect(new Set(targets.map(({ address, port, from }) => `${address}:${port} from ${from?.address}`))).toEqual(
      new Set(['10.77.1.100:80 from 10.77.1.11']),
    );
    const targetsByPort = Map.groupBy(targets, ({ from }) => from?.port);
    expect(targetsByPort.size).toBe(8);
    for (const port of targetsByPort.values()) expect(new Set(port.map(({ mark }) => mark)).size).toBe(1);
    expect((await agent.state()).checks[0]?.check).toBe('http 10.77.1.100:80 / through IPVS to 127.0.0.21');
  });

  it('mark only the failing realserver as down', async () => {
    await runUntil(verdicts).toEqual(['web1 up', 'web2 up']);
    servers[0]!.behaviour = 'fail';
    await runUntil(verdicts).toEqual(['web1 down', 'web2 up']);
    expect(downLogLines()[0]).toContain('10.77.1.100:80 (through IPVS to 127.0.0.21) answered 502');
    servers[0]!.behaviour = 'serve';
    await runUntil(verdicts).toEqual(['web1 up', 'web2 up']);
  });

  it('use hidden fwmark services that are removed with the checks', async () => {
    await runUntil(() => fwmarkServices().length).toBe(2);
    const { ipvs } = await agent.state();
    expect(ipvs.services.map(({ name, protocol }) => [name, protocol])).toEqual([['web', 'tcp']]);
    await put(topology('{ http: / }'), 2);
    await runUntil(fwmarkServices).toEqual([]);
    expect((await agent.state()).ipvs).toMatchObject({ leaving: [], inSync: true });
  });

  it('keep their marks and ports across an agent restart', async () => {
    await runUntil(verdicts).toEqual(['web1 up', 'web2 up']);
    const seen = () => new Set(agent.web.marked.map(({ mark, from }) => `${mark} ${from?.port}`));
    await runUntil(() => seen().size).toBe(8);
    const before = seen();
    await agent.stop();
    agent.web.marked.splice(0);
    await agent.start();
    await runUntil(() => seen().size).toBe(8);
    expect(seen()).toEqual(before);
  });

  it('pause while this director is a lame duck', async () => {
    const vrrp = agent.startVrrp();
    await runUntil(() => vrrp.connections).toBe(1);
    const report = (lameDuckUntil?: number): FromVrrp => ({
      type: 'report',
      latenessMs: { last: 0, worst: 0 },
      instances: [instanceReport({ lameDuckUntil })],
    });
    vrrp.send(report(Date.now() + 60_000));
    servers[0]!.behaviour = 'fail';
    await runUntil(async () => (await agent.state()).vrrp.instances[0]?.lameDuckUntil).toBeGreaterThan(0);
    const before = await verdicts();
    const { length } = agent.web.marked;
    await runFor(500); // No probe may run during these five intervals.
    expect([await verdicts(), agent.web.marked.length - length]).toEqual([before, 0]);
    vrrp.send(report());
    await runUntil(verdicts).toEqual(['web1 down', 'web2 up']);
  });

  it('mark no realserver as down when the IPVS table is flushed', async () => {
    await runUntil(verdicts).toEqual(['web1 up', 'web2 up']);
    for (let round = 0; round < 3; round++) {
      await agent.ipvs.flush();
      await runUntil(() => fwmarkServices().length).toBe(0);
      await runUntil(() => fwmarkServices().length).toBe(2);
    }
    expect(await verdicts()).toEqual(['web1 up', 'web2 up']);
    expect(downLogLines()).toEqual([]);
  });

  it('raise an alarm and mark no realserver as down when the firewall marks are lost', async () => {
    await runUntil(verdicts).toEqual(['web1 up', 'web2 up']);
    keepsMarks = false;
    for (const key of fwmarkServices())
      for (const item of readTable().get(key) ?? []) agent.ipvs.setCounters(key, item, { inactive: 0 });
    servers[0]!.behaviour = 'fail'; // Unmarked probes now all reach this realserver.
    await runUntil(async () => (await agent.state()).alarms.join('\n')).toMatch(
      /cannot run a `via: vip` check: realserver 127\.0\.0\.21 via 10\.77\.1\.100:80: the check's packets did not reach IPVS with mark \d+/,
    );
    expect(await verdicts()).toEqual(['web1 up', 'web2 up']);
    servers[0]!.behaviour = 'serve';
    keepsMarks = true;
    await runUntil(async () => (await agent.state()).alarms.join('\n')).not.toContain('via: vip');
    expect(agent.lines.join()).toContain('code=check.vip_path_recovered');
  });
});

it('a director that cannot send probes raises an alarm and marks no realserver as down', async () => {
  agent.web.route = () => 'EADDRNOTAVAIL';
  await agent.start();
  await put(topology(), 1);
  await runUntil(async () => (await agent.state()).alarms.join('\n')).toContain(
    'cannot run a `via: vip` check: 10.77.1.100:80 (through IPVS to 127.0.0.21) cannot be checked: the source address or port is not available',
  );
  expect(await verdicts()).toEqual(['web1 unknown', 'web2 unknown']);
});
