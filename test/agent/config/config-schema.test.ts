import { globSync, readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { storedConfigSchema } from '../../../src/agent/config/config-schema.ts';
import { findProblem } from '../../../src/agent/runtime/json-validator.ts';
import { storedConfig } from '../stored-config-fixture.ts';

const files = globSync('inventory/topologies/*.yaml', { cwd: resolve(import.meta.dirname, '../../..') });
/** The controller resolves a secret reference before the agent gets the configuration. */
const read = (file: string) =>
  storedConfig(
    readFileSync(resolve(import.meta.dirname, '../../..', file), 'utf8').replaceAll(/\$\{env:\w+\}/g, 'secret'),
  );

describe('configuration schema', () => {
  it.each(files.filter((file) => basename(file) !== 'full.yaml'))('accepts %s', (file) => {
    expect(findProblem(storedConfigSchema, read(file), 'config')).toBeUndefined();
  });

  it('rejects via: vip for a check kind that does not support it, and names the check', () => {
    const damaged = JSON.parse(
      JSON.stringify(read('inventory/topologies/dr.yaml')).replaceAll('"via":"rip"', '"via":"vip"'),
    );
    expect(findProblem(storedConfigSchema, damaged, 'config')).toBeUndefined();
    damaged.config.services[0].realservers[0].checks[0].kind = 'ping';
    expect(findProblem(storedConfigSchema, damaged, 'config')).toBe(
      'config.config.services[0].realservers[0].checks[0].target.via: expected `via: rip`, because this kind of check does not support `via: vip`',
    );
  });

  /** Returns the path of every nested value, as a list of keys. */
  function listPaths(value: unknown, at: readonly string[] = []): (readonly string[])[] {
    if (typeof value !== 'object' || value === null) return [at];
    return [at, ...Object.entries(value).flatMap(([key, inner]) => listPaths(inner, [...at, key]))];
  }
  const vrrp = read('inventory/topologies/nat.yaml').config;
  const paths = listPaths({ instances: vrrp.instances.slice(0, 1), syncGroups: vrrp.syncGroups })
    .map((path) => path.join('.'))
    .filter((path) => /\.0\./.test(path));

  it.each(paths)('rejects an invalid value at %s and names its path', (path) => {
    const keys = path.split('.');
    for (const junk of [undefined, {}, -1, 1e308, [[]], '']) {
      const damaged = structuredClone(read('inventory/topologies/nat.yaml'));
      let inside = damaged.config as unknown as Record<string, unknown>;
      for (const key of keys.slice(0, -1)) inside = inside[key] as Record<string, unknown>;
      const last = keys.at(-1)!;
      inside[last] = junk;
      expect(findProblem(storedConfigSchema, damaged, 'config'), String(junk)).toContain(last.replace(/^\d+$/, '['));
    }
  });

  it.each<[string, object]>([
    ['files[0].path: expected an absolute path', { files: [{ path: 'hold', weight: 0 }] }],
    ['files[0].path: expected an absolute path', { files: [{ path: '/a\0b', weight: 0 }] }],
    ['files[0].weight: expected a whole number', { files: [{ path: '/hold' }] }],
    ['services[0].weight: expected a whole number', { services: [{ name: 'http', weight: 0.5 }] }],
    ['interfaces[0].name: expected a name', { interfaces: [{ name: '', weight: 0 }] }],
  ])('rejects an invalid tracker: %s', (message, track) => {
    const damaged = structuredClone(read('inventory/topologies/nat.yaml'));
    const [instance] = damaged.config.instances;
    Object.assign(instance!, { track: { ...instance!.track, ...track } });
    expect(findProblem(storedConfigSchema, damaged, 'config')).toContain(`instances[0].track.${message}`);
  });

  it.each<[string, object]>([
    ['name: expected a domain name', { kind: 'dns', name: 'a..b', type: 'A', expect: null }],
    ['type: expected A or AAAA or', { kind: 'dns', name: 'a.b', type: 'ANY', expect: null }],
    ['sendHex: expected bytes', { kind: 'udp', sendHex: '303', expectHex: null }],
    ['expectHex: expected bytes', { kind: 'udp', sendHex: '30', expectHex: 'x' }],
    ['run: expected', { kind: 'script', run: [], setsWeight: false, user: 'nobody' }],
  ])('rejects an invalid check: %s', (message, check) => {
    const damaged = structuredClone(read('inventory/topologies/nat.yaml'));
    const [destination] = damaged.config.services[0]!.realservers;
    Object.assign(destination!, { checks: [{ ...destination!.checks[0], ...check }] });
    expect(findProblem(storedConfigSchema, damaged, 'config')).toContain(`checks[0].${message}`);
  });

  it('rejects an invalid HMAC key without revealing it', () => {
    const damaged = structuredClone(read('inventory/topologies/nat.yaml'));
    Object.assign(damaged.config.instances[0]!, {
      hmac: { key: { source: 'literal', value: 's3cret' }, mode: 'enforce' },
    });
    const problem = findProblem(storedConfigSchema, damaged, 'config');
    expect(problem).toContain('instances[0].hmac.key.value: expected a key of 32 to 64 bytes');
    expect(problem).not.toContain('s3cret');
  });

  it('accepts an IPv6 instance whose source address is determined on the director', () => {
    const six = storedConfig(`cluster: six
directors: { lb1: { dip: { eth1: [10.0.0.1, "2001:db8::1"] } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: ["2001:db8::9"], prefer: [lb1, lb2], transport: multicast } }
`);
    expect(six.config.instances[0]?.speakers.map(({ source }) => source)).toEqual([null, null]);
    expect(findProblem(storedConfigSchema, six, 'config')).toBeUndefined();
  });

  it('accepts unknown keys from a newer lvsctl', () => {
    const dr = read('inventory/topologies/dr.yaml');
    expect(
      findProblem(storedConfigSchema, { ...dr, more: 1, config: { ...dr.config, novelty: [] } }, 'config'),
    ).toBeUndefined();
  });

  it('rejects an invalid regular expression', () => {
    const dr = structuredClone(read('inventory/topologies/dr.yaml'));
    Object.assign(dr.config.services[0]!.realservers[0]!.checks[0]!, { body: '(' });
    expect(findProblem(storedConfigSchema, dr, 'config')).toMatch(/checks\[0\]\.body: expected a regular expression$/);
  });

  it('rejects an inherited object property as a check kind', () => {
    const dr = structuredClone(read('inventory/topologies/dr.yaml'));
    Object.assign(dr.config.services[0]!.realservers[0]!.checks[0]!, { kind: 'constructor' });
    expect(findProblem(storedConfigSchema, dr, 'config')).toMatch(/\.kind: expected tcp or http or/);
  });
});
