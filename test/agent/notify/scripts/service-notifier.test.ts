/** Tests which service commands run, in which order, and what runs again after an agent restart. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  createServiceHealth,
  type ServiceHealth,
  type ServiceMember,
} from '../../../../src/agent/checks/health/service-health.ts';
import { ServiceNotifier } from '../../../../src/agent/notify/scripts/service-notifier.ts';
import { Journal } from '../../../../src/agent/runtime/journal.ts';
import type { Program, ProgramResult } from '../../../../src/agent/runtime/script-runner.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../../runtime-fixture.ts';
import { storedConfig, webTopology } from '../../stored-config-fixture.ts';

const COMMANDS = `
    quorum: { weight: 2, up: [/q, up], down: [/q, down], on_stop: down }
    notify: { up: [/rs, up], down: [/rs, down], user: announcer }
`;

let folder: string;
let startedPrograms: Program[];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'services-'));
  startedPrograms = [];
});
afterEach(() => rmSync(folder, { recursive: true }));

const takeCommandLines = () =>
  startedPrograms.splice(0).map(({ run, environment }) => [...run, environment?.['LVS_REALSERVER']].join(' ').trim());
const nextTick = () => new Promise((resolve) => setImmediate(resolve));
const { config } = storedConfig(webTopology({ ports: [80, 80], service: COMMANDS }));
const service = config.services[0]!;

/** Creates a notifier as at agent start-up. */
function createNotifier(waitForExit = async () => {}): ServiceNotifier {
  const journal = new Journal(
    () => {},
    () => 0,
  );
  const runProgram = async (program: Program): Promise<ProgramResult> => {
    startedPrograms.push(program);
    await waitForExit();
    return { problem: undefined, exitCode: 0, output: '' };
  };
  const notifier = new ServiceNotifier(
    createRuntime({ clock: new FakeClock(), journal, runProgram, runtimeFolder: folder }),
  );
  notifier.configure({ cluster: 'c', director: 'lb1' }, config);
  return notifier;
}

/** `u` up, `d` down, `p` presumed down, `?` unknown. */
function members(letters: string): ServiceMember[] {
  return [...letters].map((letter, index) => ({
    name: `web${index + 1}`,
    verdict: letter === 'u' ? 'up' : letter === '?' ? 'unknown' : 'down',
    isPresumed: letter === 'p',
    isDeliberate: false,
    sinceMs: 0,
    weight: 1,
    error: letter === 'd' ? 'is refused' : null,
  }));
}

async function evaluate(notifier: ServiceNotifier, letters: string, health: Partial<ServiceHealth>): Promise<string[]> {
  notifier.onEvaluated(service, members(letters), createServiceHealth(0, health));
  await nextTick();
  await nextTick();
  return takeCommandLines();
}

describe('commands of a service', () => {
  it('run once for each change of the quorum or a realserver', async () => {
    const notifier = createNotifier();
    expect(await evaluate(notifier, '??', { quorum: 'unknown' })).toEqual([]);
    expect(await evaluate(notifier, 'uu', { quorum: 'up' })).toEqual(['/q up', '/rs up web1', '/rs up web2']);
    expect(await evaluate(notifier, 'uu', { quorum: 'up' })).toEqual([]);
    expect(await evaluate(notifier, 'du', { quorum: 'down' })).toEqual(['/q down', '/rs down web1']);
  });

  it("are replaced by a realserver's own commands, which no other realserver runs", async () => {
    const own = { up: null, down: ['/fence', 'first'], user: 'root', group: 'adm', unconfined: true } as const;
    const [first, second] = service.realservers;
    const notifier = createNotifier();
    const services = [{ ...service, realservers: [{ ...first!, notify: own }, second!] }];
    notifier.configure({ cluster: 'c', director: 'lb1' }, { ...config, services });
    expect(await evaluate(notifier, 'ud', { quorum: 'unknown' })).toEqual(['/rs down web2']);
    notifier.onEvaluated(service, members('dd'), createServiceHealth(0, { quorum: 'unknown' }));
    await nextTick();
    expect(startedPrograms).toMatchObject([{ run: own.down, user: 'root', group: 'adm', unconfined: true }]);
  });

  it('receive their subject in environment variables', async () => {
    createNotifier().onEvaluated(service, members('d'), createServiceHealth(0, { quorum: 'up' }));
    await nextTick();
    expect(startedPrograms.find(({ run }) => run[0] === '/rs')).toMatchObject({
      user: 'announcer',
      environment: {
        LVS_TYPE: 'REALSERVER',
        LVS_NAME: 'web1 of http',
        LVS_SERVICE: 'http',
        LVS_REALSERVER: 'web1',
        LVS_STATE: 'DOWN',
        LVS_CAUSE: 'is refused',
        LVS_VIPS: '10.77.1.100',
      },
    });
  });

  it('do not run for a presumed failure or for a realserver kept by fail-open', async () => {
    const notifier = createNotifier();
    expect(await evaluate(notifier, 'pu', { quorum: 'up' })).toEqual(['/q up', '/rs up web2']);
    const failOpen = {
      up: new Set<string>(),
      failedAtMs: new Map(),
      open: { sinceMs: 0, held: new Set(['web2']), belowShareSinceMs: null },
    };
    expect(await evaluate(notifier, 'pd', { quorum: 'up', failOpen })).toEqual([]);
    expect(await evaluate(notifier, 'pd', { quorum: 'up' })).toEqual(['/rs down web2']);
  });

  it('do not run again after a restart', async () => {
    const previous = createNotifier();
    await evaluate(previous, 'ud', { quorum: 'down' });
    await previous.stop(false);
    expect(takeCommandLines()).toEqual([]);
    const notifier = createNotifier();
    expect(notifier.getNotifiedQuorum('http')).toBe('down');
    expect(await evaluate(notifier, 'ud', { quorum: 'down' })).toEqual([]);
    expect(await evaluate(notifier, 'uu', { quorum: 'up' })).toEqual(['/q up', '/rs up web2']);
  });

  it('run quorum.down once when the agent is stopped permanently', async () => {
    const previous = createNotifier();
    await evaluate(previous, 'uu', { quorum: 'up' });
    await previous.stop(true);
    expect(takeCommandLines()).toEqual(['/q down']);
    const notifier = createNotifier();
    expect(await evaluate(notifier, 'uu', { quorum: 'down' })).toEqual([]);
    expect(await evaluate(notifier, 'uu', { quorum: 'up' })).toEqual(['/q up']);
    await evaluate(notifier, 'uu', { quorum: 'down' });
    await notifier.stop(true);
    expect(takeCommandLines()).toEqual([]);
  });
});

it('runs at most eight commands at once, and starts the others in order', async () => {
  const exits: (() => void)[] = [];
  const notifier = createNotifier(() => new Promise((resolve) => exits.push(resolve)));
  const large = storedConfig(webTopology({ ports: Array(10).fill(80), service: COMMANDS })).config;
  notifier.configure({ cluster: 'c', director: 'lb1' }, large);
  const started = await evaluate(notifier, 'd'.repeat(10), { quorum: 'unknown' });
  expect(started).toEqual([1, 2, 3, 4, 5, 6, 7, 8].map((number) => `/rs down web${number}`));
  exits[4]?.();
  await nextTick();
  expect(takeCommandLines()).toEqual(['/rs down web9']);
});
