/** What is decided before the lock is taken may be wrong once it is. */
import { beforeEach, expect, it, vi } from 'vitest';
import * as cluster from '../../../../src/controller/cluster/hosts.ts';
import { viewOf } from '../../../../src/controller/cluster/plan/snapshot.ts';
import * as journal from '../../../../src/controller/cluster/run-history.ts';
import { underLock } from '../../../../src/controller/commands/context/locked-run.ts';
import { readForService } from '../../../../src/controller/commands/context/single-service.ts';
import { agentConfigFile, agentConfigText, hashedText } from '../../../../src/controller/host/desired/agent-config.ts';
import { wantedHosts } from '../../../../src/controller/host/desired/build-hosts.ts';
import { createOutput } from '../../../../src/controller/output/output.ts';
import type { Connection, HostConnection } from '../../../../src/controller/transport/ssh/connection.ts';
import { topology } from '../../host/desired/example-topologies.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';
import { digest, freshFacts, runningAgent } from '../../host/operations/host-facts-fixture.ts';

beforeEach(() => {
  vi.spyOn(cluster, 'readAgain').mockImplementation(async (readings) => [...readings]);
  vi.spyOn(journal, 'openJournal').mockReturnValue({ write() {}, close() {} });
  return () => vi.restoreAllMocks();
});

const CONFIG = topology('dr');
const AROUND = { digest, releases: { x64: { problem: 'none' }, arm64: { problem: 'none' } }, nowSeconds: 0 };
const LOCKED = { ...viewOf(CONFIG, [], [], AROUND), why: 'test', absent: [] };
const output = createOutput({ quiet: true });

function answering(name: string, stdout: string, done: string[] = []): Connection {
  const runScript = async ([step]: { name: string }[]) => {
    done.push(`${name} ${step?.name}`);
    return { steps: [{ stdout }] };
  };
  return { host: { name }, runScript, close: async () => done.push(`${name} closed`) } as unknown as Connection;
}

it('directors that a limit leaves out are locked, as far as they are there', async () => {
  const done: string[] = [];
  const leftOut = ['lb1', 'lb2'].map((name) => answering(name, '').host);
  const connect = async ({ name }: HostConnection) =>
    name === 'lb1' ? Promise.reject(new Error('down')) : answering(name, '', done);
  await underLock({ ...LOCKED, leftOut, connect }, output, async () => done.push('work'));
  expect(done).toEqual(['lb2 lock', 'work', 'lb2 unlock', 'lb2 closed']);
});

it('no work is done that is refused by what is read under the lock', async () => {
  const work = vi.fn();
  const recheck = () => {
    throw new Error('needed again');
  };
  await expect(underLock({ ...LOCKED, recheck }, output, work)).rejects.toThrow('needed again');
  expect(work).not.toHaveBeenCalled();
});

it('--service does not take back what another run has applied meanwhile', async () => {
  const before = digest(hashedText(CONFIG));
  const connection = answering('lb1', agentConfigFile(agentConfigText(CONFIG, 'lb1'), before, 7));
  const running = (hash: string): cluster.Reading[] => {
    const agent = runningAgent({ state: agentState({ config: { ...agentState().config, hash } }) });
    return [
      {
        target: { wanted: wantedHosts(CONFIG)[0]!, connection: connection.host },
        connection,
        facts: freshFacts({ agent }),
      },
    ];
  };
  const { again } = await readForService(CONFIG, 'http', running(before), AROUND);
  expect(() => again(running(before))).not.toThrow();
  expect(() => again(running('another'))).toThrow('another run has changed');
});
