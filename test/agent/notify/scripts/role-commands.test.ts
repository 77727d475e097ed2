/** Tests the retries, the confirmation and the alerts of the commands for MASTER, against a provider on virtual time. */
import { memfs } from 'memfs';
import { expect, it } from 'vitest';
import { NotificationDispatcher } from '../../../../src/agent/notify/dispatcher.ts';
import { Journal } from '../../../../src/agent/runtime/journal.ts';
import { describeProgress, formatCommandAlarms } from '../../../../src/model/status/notify-commands.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../../runtime-fixture.ts';
import { storedConfig } from '../../stored-config-fixture.ts';

const [MASTER, CONFIRM] = [{ master: ['attach'] }, { confirm: { run: ['ask'] } }];

class Director {
  readonly clock = new FakeClock();
  readonly fs = memfs({ '/state/.keep': '', '/run/.keep': '' }).fs;
  /** Each run as `[second, program]`. */
  readonly runs = [];
  readonly alerts = [];
  trackers = [];
  hasAddress = false;
  isRoleKnown = true;
  /** Replaces the result of a program. */
  results = {};
  dispatcher;

  constructor(notify) {
    this.start(notify);
  }

  start(notify) {
    const send = async (alerts) => {
      this.alerts.push(...alerts.flatMap(({ kind, to }) => (kind === 'instance' ? [] : `${kind} ${to}`)));
      return { answer: 'ok', isComplete: true };
    };
    this.dispatcher = new NotificationDispatcher({
      isRoleKnown: () => this.isRoleKnown,
      ...createRuntime({ clock: this.clock, fs: this.fs, journal: new Journal(() => {}, Date.now) }),
      runProgram: async ({ run: [program] }) => this.#run(program),
      createChannels: () => [{ name: 'webhook', target: 'test', batchDelayMs: 0, pauseMs: 0, maxBatchSize: 9, send }],
      policies: { listWithReserves: () => this.reserves ?? [] },
      listAlertingTrackers: () => this.trackers,
      stateFolder: '/state',
      runtimeFolder: '/run',
    });
    this.configure(notify);
  }

  configure(notify, name = 'web') {
    const directors = { lb1: { dip: { eth1: '10.0.0.11' } }, lb2: { dip: { eth1: '10.0.0.12' } } };
    const vrrp = { [name]: { vrid: 51, vips: ['10.0.0.100'], prefer: ['lb1', 'lb2'], notify } };
    this.dispatcher.configure(storedConfig(JSON.stringify({ cluster: 'shop', directors, vrrp })));
  }

  #run(program) {
    this.runs.push([this.clock.now() / 1_000, program]);
    const result = this.results[program] ?? (program === 'ask' && !this.hasAddress ? 1 : 0);
    if (program === 'attach' && result === 0) this.hasAddress = true;
    if (typeof result !== 'number') return result;
    return { exitCode: result, output: '', problem: result === 0 ? undefined : `code ${result}` };
  }

  become(to, seconds = 0) {
    this.dispatcher.onTransition({ instance: 'web', from: 'INIT', to, cause: 'test', at: 0 });
    return this.pass(seconds);
  }

  async pass(seconds, everySecond = () => {}) {
    for (let second = 0; second <= seconds; second++) {
      if (second > 0) this.clock.advance(1_000);
      await new Promise(setImmediate);
      this.dispatcher.checkConditions();
      everySecond();
    }
  }

  times(program) {
    return this.runs.flatMap(([second, name]) => (name === program ? second : []));
  }

  get state() {
    return this.dispatcher.commands.states[0];
  }

  get alarms() {
    return formatCommandAlarms(this.state);
  }
}

async function failAsMaster(notify, seconds) {
  const own = new Director(notify);
  own.results = { attach: 22 };
  await own.become('MASTER', seconds);
  return own;
}

it('runs a failed command once by default, and reports it across a restart until the role ends', async () => {
  const own = await failAsMaster(MASTER, 100);
  await own.dispatcher.stop(false);
  own.start(MASTER);
  own.dispatcher.onConnected([{ name: 'web', state: 'MASTER', cause: 'test', since: 0, priority: 100 }]);
  await own.pass(5);
  expect([own.times('attach'), own.alarms]).toEqual([[0], ['the notify command "master" of web failed: code 22']]);
  await own.become('BACKUP', 5);
  expect(own.alarms).toEqual([]);
  await expect.poll(() => own.alerts).toEqual(['command failed', 'command ok']);
});

it('retries with a growing pause', async () => {
  const own = await failAsMaster({ ...MASTER, retries: 8 }, 400);
  expect([own.times('attach'), own.state.progress]).toEqual([[0, 1, 3, 7, 15, 31, 63, 123, 183], 'finished']);
});

it.each([
  ['the command succeeds', (own) => Object.assign(own, { results: {} }), [0, 1, 3]],
  ['the role ends', (own) => own.become('BACKUP'), [0, 1]],
])('stops the retries when %s', async (_when, change, times) => {
  const own = await failAsMaster({ ...MASTER, retries: 8 }, 2);
  expect(own.state.progress).toBe('retrying');
  await change(own);
  await own.pass(60);
  expect([own.times('attach'), own.alarms]).toEqual([times, []]);
});

