import { afterEach, expect, it, vi } from 'vitest';
import { doctorCommand } from '../../../src/controller/commands/doctor.ts';
import { SimulatedHost } from '../cluster/simulated-host.ts';
import { runSimulatedCommand } from './simulated-command.ts';

afterEach(() => vi.useRealTimers());

it('inspects directors that connect long after a realserver', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const realserverConnected = Promise.withResolvers();
  const delayPassed = realserverConnected.promise.then(() => vi.advanceTimersByTimeAsync(10_000));
  const connect = async ({ name }) => {
    if (name === 'web1') realserverConnected.resolve();
    else await delayPassed;
    return new SimulatedHost(name).connection();
  };
  const { findings } = await runSimulatedCommand(doctorCommand(), connect);
  const texts = findings.map(({ what }) => what);
  expect(texts.filter((text) => text.startsWith('cannot inspect'))).toEqual([]);
  for (const name of ['lb1', 'lb2'])
    expect(texts).toContainEqual(expect.stringContaining(`${name} differs from the topology`));
});
