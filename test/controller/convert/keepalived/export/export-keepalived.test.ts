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
import { applySyncGroupSettings } from '../../../../../src/model/config/sync-group.ts';
import { storedConfig, webTopology } from '../../../../agent/stored-config-fixture.ts';
import { readWithDefaultTiming } from '../../../../example-text.ts';
import { loadVariants, VARIANTS } from './topology-variants.ts';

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
 * weight is set on the realserver or in the service, and default ports. Also removes `rise`, `flap_damping` and
 * `fail_open`, which keepalived lacks.
 */
function normalize(config: Config) {
  return {
    ...config,
    sync: { ...config.sync, interface: config.sync.interface ?? config.directors[0]?.dips.at(-1)?.interface },
    realservers: config.realservers.map(({ weight: _weight, ...rest }) => rest),
    services: config.services.map((service) => ({
      ...service,
      perDirector:
        service.perDirector && normalize({ ...config, services: Object.values(service.perDirector) }).services,
      failOpenShare: undefined,
      realservers: service.realservers.map((realserver) => ({
        ...realserver,
        port: realserver.port ?? service.listen[0]?.port,
        checks: realserver.checks.map((check) => ({
          ...check,
          timing: { ...check.timing, rise: undefined, flapDamping: undefined },
          target: { ...check.target, port: check.target.port ?? realserver.port ?? service.listen[0]?.port },
        })),
      })),
    })),
  };
}

describe('a topology that is exported and imported', () => {
  it.each(['dr', 'nat', 'tun', 'ipv6', 'vrrp-only'])('%s.yaml is unchanged and has no unsupported settings', (name) => {
    const config = loadConfig(readWithDefaultTiming(name));
    expect(exportKeepalived(config, 'shown').untold).toEqual([]);
    expect(normalize(roundTrip(config))).toEqual(normalize(config));
  });

  it('reports `suspect` as unsupported', () => {
    const { untold } = exportKeepalived(loadExample('dr'), 'shown');
    expect(untold).toEqual([
      { path: 'services.http.checks', why: expect.stringContaining('suspect is not supported') },
    ]);
  });

  it.each([
    ['false', []],
    ['{ share: 60% }', ['services.http.fail_open']],
  ])('fail_open: %s has the unsupported settings %j', (value, paths) => {
    const { config } = storedConfig(webTopology({ ports: [80, 80], service: `    fail_open: ${value}` }));
    const untold = exportKeepalived(config, 'shown').untold.map(({ path }) => path);
    expect(untold.filter((path) => path.endsWith('fail_open'))).toEqual(paths);
  });

  it('reports a command that needs the variables of the agent', () => {
    const { config } = loadVariants([{ place: 'services.http', change: 'checks: [{ script: "curl $LVS_ADDRESS" }]' }]);
    expect(exportKeepalived(config, 'shown').untold.map(({ why }) => why)).toEqual([expect.stringContaining('LVS_')]);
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
});

/** Lists the places in which two configurations differ, such as `services.0.slowStartMs`. */
function listDifferences(before, after, path = []) {
  if (before === null || after === null || typeof before !== 'object' || typeof after !== 'object')
    return before === after ? [] : [path.join('.')];
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...keys].flatMap((key) => listDifferences(before[key], after[key], [...path, key]));
}

/** The settings that docs/reference/keepalived.md lists as not being part of keepalived.conf, and values without an effect. */
const NOT_COMPARED = [
  /^(directors\.\d\.dips|realservers\.\d\.rips)/,
  /^(ipvs\.(sysctl|connectionTableBits)|sync\.byPackets)/,
  /\.(startAfter|drain\.timeoutMs|notify\.(user|timeout))/,
];

/** Returns the places in a configuration that a reported topology key accounts for. */
function toPlacePattern(key) {
  const [section, , setting = ''] = key.split('.');
  const camelCase = setting.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
  if (section === 'scripts') return setting === '' ? /scripts/ : `^scripts.0.${setting}`;
  if (section === 'vrrp') return setting === '' ? /garp\.intervalMs/ : `^instances.0.${camelCase}`;
  if (section !== 'services') return `^${section}`;
  return { checks: /\.checks\./, listen: /^services/ }[setting] ?? `^services.0.${camelCase}`;
}

const applyGroups = (config) => ({
  ...config,
  instances: config.instances.map((one) => applySyncGroupSettings(config, one)),
});

describe('a topology with one unusual setting', () => {
  // An import asks for the addresses of a mark, and a single router uses multicast in keepalived.
  const variants = VARIANTS.filter(({ change }) => !/fwmark|priority: \{ lb1: 100/.test(change));

  it.each(variants)('is unchanged by export and import, except as reported: $title', (variant) => {
    const { config, problems } = loadVariants([variant]);
    expect(problems).toBeUndefined();
    const reported = exportKeepalived(config, 'shown').untold.map(({ path }) => toPlacePattern(path));
    const differences = listDifferences(...[config, roundTrip(config)].map((one) => normalize(applyGroups(one))));
    expect(differences.filter((place) => ![...NOT_COMPARED, ...reported].some((known) => place.match(known)))).toEqual(
      [],
    );
  });
});
