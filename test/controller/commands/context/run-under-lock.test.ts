/** Tests the cluster lock, and the checks that are repeated once it is held. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { runUnderLock } from '../../../../src/controller/commands/context/run-under-lock.ts';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigForHash,
} from '../../../../src/controller/host/desired/agent-config.ts';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { buildClusterSnapshot } from '../../../../src/controller/judge/plan/cluster-snapshot.ts';
import { readForService } from '../../../../src/controller/load/load-single-service.ts';
import { createOutput } from '../../../../src/controller/output/output.ts';
import type { HostSnapshot } from '../../../../src/controller/reach/read-hosts.ts';
import type { Connection, HostConnection } from '../../../../src/controller/transport/ssh/connection.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';
import { digest, freshFacts, runningAgent } from '../../host/operations/host-facts-fixture.ts';

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-history-'));
  vi.stubEnv('XDG_STATE_HOME', folder);
  return () => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  };
});

const CONFIG = loadExampleTopology('dr');
const ENVIRONMENT = { digest, releases: { x64: { problem: 'none' }, arm64: { problem: 'none' } }, nowSeconds: 0 };
const LOCKED = { ...buildClusterSnapshot(CONFIG, [], [], ENVIRONMENT), why: 'test', absent: [] };
const output = createOutput({ quiet: true });

function createFakeConnection(name: string, stdout: string, done: string[] = []): Connection {
  const runScript = async ([step]: { name: string }[]) => {
    done.push(`${name} ${step?.name}`);
    return { steps: [{ stdout }] };
  };
  return { host: { name }, runScript, close: async () => done.push(`${name} closed`) } as unknown as Connection;
}

it('also locks the reachable directors that --limit excludes', async () => {
  const done: string[] = [];
  const excludedDirectors = ['lb1', 'lb2'].map((name) => createFakeConnection(name, '').host);
  const connect = async ({ name }: HostConnection) =>
    name === 'lb1' ? Promise.reject(new Error('down')) : createFakeConnection(name, '', done);
  await runUnderLock({ ...LOCKED, excludedDirectors, connect }, output, async () => done.push('work'));
  expect(done).toEqual(['lb2 lock', 'work', 'lb2 unlock', 'lb2 closed']);
});

it('skips the work if the check under the lock fails', async () => {
  const work = vi.fn();
  const recheck = () => {
    throw new Error('needed again');
  };
  await expect(runUnderLock({ ...LOCKED, recheck }, output, work)).rejects.toThrow('needed again');
  expect(work).not.toHaveBeenCalled();
});

it('--service does not revert changes that another run applied in the meantime', async () => {
  const before = digest(serializeConfigForHash(CONFIG));
  const connection = createFakeConnection('lb1', renderAgentConfigFile(serializeAgentConfig(CONFIG, 'lb1'), before, 7));
  const running = (hash: string): HostSnapshot[] => {
    const agent = runningAgent({ state: agentState({ config: { ...agentState().config, hash } }) });
    return [
      {
        target: { wanted: buildDesiredHosts(CONFIG)[0]!, connection: connection.host },
        connection,
        facts: freshFacts({ agent }),
      },
    ];
  };
  const { rebuild } = await readForService(CONFIG, 'http', running(before), ENVIRONMENT);
  expect(() => rebuild(running(before))).not.toThrow();
  expect(() => rebuild(running('another'))).toThrow('another run has changed');
});
