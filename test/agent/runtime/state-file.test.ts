/** Tests that damaged state files and failing writes lose no data, with the stores that use the files. */

import fs, { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ProbePaths } from '../../../src/agent/checks/via-vip-probe-routing.ts';
import { ConfigStore } from '../../../src/agent/config/config-store.ts';
import { HandOverManager } from '../../../src/agent/failover/hand-over-manager.ts';
import { KeyRotator } from '../../../src/agent/failover/hmac-key-rotation.ts';
import { HoldManager } from '../../../src/agent/failover/takeover-hold-manager.ts';
import { TemporarySysctls } from '../../../src/agent/host/temporary-sysctls.ts';
import { TableReconciler } from '../../../src/agent/ipvs/table-reconciler.ts';
import { LastNotifiedStore } from '../../../src/agent/notify/last-notified-store.ts';
import { OverrideStore } from '../../../src/agent/overrides/override-store.ts';
import { serializeOverrideSet } from '../../../src/agent/overrides/weight-override-set.ts';
import { toEntries, toOverrideSet } from '../../../src/agent/peer-sync/override-encoding.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { getSetAsideAlarms } from '../../../src/agent/runtime/set-aside-files.ts';
import { openClockOffsetStore } from '../../../src/agent/vrrp/process/hmac-clock-offset-store.ts';
import { openFixtures } from '../../compatibility/released.ts';
import { messagesOf } from '../../finding-messages.ts';
import { FakeSysctls } from '../kernel/fakes/fake-sysctls.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { createView } from '../view-fixture.ts';

const { readFixture } = openFixtures('0.1.0');
const wall = () => 1_000_000;
let folder: string;
let journal: Journal;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'state-file-'));
  journal = new Journal(() => {}, wall);
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

const read = (name: string) => readFileSync(join(folder, name), 'utf8');
function write(name: string, content: unknown) {
  writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  return read(name);
}
const codes = () => journal.since(0).map(({ code }) => code);
const openOverrides = () => new OverrideStore(createRuntime({ folder, journal, wall }));
function openHolds() {
  const holds = new HoldManager(
    createRuntime({ stateFolder: folder, journal, wall, view: createView(), onChange() {} }),
  );
  return {
    add: (hold) => holds.hold(hold, true),
    get all() {
      return holds.requests.requested;
    },
  };
}
const drain = (realserver: string) => ({
  realserver,
  service: null,
  weight: 0,
  owner: 'ann',
  reason: null,
  since: 900_000,
  until: null,
});
const hold = { instance: null, owner: 'ann', reason: null, since: 1, until: 2_000_000 };

describe('an unreadable file', () => {
  it('is kept under a new name, with an event, and an alarm until it is deleted', () => {
    const original = write('overrides.json', '[{"realserver":');
    openOverrides().add([drain('web1')]);
    expect(read('overrides.json.unreadable-1')).toBe(original);
    expect(openOverrides().all).toEqual([drain('web1')]);
    expect(codes()).toEqual(['override.read_failed']);
    expect(messagesOf(getSetAsideAlarms(fs, [folder]))).toEqual([
      expect.stringContaining('overrides.json.unreadable-1'),
    ]);
    rmSync(join(folder, 'overrides.json.unreadable-1'));
    expect(messagesOf(getSetAsideAlarms(fs, [folder]))).toEqual([]);
  });

  it('does not replace an earlier one', () => {
    for (const text of ['first', 'second']) {
      write('holds.json', text);
      openHolds();
    }
    expect([read('holds.json.unreadable-1'), read('holds.json.unreadable-2')]).toEqual(['first', 'second']);
  });

  it('may be a folder', () => {
    mkdirSync(join(folder, 'holds.json'));
    write('holds.json/note', 'text');
    openHolds().add(hold);
    expect([read('holds.json.unreadable-1/note'), openHolds().all]).toEqual(['text', [hold]]);
  });

  it('is not quoted in the event, because it may contain a key', () => {
    write('config.json', '{"key": s3cret}');
    const { error } = new ConfigStore(createRuntime({ journal }), join(folder, 'config.json')).load();
    expect(JSON.stringify([error, journal.since(0)])).not.toContain('s3cret');
  });

  it('survives when last-good.json takes the place of config.json', () => {
    const lastGood = JSON.parse(write('last-good.json', readFixture('director/state/config.json')));
    const original = write('config.json', { ...lastGood, config: { ...lastGood.config, services: 'a newer shape' } });
    const { stored, error } = new ConfigStore(createRuntime({ journal }), join(folder, 'config.json')).load();
    expect([stored, JSON.parse(read('config.json'))]).toEqual([lastGood, lastGood]);
    expect(error).toContain('config.config.services');
    expect(read('config.json.unreadable-1')).toBe(original);
  });

  it('is set aside once, however often the agent starts without a usable configuration', () => {
    write('config.json', 'broken');
    for (const _start of [1, 2])
      expect(new ConfigStore(createRuntime({ journal }), join(folder, 'config.json')).load().error).not.toBeNull();
    expect(readdirSync(folder).sort()).toEqual(['config.json', 'config.json.unreadable-1']);
  });

  it('is also kept by the VRRP process', () => {
    write('clocks.json', 'broken');
    const store = openClockOffsetStore(join(folder, 'clocks.json'));
    expect(store.read(5)).toBeUndefined();
    store.write({ atMs: 5, signing: {}, senders: {} });
    expect([read('clocks.json.unreadable-1'), store.read(6)?.atMs]).toEqual(['broken', 5]);
  });
});

