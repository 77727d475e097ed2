/**
 * Tests the trial of a new default route: which connection runs each command, and the error if the host becomes
 * unreachable.
 */
import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { switchDefaultRoute } from '../../../../src/controller/jobs/apply/default-route.ts';
import type { HostRun, Run } from '../../../../src/controller/steps/run/run.ts';
import type { ScriptResult, Step } from '../../../../src/controller/transport/shell/script-step-types.ts';
import type { Connection } from '../../../../src/controller/transport/ssh/connection.ts';
import { createTarget, SimulatedHost } from '../../cluster/simulated-host.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { freshFacts } from '../../host/operations/host-facts-fixture.ts';

const web1 = buildDesiredHosts(loadExampleTopology('nat')).find(({ host }) => host === 'web1')!;
const wanted = {
  ...web1,
  placed: { ...web1.placed, returnRoute: { ...web1.placed.returnRoute!, hostWide: true as const } },
};

/** Returns a connection that logs its steps. The first `refuses.left` scripts fail. */
function connection(name: string, log: string[], refuses = { left: 0 }): Connection {
  const runScript = async (steps: readonly Step[]): Promise<ScriptResult> => {
    const ran = steps.flatMap((step) => ('commands' in step ? [step.name] : []));
    log.push(...ran.map((item) => `${name}: ${item}`));
    const [first] = steps;
    const failed =
      refuses.left-- > 0 && first ? { name: first.name, exitCode: 1, failedCommand: 0, stdout: '', stderr: '' } : null;
    return { steps: failed ? [failed] : [], failed } as unknown as ScriptResult;
  };
  return { runScript, close: async () => void log.push(`${name}: closed`) } as unknown as Connection;
}

function createRun(connect: Run['connect']): { run: Run; host: HostRun; log: string[] } {
  const log: string[] = [];
  const host: HostRun = {
    target: createTarget(new SimulatedHost('web1', [], () => {}), wanted),
    connection: connection('first', log),
    facts: freshFacts(),
    ok: 0,
    changed: 0,
    failure: null,
    activity: '',
  };
  const run = {
    hosts: [host],
    absent: [],
    emit: () => {},
    stopping: () => false,
    connect,
    shared: { releases: { x64: {} }, pins: [] },
  };
  return { run: run as unknown as Run, host, log };
}

it('confirms the route only after a new connection has seen that the trial started', async () => {
  const refuses = { left: 1 };
  let made = 0;
  const { run, host, log } = createRun(async () => connection(`new ${++made}`, log, refuses));
  expect(await switchDefaultRoute(run, host)).toBe(true);
  expect(log).toEqual([
    'first: host route',
    'new 1: begun',
    'new 1: closed',
    'new 2: begun',
    'new 2: confirm',
    'new 2: closed',
  ]);
  expect(host).toMatchObject({ changed: 1, failure: null });
});

it('fails and names the gateway if the run is aborted before confirmation', async () => {
  const aborter = new AbortController();
  const { run, host } = createRun(async () => {
    aborter.abort();
    throw new Error('no route to host');
  });
  expect(await switchDefaultRoute({ ...run, signal: aborter.signal }, host)).toBe(false);
  expect(host.failure?.message).toMatch(/unreachable with the default route via 10\.77\.2\.1/);
});
