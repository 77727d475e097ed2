/**
 * Tests checks with `via: vip` through the whole agent. A fake connector routes marked probes according to the fake
 * IPVS table.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { TcpTarget } from '../../src/agent/kernel/tcp-connector.ts';
import type { FromVrrp } from '../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { destinationKey, serviceKey } from '../../src/agent/wire/ipvs.ts';
import { AgentFixture, type Realserver } from '../agent/agent-fixture.ts';
import { instanceReport } from '../agent/instance-report-fixture.ts';
import { FakeTcpConnector } from '../agent/kernel/fakes/fake-tcp-connector.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';

let agent: AgentFixture;
let servers: Realserver[];
/** Whether probe packets keep their firewall marks. */
let keepsMarks: boolean;

beforeEach(async () => {
  agent = new AgentFixture();
  agent.streams = new FakeTcpConnector(routeLikeIpvs);
  keepsMarks = true;
  servers = [await agent.realserver(1), await agent.realserver(2)];
});
afterEach(() => agent.end());

/** Probes run every 100 ms; a busy machine may need seconds. */
const eventually = <T>(value: () => T | Promise<T>) => expect.poll(value, { timeout: 10_000, interval: 10 });

/**
 * Routes a probe as IPVS does: by firewall mark first, then by address. Without a match it goes to a closed local port.
 */
function routeLikeIpvs({ address, port, mark }: TcpTarget): { host: string; port: number } {
  const found = table.get(`fwm ${mark}`);
  const [key, destinations] =
    found !== undefined && keepsMarks
      ? [`fwm ${mark}`, found]
      : [`tcp ${address}:${port}`, table.get(`tcp ${address}:${port}`)];
  const [first] = destinations ?? [];
  if (first === undefined) return { host: '127.0.0.9', port: 9 };
  agent.ipvs.setCounters(key, first, { inactive: 1 });
  const [host = '', to = ''] = first.split(':');
  return { host, port: Number(to) };
}

/** A polled copy of the fake IPVS table. Reading the table is asynchronous, but routeLikeIpvs must be synchronous. */
let table = new Map<string, string[]>();
let refreshTimer: NodeJS.Timeout;
beforeEach(() => {
  const refreshTable = async (): Promise<void> => {
    const entries = await agent.ipvs.read();
    table = new Map(
      entries.map(({ service, destinations }) => [
        serviceKey(service.id),
        destinations.map(({ destination }) => destinationKey(destination)),
      ]),
    );
  };
  refreshTimer = setInterval(() => void refreshTable(), 1);
});
afterEach(() => clearInterval(refreshTimer));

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
const fwmarkServices = () => [...table.keys()].filter((key) => key.startsWith('fwm '));
const downLogLines = () => agent.lines.filter((line) => line.includes('code=check.realserver_down'));