it.each([
  ['an operator asks', (own) => own.dispatcher.commands.retry('web')],
  ['its settings change', (own) => own.configure({ ...MASTER, env: { REGION: 'west' } })],
])('runs a failed command again when %s, but no command that has succeeded', async (_when, change) => {
  const own = await failAsMaster(MASTER, 5);
  own.results = {};
  change(own);
  await own.pass(5);
  own.dispatcher.commands.retry('web');
  own.configure({ ...MASTER, env: { REGION: 'east' } });
  await own.pass(5);
  expect([own.times('attach'), own.alarms]).toEqual([[0, 5], []]);
});

it('keeps a failure under a new name, and forgets that of a removed command', async () => {
  const own = await failAsMaster(MASTER, 1);
  own.configure(MASTER, 'shop');
  expect(own.alarms).toEqual(['the notify command "master" of shop failed: code 22']);
  own.configure({ backup: ['other'] }, 'shop');
  expect(own.alarms).toEqual([]);
});

it('confirms often after a takeover, and takes the address back from a late call', async () => {
  const own = new Director({ ...MASTER, ...CONFIRM });
  await own.become('MASTER', 200);
  expect(own.times('ask')).toEqual([1, 2, 4, 8, 16, 32, 64, 124, 184]);
  own.hasAddress = false;
  await own.pass(60);
  expect([own.times('attach'), own.alarms]).toEqual([[0, 244], []]);
});

it('only raises an alarm for an unknown answer', async () => {
  const own = new Director({ ...MASTER, ...CONFIRM });
  own.results = { ask: 2 };
  await own.become('MASTER', 200);
  expect([own.times('attach'), own.alarms]).toEqual([[0], [expect.stringContaining('gives no answer')]]);
  expect(own.alerts).toEqual([]);
});

it('lets a yes end the failure of a call that has timed out', async () => {
  const own = await failAsMaster({ ...MASTER, ...CONFIRM }, 0);
  own.hasAddress = true;
  await own.pass(1);
  expect([own.times('attach'), own.alarms, own.state.progress]).toEqual([[0], [], 'finished']);
});

it('attaches the address after an outage that outlasts the retries', async () => {
  const own = await failAsMaster({ ...MASTER, ...CONFIRM, retries: 2 }, 1_000);
  expect([own.state.progress, own.times('attach').length]).toEqual([
    'finished',
    expect.toSatisfy((count) => count < 30),
  ]);
  own.results = {};
  await own.pass(62);
  expect([own.hasAddress, own.alarms]).toEqual([true, []]);
});

it('limits the attempts in a split brain, and tries again when it has ended', async () => {
  const own = new Director({ ...MASTER, ...CONFIRM });
  await own.become('MASTER');
  await own.pass(500, () => Object.assign(own, { hasAddress: false }));
  expect([own.times('attach').length, own.alarms]).toEqual([6, [expect.stringContaining('answers no')]]);
  own.dispatcher.onRivalGone('web');
  await own.pass(5);
  expect([own.hasAddress, own.alarms]).toEqual([true, []]);
});

it('shows a command that waits, and one that ends out of order', async () => {
  const own = new Director({ ...MASTER, backup: ['slow'], timeout: 'none' });
  const [wait, end] = [Promise.withResolvers(), Promise.withResolvers()];
  own.results = { slow: wait.promise };
  await own.become('BACKUP');
  await own.become('MASTER');
  expect(own.state).toMatchObject({ role: 'MASTER', progress: 'waiting', running: { command: 'backup' } });
  expect(describeProgress(own.state, 0)).toContain('the commands for MASTER wait for the command "backup"');
  wait.resolve({ exitCode: null, output: '', ending: end.promise });
  await own.pass(10);
  expect([own.state.progress, own.state.running.command, own.alarms]).toEqual(['detached', 'backup', []]);
  end.resolve({ exitCode: 0, output: '' });
  await own.pass(0);
  expect(own.alarms).toEqual([expect.stringContaining('"backup" of web ended after the commands for MASTER')]);
  own.dispatcher.commands.retry('web');
  await own.pass(0);
  expect([own.times('attach'), own.alarms]).toEqual([[0, 10], []]);
});

it('alerts once for a tracker, and ends the alert when the tracker is removed', async () => {
  const own = new Director({});
  for (const state of ['up', 'down', 'unknown', 'down']) {
    own.trackers = [{ kind: 'script', name: 'proxy', state, isDown: state === 'down', error: null }];
    await own.pass(2);
  }
  own.trackers = [];
  await own.pass(1);
  await expect.poll(() => own.alerts).toEqual(['tracker down', 'tracker up']);
});

it('alerts while the standbys of a service serve', async () => {
  const own = new Director({});
  for (const standbys of [null, { sinceMs: 0 }, null]) {
    own.reserves = [{ service: { name: 'db' }, health: { quorum: 'up', standbys } }];
    await own.pass(2);
  }
  await expect.poll(() => own.alerts).toEqual(['standby serving', 'standby waiting']);
});

it('alerts while a service has a second writer', async () => {
  const own = new Director({});
  for (const claimants of [[], ['db2'], []]) {
    own.reserves = [{ service: { name: 'db', oneWriter: true }, writer: { realserver: 'db1', claimants } }];
    await own.pass(2);
  }
  await expect.poll(() => own.alerts).toEqual(['writer failed', 'writer ok']);
});
