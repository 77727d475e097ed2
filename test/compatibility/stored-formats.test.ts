/** Every file that a release stored must open whole: with its data, and without an error in the journal. */

import { createHash } from 'node:crypto';
import fs, { cpSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { leasesSchema } from '../../src/agent/checks/probe-fwmark-allocation-schema.ts';
import { ConfigStore } from '../../src/agent/config/config-store.ts';
import { relaysSchema } from '../../src/agent/failover/connection-relay-schema.ts';
import { HoldManager } from '../../src/agent/failover/takeover-hold-manager.ts';
import { TemporarySysctls } from '../../src/agent/host/temporary-sysctls.ts';
import { ownershipSchema } from '../../src/agent/ipvs/managed-services-schema.ts';
import { Spool } from '../../src/agent/notify/alerts/spool.ts';
import { LastNotifiedStore } from '../../src/agent/notify/last-notified-store.ts';
import { OverrideStore } from '../../src/agent/overrides/override-store.ts';
import { PeerSyncKeys } from '../../src/agent/peer-sync/shared-keys.ts';
import { EventFile } from '../../src/agent/runtime/event-file.ts';
import { validate } from '../../src/agent/runtime/json-validator.ts';
import { readHmacState } from '../../src/agent/vrrp/files/hmac-state-file.ts';
import { openClockOffsetStore } from '../../src/agent/vrrp/process/hmac-clock-offset-store.ts';
import { readPreferences } from '../../src/controller/commands/top/preferences-file.ts';
import { HEADER_MARK, RECORD_MARK } from '../../src/controller/host/desired/managed-file.ts';
import { agentFact } from '../../src/controller/host/facts/agent-status.ts';
import { extractRecords, parseManagedFiles } from '../../src/controller/host/facts/managed-files.ts';
import {
  parseFirewallRecords,
  parseNetworkRecords,
  parseOriginalSysctls,
} from '../../src/controller/host/facts/parse-applied-settings.ts';
import { AGENT_QUERY } from '../../src/controller/host/operations/required-host-facts.ts';
import { POLL_SCRIPT, parseCommandStatus } from '../../src/controller/jobs/maintain/detached-command.ts';
import { parseSavedPlan } from '../../src/controller/judge/plan/saved-plan.ts';
import { sha256Hex } from '../../src/controller/load/load-cluster.ts';
import { readRuns } from '../../src/controller/output/command-progress-log.ts';
import { inspectLock } from '../../src/controller/reach/lock.ts';
import { getIntactConfig, parseConfigFile } from '../../src/controller/reach/running-config.ts';
import { getDrainOwnership } from '../../src/controller/steps/drain/maintenance-drains.ts';
import { findLastFailedHosts } from '../../src/controller/steps/run/run-history.ts';
import { agentState } from '../../src/model/status/agent-state.ts';
import { alert } from '../../src/model/status/alert.ts';
import { agentEvent } from '../../src/model/status/event.ts';
import { FakeSysctls } from '../agent/kernel/fakes/fake-sysctls.ts';
import { createRuntime } from '../agent/runtime-fixture.ts';
import { createView } from '../agent/view-fixture.ts';
import { findFirstDifference, readRecording } from '../agent/vrrp/protocol/replay-recording.ts';
import { RELEASES } from './released.ts';
import { copyStoredFiles } from './stored-files.ts';

const toAcceptRule = (match: string) => ({
  program: 'iptables-legacy',
  table: 'filter',
  base: 'INPUT',
  rule: `${match} -j ACCEPT`,
});

/** What differs between the recorded clusters. */
const RECORDED = {
  '0.1.0': {
    // the two files were recorded at different times: the newer tombstone cancels web3's weight
    overridden: ['web1', 'web2'],
    alerts: 3,
    vrrpSteps: 100,
    sysctls: { 'net.ipv4.vs.expire_nodest_conn': { before: '0', now: '1' } },
    returnPorts: {},
    opened: [{ program: 'nft', table: 'inet filter', base: 'input', rule: 'ip daddr 10.77.1.100 tcp dport 80 accept' }],
    runs: ['failover', 'apply'],
  },
  '0.6.0': {
    overridden: ['web1', 'web3', 'web2'],
    alerts: 11,
    vrrpSteps: 30,
    sysctls: { 'net.ipv4.vs.expire_nodest_conn': { before: '0', now: '1' } },
    returnPorts: { ports: ['tcp/80'] },
    opened: ['-p tcp --dport 80', '-p 4'].map(toAcceptRule),
    runs: ['play', 'maintain', 'maintain', 'failover', 'apply', 'apply'],
  },
  '0.17.0': {
    overridden: ['web3', 'web1', 'web2'],
    alerts: 9,
    vrrpSteps: 30,
    sysctls: { 'net.ipv4.vs.expire_nodest_conn': { before: '0', now: '1' } },
    returnPorts: { ports: ['tcp/80'] },
    opened: ['-p tcp --dport 80', '-p 4', '-p icmp --icmp-type 3'].map(toAcceptRule),
    runs: ['maintain', 'maintain', 'play', 'maintain', 'maintain', 'failover', 'apply', 'apply'],
  },
  '0.27.0': {
    overridden: ['web3', 'web2', 'web1'],
    alerts: 8,
    vrrpSteps: 20,
    sysctls: { 'net.ipv4.vs.expire_nodest_conn': { before: '0', now: '1' } },
    returnPorts: { ports: ['tcp/80'] },
    opened: ['-p tcp --dport 80', '-p 4', '-p tcp --dport 443', '-p icmp --icmp-type 3'].map(toAcceptRule),
    runs: ['play', 'maintain', 'maintain', 'failover', 'apply', 'apply', 'lab'],
  },
};

afterEach(() => vi.unstubAllEnvs());

describe.each(RELEASES)("the agent's files of $release", (fixtures) => {
  const { release, readFixture, readFixtureLines, readJsonFixture } = fixtures;
  const { folder, journal, log, wall, readStored } = copyStoredFiles(fixtures);

  it('config.json', () => {
    const { stored, error } = new ConfigStore(createRuntime({ journal }), join(folder, 'config.json')).load();
    expect(error).toBeNull();
    expect(stored).toMatchObject(readJsonFixture('director/state/config.json'));
  });

  it('config.json, as lvsctl reads it for --service and for undoing a change', () => {
    const name = 'director/state/config.json';
    expect(getIntactConfig(parseConfigFile(readFixture(name)), sha256Hex)).toEqual(readStored('config.json').config);
  });

  it('overrides.json and removals.json', () => {
    const overrides = readStored('overrides.json');
    const removals = readStored('removals.json');
    const { overrideSet } = new OverrideStore(createRuntime({ folder, journal, wall }));
    const { overridden } = RECORDED[release];
    expect(overrideSet).toEqual({ overrides: overrides.slice(-overridden.length), removals });
    expect(overrideSet.overrides.map(({ realserver }) => realserver)).toEqual(overridden);
  });

  it('holds.json', () => {
    const view = createView({ peers: { getMasterStatus: () => 'unknown' } });
    const { requested } = new HoldManager(createRuntime({ stateFolder: folder, journal, wall, view })).requests;
    expect(requested).toEqual(readJsonFixture('director/state/holds.json'));
    expect(requested).toHaveLength(1);
  });

  it.each(['notified.json', 'alerted.json', 'services-notified.json'])('%s', (name) => {
    const store = new LastNotifiedStore(createRuntime({ journal }), join(folder, name));
    const entries = Object.entries(readStored(name));
    expect(entries.length).toBeGreaterThan(1);
    for (const [key, value] of entries) expect(store.get(key)).toEqual(value);
  });

  it('hmac.json', () => {
    const paths = { hmacState: join(folder, 'hmac.json'), lastGood: join(folder, 'last-good.json') };
    expect(readHmacState(fs, paths)).toEqual(readStored('hmac.json'));
  });

  it('sysctls.json', () => {
    const sysctls = new TemporarySysctls(
      createRuntime({ journal }),
      new FakeSysctls(),
      join(folder, 'sysctls.json'),
      () => undefined,
    );
    expect(sysctls.all).toEqual(RECORDED[release].sysctls);
  });

  it('table.json, relays.json and probe-paths.json', () => {
    expect(validate(ownershipSchema, readStored('table.json'), 'table')).toEqual(readStored('table.json'));
    expect(validate(relaysSchema, readStored('relays.json'), 'relays')).toEqual(readStored('relays.json'));
    expect(validate(leasesSchema, readStored('probe-paths.json'), 'paths')).toEqual(readStored('probe-paths.json'));
  });

  it('clocks.json', () => {
    const clocks = readStored('clocks.json');
    expect(openClockOffsetStore(join(folder, 'clocks.json')).read(clocks.atMs + 1)).toEqual(clocks);
  });

  it('spooled alerts, which are also the webhook bodies', () => {
    const stored = readdirSync(join(folder, 'alerts')).map((name) => readStored(`alerts/${name}`).alert);
    expect(stored).toHaveLength(RECORDED[release].alerts);
    expect(new Spool(createRuntime({ folder: join(folder, 'alerts'), journal, wall })).pending('webhook')).toEqual(
      stored,
    );
    expect(stored.map((body) => alert.parse(body))).toEqual(stored);
  });

  it('events.jsonl', () => {
    const stored = readFixtureLines('director/state/events.jsonl').map((line) => JSON.parse(line));
    const events = new EventFile(createRuntime(), join(folder, 'events.jsonl'), (message) => log.push(message)).read();
    expect(events.map((event) => agentEvent.parse(event))).toEqual(stored);
  });

  it('exchange.key', () => {
    const keys = new PeerSyncKeys(createRuntime({ wall }), join(folder, 'exchange.key'));
    const hex = keys.all.map((key) => Buffer.from(key).toString('hex'));
    expect([keys.id, ...hex]).toEqual(readFixtureLines('director/state/exchange.key'));
  });

  it('a VRRP recording, which replays with the same effects', () => {
    const recording = readRecording(readFixture('director/recording.jsonl'));
    expect(recording.steps.length).toBeGreaterThan(RECORDED[release].vrrpSteps);
    expect(findFirstDifference(recording)).toBeUndefined();
  });
});

describe.each(RELEASES)("the controller's files on hosts of $release", (fixtures) => {
  const { release, getFixturePath, readFixture, readFixtureLines, readJsonFixture } = fixtures;
  const { folder, readStored } = copyStoredFiles(fixtures);

  function readRecords(host: string) {
    const names = readdirSync(getFixturePath(host));
    const texts = Object.fromEntries(names.map((name) => [name, readFixture(`${host}/${name}`)]));
    const markers = { header: HEADER_MARK, record: RECORD_MARK };
    const files = parseManagedFiles(texts, names, markers);
    for (const name of names) {
      const body = texts[name]!.replace(/^# Managed by .*\n/m, '');
      expect(files[name]?.managed, name).toBe(createHash('sha256').update(body).digest('hex'));
    }
    return extractRecords(files, markers);
  }

  it('managed files of a director', () => {
    expect(parseOriginalSysctls(readRecords('director/managed'))).toMatchObject({
      'net.ipv4.ip_forward': '0',
      'net.ipv4.vs.sloppy_tcp': null,
    });
  });

  it('managed files of a DR and TUN realserver', () => {
    expect(parseNetworkRecords(readRecords('realservers/web2'))).toMatchObject({
      tunnel: true,
      vips: [
        { device: 'lo', address: '10.77.1.100', prefixLength: 32 },
        { device: 'tunl0', address: '10.77.1.102', prefixLength: 32 },
      ],
    });
  });

  it('managed files of a NAT realserver', () => {
    expect(parseNetworkRecords(readRecords('realservers/web3')).returnRoute).toEqual({
      rip: '10.77.2.23',
      via: '10.77.2.1',
      direct: ['10.77.1.11', '10.77.1.12', '10.77.2.11', '10.77.2.12'],
      ...RECORDED[release].returnPorts,
    });
  });

  it('the firewall script', () => {
    expect(parseFirewallRecords(readRecords('realservers/web1'))).toEqual(RECORDED[release].opened);
  });

  it('the release stamp', async () => {
    const [name = '', node = '', vrrpPart] = readFixtureLines('director/release/stamp');
    mkdirSync(join(folder, 'releases'));
    cpSync(getFixturePath('director/release'), join(folder, 'releases', name), { recursive: true });
    const none = join(folder, 'none');
    const query = {
      ...AGENT_QUERY,
      root: folder,
      socket: none,
      command: none,
      exchangeKey: join(folder, 'exchange.key'),
    };
    const { stdout } = await execa('sh', ['-c', agentFact.script(query)]);
    expect(agentFact.parse(stdout)).toMatchObject({
      releases: [name],
      nodes: { [node]: name },
      vrrpParts: { [name]: vrrpPart },
      exchangeKey: readFixtureLines('director/state/exchange.key')[0],
    });
  });

  it('the lock holder', async () => {
    const stdout = `lives\n${readFixture('director/run/lock-holder')}`;
    const connection = { runScript: async () => ({ steps: [{ stdout }] }) };
    expect(await inspectLock(connection as never)).toEqual({ shell: 'lives', holder: readStored('lock-holder') });
  });

  it("the result of a maintenance command, and the run's drain", async () => {
    const { stdout } = await execa('sh', ['-c', POLL_SCRIPT, 'sh', getFixturePath('maintenance'), '0']);
    expect(parseCommandStatus(stdout)).toMatchObject({ status: 3, isRunning: false, output: 'broken' });
    const state = agentState.parse(readJsonFixture('api/state.json'));
    expect(getDrainOwnership([state], 'web2')).toEqual({ ours: ['tunnelled'], others: [] });
  });
});

describe.each(RELEASES)("the controller's own files of $release", (fixtures) => {
  const { release, getFixturePath, readFixture, readFixtureLines, readJsonFixture } = fixtures;

  it('a saved plan', () => {
    const name = 'controller/saved-plan.json';
    expect(parseSavedPlan(readFixture(name))).toEqual(readJsonFixture(name));
  });

  it('the run history', async () => {
    const runs = getFixturePath('controller/lvsctl/runs');
    expect(await findLastFailedHosts('compat', runs)).toEqual([]);
    expect(await findLastFailedHosts('another', runs)).toBeNull();
  });

  it('the run logs that top shows', () => {
    vi.stubEnv('XDG_STATE_HOME', getFixturePath('controller'));
    const runs = readRuns();
    expect(runs.map(({ command }) => command)).toEqual(RECORDED[release].runs);
    for (const { id, command, events } of runs) {
      const lines = readFixtureLines(`controller/lvsctl/runs/${id}-${command}.ndjson`);
      expect(events).toEqual(lines.map((line) => JSON.parse(line)));
    }
  });

  it("top's preferences", () => {
    const name = 'controller/lvsctl/top/compat.json';
    expect(readPreferences(getFixturePath(name))).toEqual(readJsonFixture(name));
  });
});