describe('checks via the VIP', () => {
  beforeEach(async () => {
    await agent.start();
    await put(topology(), 1);
  });

  it('probe each realserver through IPVS from the DIP, each with its own mark and source ports', async () => {
    await eventually(verdicts).toEqual(['web1 up', 'web2 up']);
    await eventually(() => servers.every(({ requests }) => requests > 5)).toBe(true);
    const { targets } = agent.streams;
    expect(new Set(targets.map(({ address, port, from }) => `${address}:${port} from ${from?.address}`))).toEqual(
      new Set(['10.77.1.100:80 from 10.77.1.11']),
    );
    const targetsByPort = Map.groupBy(targets, ({ from }) => from?.port);
    expect(targetsByPort.size).toBe(8);
    for (const port of targetsByPort.values()) expect(new Set(port.map(({ mark }) => mark)).size).toBe(1);
    expect((await agent.state()).checks[0]?.check).toBe('http 10.77.1.100:80 / through IPVS to 127.0.0.21');
  });

  it('mark only the failing realserver as down', async () => {
    await eventually(verdicts).toEqual(['web1 up', 'web2 up']);
    servers[0]!.behaviour = 'fail';
    await eventually(verdicts).toEqual(['web1 down', 'web2 up']);
    expect(downLogLines()[0]).toContain('10.77.1.100:80 (through IPVS to 127.0.0.21) answered 502');
    servers[0]!.behaviour = 'serve';
    await eventually(verdicts).toEqual(['web1 up', 'web2 up']);
  });

  it('use hidden fwmark services that are removed with the checks', async () => {
    await eventually(() => fwmarkServices().length).toBe(2);
    const { ipvs } = await agent.state();
    expect(ipvs.services.map(({ name, protocol }) => [name, protocol])).toEqual([['web', 'tcp']]);
    await put(topology('{ http: / }'), 2);
    await eventually(fwmarkServices).toEqual([]);
    expect((await agent.state()).ipvs).toMatchObject({ leaving: [], inSync: true });
  });

  it('keep their marks and ports across an agent restart', async () => {
    await eventually(verdicts).toEqual(['web1 up', 'web2 up']);
    const seen = () => new Set(agent.streams.targets.map(({ mark, from }) => `${mark} ${from?.port}`));
    await eventually(() => seen().size).toBe(8);
    const before = seen();
    await agent.stop();
    agent.streams.targets.splice(0);
    await agent.start();
    await eventually(() => seen().size).toBe(8);
    expect(seen()).toEqual(before);
  });

  it('pause while this director is a lame duck', async () => {
    const vrrp = await agent.startVrrp();
    await eventually(() => vrrp.connections).toBe(1);
    const report = (lameDuckUntil?: number): FromVrrp => ({
      type: 'report',
      latenessMs: { last: 0, worst: 0 },
      instances: [instanceReport({ lameDuckUntil })],
    });
    vrrp.send(report(Date.now() + 60_000));
    servers[0]!.behaviour = 'fail';
    await eventually(async () => (await agent.state()).vrrp.instances[0]?.lameDuckUntil).toBeGreaterThan(0);
    const before = await verdicts();
    const { length } = agent.streams.targets;
    await new Promise((resolve) => setTimeout(resolve, 500)); // No probe may run during these five intervals.
    expect([await verdicts(), agent.streams.targets.length - length]).toEqual([before, 0]);
    vrrp.send(report());
    await eventually(verdicts).toEqual(['web1 down', 'web2 up']);
  });

  it('mark no realserver as down when the IPVS table is flushed', async () => {
    await eventually(verdicts).toEqual(['web1 up', 'web2 up']);
    for (let round = 0; round < 3; round++) {
      await agent.ipvs.flush();
      await eventually(() => fwmarkServices().length).toBe(0);
      await eventually(() => fwmarkServices().length).toBe(2);
    }
    expect(await verdicts()).toEqual(['web1 up', 'web2 up']);
    expect(downLogLines()).toEqual([]);
  });

  it('raise an alarm and mark no realserver as down when the firewall marks are lost', async () => {
    await eventually(verdicts).toEqual(['web1 up', 'web2 up']);
    keepsMarks = false;
    for (const key of fwmarkServices())
      for (const item of table.get(key) ?? []) agent.ipvs.setCounters(key, item, { inactive: 0 });
    servers[0]!.behaviour = 'fail'; // Unmarked probes now all reach this realserver.
    await eventually(async () => (await agent.state()).alarms.join('\n')).toMatch(
      /cannot run a `via: vip` check: realserver 127\.0\.0\.21 via 10\.77\.1\.100:80: the check's packets did not reach IPVS with mark \d+/,
    );
    expect(await verdicts()).toEqual(['web1 up', 'web2 up']);
    servers[0]!.behaviour = 'serve';
    keepsMarks = true;
    await eventually(async () => (await agent.state()).alarms.join('\n')).not.toContain('via: vip');
    expect(agent.lines.join()).toContain('code=check.vip_path_recovered');
  });
});

it('a director that cannot send probes raises an alarm and marks no realserver as down', async () => {
  agent.streams = new FakeTcpConnector(() => 'EADDRNOTAVAIL');
  await agent.start();
  await put(topology(), 1);
  await eventually(async () => (await agent.state()).alarms.join('\n')).toContain(
    'cannot run a `via: vip` check: 10.77.1.100:80 (through IPVS to 127.0.0.21) cannot be checked: the source address or port is not available',
  );
  expect(await verdicts()).toEqual(['web1 unknown', 'web2 unknown']);
});