describe('an invalid entry', () => {
  it('does not discard the other entries of a list', () => {
    const original = write('overrides.json', [drain('web1'), { ...drain('web2'), weight: 'x' }, null, drain('web3')]);
    for (const _start of [1, 2]) expect(openOverrides().all).toEqual([drain('web1'), drain('web3')]);
    expect(read('overrides.json.unreadable-1')).toBe(original);
    expect(codes()).toEqual(['override.read_failed']);
  });

  it.each(['pending', 'displaced'])('of `%s` in names.json leaves the drains and the history', (field) => {
    const history = [{ hashes: ['a'], realservers: {}, services: {} }];
    write('overrides.json', [drain('web1')]);
    write('names.json', { history, [field]: { hashes: [], removals: [], overrides: [null] } });
    expect(openOverrides()).toMatchObject({ all: [drain('web1')], knownConfigs: ['a'] });
  });

  it('does not discard the other entries of a map', () => {
    const entry = { state: 'UP', left: [] };
    const original = write('notified.json', { schema: 2, a: entry, b: { state: 'NEWER', left: [] } });
    const store = new LastNotifiedStore(createRuntime({ journal }), join(folder, 'notified.json'));
    expect([store.get('a'), store.get('b')]).toEqual([entry, undefined]);
    expect(read('notified.json.unreadable-1')).toBe(original);
  });
});

const managed = { drain: { timeoutMs: 600_000, waitForPersistent: false }, leaving: {} };
const relay = { instance: 'public', director: 'lb1', to: '10.77.1.11', since: 900_000 };
const lease = { number: 408, unwantedSince: null };
const rotation = { wanted: null, sends: null, former: [] };
const sysctlChange = { before: '0', now: '1' };

