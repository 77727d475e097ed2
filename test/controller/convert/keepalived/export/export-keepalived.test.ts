/**
 * Exports a topology to keepalived.conf and imports it again. Every setting must survive the round trip or be reported.
 */

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { exportKeepalived } from '../../../../../src/controller/convert/keepalived/export/export-keepalived.ts';
import { importKeepalived } from '../../../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import type { Config } from '../../../../../src/model/config/config.ts';
import { loadTopology } from '../../../../../src/model/config/load-topology.ts';
import { storedConfig, webTopology } from '../../../../agent/stored-config-fixture.ts';

const TOPOLOGIES = resolve(import.meta.dirname, '../../../../../inventory/topologies');

function loadConfig(text: string): Config {
  const loaded = loadTopology(text, 'topology.yaml', TOPOLOGIES);
  if ('problems' in loaded) throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return loaded.config;
}

function loadExample(name: string): Config {
  return loadConfig(readFileSync(resolve(TOPOLOGIES, `${name}.yaml`), 'utf8'));
}

function roundTrip(config: Config): Config {
  const { files } = exportKeepalived(config, 'shown');
  const { topology, notes } = importKeepalived({
    files: files.map(({ director, text }) => ({ director, file: { name: `${director}.conf`, text } })),
    include: () => 'nothing is included',
    addresses: config.directors.flatMap(({ name, dips }) => dips.map((dip) => ({ director: name, ...dip }))),
    names: new Map(config.realservers.flatMap(({ name, rips }) => rips.map((rip) => [rip, name] as const))),
    cluster: config.cluster,
    secrets: 'text',
  });
  if (topology === null) throw new Error(JSON.stringify(notes));
  return topology.config;
}

/**
 * Removes differences that have no effect: the default sync interface (keepalived needs it explicitly), whether a
 * weight is set on the realserver or in the service, and default ports. Also removes `rise` and `fail_open`, which
 * keepalived lacks.
 */
function normalize(config: Config): unknown {
  return {
    ...config,
    sync: { ...config.sync, interface: config.sync.interface ?? config.directors[0]?.dips.at(-1)?.interface },
    realservers: config.realservers.map(({ weight: _weight, ...rest }) => rest),
    services: config.services.map((service) => ({
      ...service,
      failOpenShare: undefined,
      realservers: service.realservers.map((realserver) => ({
        ...realserver,
        port: realserver.port ?? service.listen[0]?.port,
        checks: realserver.checks.map((check) => ({
          ...check,
          timing: { ...check.timing, rise: undefined },
          target: { ...check.target, port: check.target.port ?? realserver.port ?? service.listen[0]?.port },
        })),
      })),
    })),
  };
}

describe('a topology that is exported and imported', () => {
  it.each(['dr', 'nat', 'tun', 'ipv6', 'vrrp-only'])('%s.yaml is unchanged and has no unsupported settings', (name) => {
    const config = loadExample(name);
    expect(exportKeepalived(config, 'shown').untold).toEqual([]);
    expect(normalize(roundTrip(config))).toEqual(normalize(config));
  });

  it.each([
    ['false', []],
    ['{ share: 60% }', ['services.http.fail_open']],
  ])('fail_open: %s has the unsupported settings %j', (value, paths) => {
    const { config } = storedConfig(webTopology({ ports: [80, 80], service: `    fail_open: ${value}` }));
    const untold = exportKeepalived(config, 'shown').untold.map(({ path }) => path);
    expect(untold.filter((path) => path.endsWith('fail_open'))).toEqual(paths);
  });

  it('reports unsupported settings with their key path', () => {
    const { untold } = exportKeepalived(loadExample('full'), 'left out');
    const paths = untold.map(({ path }) => path);
    expect(new Set(untold.map(({ path, why }) => `${path} ${why}`)).size).toBe(untold.length);
    expect(paths).toEqual(
      expect.arrayContaining(
        ['alerts.smtp', 'vrrp.public.hmac', 'vrrp.legacy.authentication', 'vrrp.plain.checksum'].concat(
          'services.http.slow_start',
          'services.web.fwmark',
          'services.http.sorry.checks',
        ),
      ),
    );
  });

  it('quotes special characters and omits commands that cannot be quoted', () => {
    const [first] = exportKeepalived(
      loadConfig(`
cluster: odd
directors: { lb1: { dip: { eth1: 10.77.1.11 } } }
realservers: { web1: { rip: 10.77.1.21 } }
vrrp: { public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1] } }
services:
  http:
    listen: 10.77.1.100:80
    mode: dr
    checks: [{ http: /, body: 'a "b" #{' }, { script: [/bin/a, "it's"] }]
`),
      'shown',
    ).files;
    expect(first?.text).toContain(String.raw`regex "a \"b\" #{"`);
    expect(first?.text).not.toContain("it's");
  });
});
