/**
 * Tests what clients notice when the MASTER's machine or one of the agent's processes dies. Service gaps are compared
 * with the VRRP timers, allowing for the scheduling delay of the load generator.
 */
// @module-tag alone

import { beforeAll, describe, expect, it } from 'vitest';
import { runScript, tryRun } from '../../vm-lab/exec.ts';
import { powerOff } from '../../vm-lab/faults.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import {
  apply,
  findArpResponders,
  findVipOwners,
  findVrrpPid,
  lvsctl,
  sendRequests,
  topologyPath,
} from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
/** The master_down interval of lb2, with 1 s advertisements and priority 100 (RFC 9568 section 6.1). */
const MASTER_DOWN_MS = 3000 + ((256 - 100) / 256) * 1000;
const TOLERANCE_MS = 50;
const lab = labForTests();

beforeAll(async () => {
  await apply(lab(), 'dr');
});

interface VrrpView {
  readonly directors: readonly {
    readonly director: string;
    readonly state?: {
      readonly vrrp: { readonly instances: readonly { readonly state: string; readonly since: number }[] };
    };
  }[];
}

/** Returns the state and the time of the last transition of the only instance, by director. */
async function readVrrpStates(): Promise<Record<string, string>> {
  const { stdout } = await lvsctl(lab(), ['status', topologyPath('dr'), '--json']);
  const view = JSON.parse(stdout) as VrrpView;
  return Object.fromEntries(
    view.directors.map(({ director, state }) => {
      const instance = state?.vrrp.instances[0];
      return [director, instance === undefined ? 'unknown' : `${instance.state} since ${instance.since}`];
    }),
  );
}

async function waitUntilStable(): Promise<void> {
  await eventually(
    async () => ({
      owners: await findVipOwners(lab(), VIP),
      vrrp: await readVrrpStates(),
      answers: await sendRequests(lab(), URL, 6),
    }),
    ({ owners, vrrp: states, answers }) =>
      owners.length === 1 &&
      Object.values(states).filter((state) => state.startsWith('BACKUP')).length === 1 &&
      answers['web1'] !== undefined &&
      answers['web2'] !== undefined,
    60_000,
  );
}

describe('the MASTER', () => {
  it('loses power: the BACKUP takes over within master_down', async () => {
    await waitUntilStable();
    const [master = 'lb1'] = await findVipOwners(lab(), VIP);
    const requests = startRequests(lab(), URL);
    await requests.until(({ succeeded }) => succeeded > 100, 20_000);
    await powerOff(lab(), master);
    const offMs = Date.now();
    await requests.until(({ lastSuccessMs }) => lastSuccessMs > offMs + 1000, 30_000);
    const { longestGap, latestBeginMs } = await requests.stop();
    expect(longestGap.ms).toBeLessThanOrEqual(MASTER_DOWN_MS + TOLERANCE_MS + latestBeginMs);
  });
});

describe('the agent on the MASTER', () => {
  it('survives the death of its VRRP process: no failed request, no transition, no cut connection', async () => {
    await waitUntilStable();
    const before = await readVrrpStates();
    const [master = 'lb1'] = await findVipOwners(lab(), VIP);
    const requests = startRequests(lab(), URL, { timeoutMs: 2000 });
    const held = startLongLivedConnections(lab(), URL, { connections: 10, downloads: 2, downloadPath: '/slow' });
    await requests.until(({ succeeded }) => succeeded > 50, 20_000);
    const pid = await findVrrpPid(lab(), master);
    await runScript(lab(), master, `kill -9 ${pid}`);
    const killedMs = Date.now();
    await eventually(
      () => findVrrpPid(lab(), master),
      (now) => now !== '' && now !== pid,
      20_000,
    );
    // If the BACKUP were going to take over, it would have done so by then.
    await requests.until(({ endedMs }) => endedMs > killedMs + MASTER_DOWN_MS + 1_000, 30_000);
    const report = await requests.stop();
    expect(report.causes).toEqual({});
    const { cutConnections, cutDownloads } = await held.stop();
    expect({ cutConnections, cutDownloads }).toEqual({ cutConnections: 0, cutDownloads: 0 });
    const after = await eventually(readVrrpStates, (states) => !Object.values(states).includes('unknown'), 20_000);
    expect(Object.values(after).map((state) => state.split(' ')[0])).toEqual(
      Object.values(before).map((state) => state.split(' ')[0]),
    );
  });

  it('leaves exactly one host answering ARP for the VIP if it cannot restart', async () => {
    await waitUntilStable();
    const [master = 'lb1'] = await findVipOwners(lab(), VIP);
    // Without its release directory, every restart fails, as after a broken upgrade.
    await runScript(
      lab(),
      master,
      'mv /opt/lvs-agent/current /opt/lvs-agent/away; systemctl kill -s KILL lvs-agent lvs-vrrp',
    );
    await eventually(
      () => findVipOwners(lab(), VIP),
      ([owner]) => owner !== undefined && owner !== master,
      20_000,
    );
    await eventually(
      () => findVipOwners(lab(), VIP),
      (owners) => owners.length === 1,
      20_000,
    );
    expect(await findArpResponders(lab(), VIP)).toHaveLength(1);
    expect(Object.keys(await sendRequests(lab(), URL, 20)).sort()).toEqual(['web1', 'web2']);
    await runScript(lab(), master, 'mv /opt/lvs-agent/away /opt/lvs-agent/current');
    await waitUntilStable();
    expect(await findVipOwners(lab(), VIP)).not.toEqual([master]);
  });

  it('runs scripts without capabilities', async () => {
    const output = await runScript(
      lab(),
      'lb1',
      '/opt/lvs-agent/current/lvs-run lvs-script -- /bin/grep -E "^(Uid|CapEff|CapPrm|CapBnd|CapAmb|NoNewPrivs)" /proc/self/status',
    );
    expect(output).toMatch(/CapEff:\s+0{16}/);
    expect(output).toMatch(/CapPrm:\s+0{16}/);
    expect(output).toMatch(/NoNewPrivs:\s+1/);
    expect(output).not.toMatch(/Uid:\s+0\b/);
  });

  it('keeps running after malformed control requests and VRRP packets', async () => {
    await waitUntilStable();
    const pids = () => runScript(lab(), 'lb1', 'systemctl show -P MainPID lvs-agent lvs-vrrp');
    const before = await pids();
    const requests = [
      'PUT /v1/config HTTP/1.1\\r\\nContent-Length: 9\\r\\n\\r\\n{"config"',
      'GARBAGE',
      'GET /v1/nothing HTTP/1.0\\r\\n\\r\\n',
    ];
    for (const request of requests) {
      await tryRun(lab(), 'lb1', [
        'sh',
        '-c',
        `printf '${request}' | timeout 5 /opt/lvs-agent/current/stdio /run/lvs-agent/control.sock`,
      ]);
    }
    await runScript(
      lab(),
      'web3',
      `python3 - <<'END'
import socket, random
random.seed(7)
s = socket.socket(socket.AF_INET, socket.SOCK_RAW, 112)
for _ in range(2000):
    s.sendto(bytes(random.randrange(256) for _ in range(random.randrange(60))), ('10.77.1.11', 0))
END`,
    );
    expect(await pids()).toBe(before);
    await waitUntilStable();
  });
});