// Each store reads its file in its constructor, and gets only the options that it needs for that.
describe.each([
  {
    name: 'table.json',
    open: (path) => new TableReconciler(createRuntime({ ownershipPath: path, journal, wall })),
    code: 'agent.state_read_failed',
    valid: { 'tcp 10.77.1.100:80': managed },
    mixed: { schema: 2, 'tcp 10.77.1.100:80': managed, 'tcp 10.77.1.101:80': { ...managed, drain: 'soon' } },
  },
  {
    name: 'relays.json',
    open: () => new HandOverManager(createRuntime({ folder, journal, wall })),
    code: 'agent.state_read_failed',
    valid: [relay],
    mixed: [{ ...relay, instance: 'inside', to: 'nowhere' }, relay],
  },
  {
    name: 'probe-paths.json',
    open: (path) => new ProbePaths(createRuntime({ leasesPath: path, journal, wall })),
    code: 'check.leases_read_failed',
    valid: { marks: { good: lease }, ports: { good: { path: lease } } },
    mixed: {
      marks: { bad: { ...lease, number: -1 }, good: lease },
      ports: { good: { path: lease }, bad: { path: null } },
    },
  },
  {
    name: 'holds.json',
    open: openHolds,
    code: 'vrrp.holds_read_failed',
    valid: [hold],
    mixed: [{ ...hold, owner: 'bob', until: 'noon' }, hold],
  },
  {
    name: 'hmac.json',
    open: (path) =>
      new KeyRotator(createRuntime({ paths: { hmacState: path, lastGood: join(folder, 'last-good.json') }, journal })),
    code: 'vrrp.hmac_read_failed',
    valid: { public: rotation },
    mixed: { inside: { ...rotation, former: 'none' }, public: rotation },
  },
  {
    name: 'sysctls.json',
    open: (path) => new TemporarySysctls(createRuntime({ journal }), new FakeSysctls(), path, () => undefined),
    code: 'agent.state_read_failed',
    valid: { 'net.a': sysctlChange },
    mixed: { 'net.a': sysctlChange, 'net.b': { before: 0, now: '1' } },
  },
])('$name', ({ name, open, code, valid, mixed }) => {
  it('is set aside and reported once if it is cut off', () => {
    const original = write(name, JSON.stringify(valid).slice(0, -5));
    for (const _start of [1, 2]) open(join(folder, name));
    expect(readdirSync(folder)).toEqual([`${name}.unreadable-1`]);
    expect([read(`${name}.unreadable-1`), codes()]).toEqual([original, [code]]);
  });

  it('keeps its valid entries beside an invalid one, and the original is set aside', () => {
    const original = write(name, mixed);
    for (const _start of [1, 2]) open(join(folder, name));
    expect(JSON.parse(read(name))).toEqual(valid);
    expect([read(`${name}.unreadable-1`), codes()]).toEqual([original, [code]]);
  });
});

describe('an unknown field', () => {
  it('is written back', () => {
    write('overrides.json', [{ ...drain('web1'), ticket: 7 }]);
    write('removals.json', [{ realserver: 'web2', service: null, since: 900_000, ticket: 8 }]);
    openOverrides().add([drain('web3')]);
    write('notified.json', { a: { state: 'UP', left: [], ticket: 9 } });
    new LastNotifiedStore(createRuntime({ journal }), join(folder, 'notified.json')).set('a', {
      state: 'DOWN',
      left: [],
    });
    expect(JSON.parse(read('overrides.json'))).toContainEqual({ ...drain('web1'), ticket: 7 });
    expect(JSON.parse(read('removals.json'))).toMatchObject([{ ticket: 8 }]);
    expect(JSON.parse(read('notified.json'))).toEqual({ a: { state: 'DOWN', left: [], ticket: 9 } });
    expect(codes()).toEqual([]);
  });

  it.each([{ ticket: 7 }, { reason: 'x'.repeat(2_000) }])('or a long text does not make peers disagree', (change) => {
    write('overrides.json', [{ ...drain('web1'), ...change }]);
    const local = openOverrides();
    const received = {
      overrides: [{ ...drain('web1'), reason: change.reason?.slice(0, 1_000) ?? null }],
      removals: [],
    };
    expect(toOverrideSet(toEntries(local.overrideSet))).toEqual(received);
    expect(serializeOverrideSet(local.overrideSet, wall())).toBe(serializeOverrideSet(received, wall()));
    expect(local.merge(received).hasChanged).toBe(false);
  });
});

describe('a file that cannot be written', () => {
  it('raises an alarm, and gets the last value as soon as it can be written', () => {
    vi.useFakeTimers();
    const blockers = ['overrides.json.new', 'removals.json.new', 'holds.json.new'].map((name) => join(folder, name));
    for (const blocker of blockers) mkdirSync(blocker);
    const [overrides, holds] = [openOverrides(), openHolds()];
    overrides.add([drain('web1'), drain('web2')]);
    overrides.remove(['web1'], null);
    holds.add(hold);
    vi.advanceTimersByTime(5_000);
    expect([overrides.all, holds.all]).toEqual([[drain('web2')], [hold]]);
    expect(overrides.writeProblem).toContain('EISDIR');
    expect(messagesOf(journal.alarms)).toHaveLength(3);
    expect(codes().filter((code) => code === 'agent.state_write_failed')).toHaveLength(3);

    for (const blocker of blockers) rmSync(blocker, { recursive: true });
    vi.advanceTimersByTime(1_000);
    expect([messagesOf(journal.alarms), overrides.writeProblem]).toEqual([[], null]);
    expect([openOverrides().all, openHolds().all]).toEqual([[drain('web2')], [hold]]);
  });
});
