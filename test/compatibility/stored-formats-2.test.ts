/** The files that release 0.6.0 added to those of stored-formats.test.ts must also open whole. */

import { copyFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { BlockStore } from '../../src/agent/blocks/block-store.ts';
import { ServedListeners } from '../../src/agent/checks/served-listeners.ts';
import { consumeReplacedConfig } from '../../src/agent/config/replaced-config.ts';
import { JoinHolds } from '../../src/agent/failover/join-holds.ts';
import { LocalListenerStore } from '../../src/agent/ipvs/local-listener-store.ts';
import { FailureStore } from '../../src/agent/notify/alerts/failure-store.ts';
import { OpenIncidents } from '../../src/agent/notify/alerts/open-incidents.ts';
import { detectReboot } from '../../src/agent/notify/reboot-marker.ts';
import { OverrideStore } from '../../src/agent/overrides/override-store.ts';
import { MANAGED_PATHS } from '../../src/controller/host/desired/managed-file.ts';
import { parseShareRecords } from '../../src/controller/host/facts/cluster-shares.ts';
import { LocalJobs, readJobState } from '../../src/controller/jobs/maintain/local-jobs.ts';
import { readRemovedHosts } from '../../src/controller/judge/plan/removed-host-records.ts';
import { sha256Hex } from '../../src/controller/load/load-cluster.ts';
import { findConfigAuthor } from '../../src/controller/reach/host-change-log.ts';
import { parseEntryFile, renderEntryFile } from '../../src/controller/reach/records/history-entry.ts';
import { pathProbeReport } from '../../src/model/status/path-probe-report.ts';
import { createRuntime } from '../agent/runtime-fixture.ts';
import { openFixtures, RELEASES } from './released.ts';
import { copyStoredFiles } from './stored-files.ts';

describe.each(RELEASES.slice(1))('the files of $release', (fixtures) => {
  const { getFixturePath, readFixture, readFixtureLines, readJsonFixture } = fixtures;
  const { folder, journal, wall, readStored } = copyStoredFiles(fixtures);

  it('history/', () => {
    const names = readdirSync(getFixturePath('director/state/history'));
    expect(names).toHaveLength(2);
    for (const [index, name] of names.entries()) {
      const content = readFixture(`director/state/history/${name}`);
      const entry = parseEntryFile(name, content, sha256Hex);
      if ('problem' in entry) expect.fail(entry.problem);
      expect(entry).toMatchObject({ generation: index + 1, version: fixtures.release, finished: true });
      expect(renderEntryFile(entry, sha256Hex)).toBe(content);
      expect(entry.text).toContain('cluster: compat');
    }
  });

  it('blocks.json, with a timed, a permanent and an ended block', () => {
    const { records } = new BlockStore(createRuntime({ journal, wall }), folder);
    expect(records).toEqual(readStored('blocks.json'));
    expect(records.map(({ network }) => network)).toEqual(['2001:db8::7', '198.51.100.7', '192.0.2.0/24']);
  });

  it('names.json', () => {
    const hashes = readStored('names.json').history.flatMap((naming) => naming.hashes);
    expect(hashes).toHaveLength(2);
    expect(new OverrideStore(createRuntime({ folder, journal, wall })).knownConfigs).toEqual(hashes);
  });

  it('replaced-config.json, which is a copy of config.json', () => {
    copyFileSync(join(folder, 'config.json'), join(folder, 'replaced-config.json'));
    const use = vi.fn();
    consumeReplacedConfig(createRuntime({ journal }), folder, use);
    expect(use.mock.calls).toEqual([[readStored('config.json')]]);
  });

  it('served.json', () => {
    const served = new ServedListeners(createRuntime({ journal }), folder);
    served.configure(readStored('config.json').config);
    expect(served.neverServed).toEqual([]);
  });

  it('alert-failures.json and alert-incidents.json', () => {
    const failure = new FailureStore(createRuntime({ journal }), join(folder, 'alert-failures.json')).get('webhook');
    expect({ webhook: failure }).toEqual(readStored('alert-failures.json'));
    const incidents = new OpenIncidents(createRuntime({ journal }), join(folder, 'alert-incidents.json')).list();
    expect(incidents).toHaveLength(2);
    expect(incidents).toEqual(readStored('alert-incidents.json'));
  });

  it('boot.json and last-boot.json', () => {
    const onReboot = vi.fn();
    detectReboot(createRuntime({ journal, stateFolder: folder, runtimeFolder: folder }), onReboot);
    expect(onReboot).not.toHaveBeenCalled();
    expect(readStored('boot.json')).toBe(readJsonFixture('director/run/boot.json'));
  });

  it("the record of each cluster's share of a host", () => {
    const records = readFixtureLines('director/managed/clusters').flatMap((line) => /^#: (.*)/.exec(line)?.[1] ?? []);
    expect(parseShareRecords(records)).toMatchObject([
      { cluster: 'compat', isDirector: true, sysctls: { 'net.ipv4.vs.sync_threshold': '0 0' } },
    ]);
  });

  it("a host's change log", () => {
    expect(findConfigAuthor(readFixture('director/lvsctl.log'), 2)).toMatchObject({ who: 'root@vm' });
  });

  it('the job of a maintain --local run', () => {
    const [cluster] = readdirSync(getFixturePath('controller/lvsctl/maintenance'));
    const jobs = new LocalJobs(getFixturePath(`controller/lvsctl/maintenance/${cluster}`)).find(['web2']);
    expect(jobs.map(readJobState)).toMatchObject([{ kind: 'ended', status: 3 }]);
  });

  it('the result of a path verification', () => {
    expect(pathProbeReport.parse(readJsonFixture('api/probe.json'))).toEqual(readJsonFixture('api/probe.json'));
  });
});

// The fixtures of 0.27.0 lack these files, whose formats it did not change.
describe.each(['0.6.0', '0.17.0'].map(openFixtures))('the files of $release about changed members', (fixtures) => {
  const { readFixture } = fixtures;
  const { folder, journal, readStored } = copyStoredFiles(fixtures);

  it('joining.json', () => {
    const { states } = new JoinHolds(createRuntime({ journal }), folder);
    expect(states).toHaveLength(2);
    expect(states).toMatchObject(readStored('joining.json'));
  });

  it('local-listeners.json', () => {
    expect(new LocalListenerStore(createRuntime({ journal }), folder).listeners).toEqual([
      readStored('local-listeners.json')[0].listener,
    ]);
  });

  it('removed-hosts', () => {
    const files = { [MANAGED_PATHS.removedHosts]: { content: readFixture('director/state/removed-hosts') } };
    expect(readRemovedHosts([{ files }] as never)).toMatchObject([
      { name: 'web3', role: 'realserver', cluster: 'compat', addresses: ['10.77.2.23'] },
    ]);
  });
});
