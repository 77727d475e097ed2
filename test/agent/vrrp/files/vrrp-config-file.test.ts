import fs, { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ConfigStore } from '../../../../src/agent/config/config-store.ts';
import { removeServices } from '../../../../src/agent/vrrp/files/remove-services.ts';
import { readVrrpConfig } from '../../../../src/agent/vrrp/files/vrrp-config-file.ts';
import { createRuntime } from '../../runtime-fixture.ts';
import { storedConfig, webTopology } from '../../stored-config-fixture.ts';

let folder: string;
let path: string;
let cachePath: string;
const stored = storedConfig(webTopology({ ports: [1, 2] }));
const createStore = () => new ConfigStore(createRuntime({ journal: { log: () => undefined } as never }), path);

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'vrrp-config-'));
  [path, cachePath] = [join(folder, 'config.json'), join(folder, 'config-vrrp.json')];
});
afterEach(() => rmSync(folder, { recursive: true }));

it('gives the VRRP process a private file without services, and removes it with the configuration', () => {
  createStore().save(stored);
  const text = readFileSync(cachePath, 'utf8');
  expect([text.includes('scheduler'), statSync(cachePath).mode & 0o777]).toEqual([false, 0o600]);
  writeFileSync(cachePath, text.replace('"self":"lb1"', '"self":"from the cache"'));
  expect(readVrrpConfig(fs, path)).toMatchObject({ self: 'from the cache', config: { services: { length: 1 } } });
  createStore().save(null);
  expect([readVrrpConfig(fs, path), statSync(cachePath, { throwIfNoEntry: false })]).toEqual([undefined, undefined]);
});

it.each(['', '{', 'null', '[]', '{"format":2}'])('reads the same from config.json if the cache is %j', (text) => {
  createStore().save(stored);
  const { self, config } = readVrrpConfig(fs, path);
  writeFileSync(cachePath, text);
  expect(readVrrpConfig(fs, path)).toEqual({ self, config });
});

it('ignores the cache after another program has replaced config.json, until the agent starts', () => {
  createStore().save(stored);
  writeFileSync(path, JSON.stringify({ ...stored, self: 'lb2' }, null, 2));
  expect(readVrrpConfig(fs, path).self).toBe('lb2');
  createStore().load();
  expect(readVrrpConfig(fs, path)).toMatchObject({ self: 'lb2', format: 1 });
});

it('removes only the services, whatever the texts and the layout', async () => {
  const text = fc.constantFrom('"services":[', '\\', '"', ']}', '[{', 'é\\"', 'services');
  const item = fc.record({ name: text, track: fc.record({ services: fc.array(fc.record({ name: text })) }) });
  const config = fc
    .record({ cluster: text, instances: fc.array(item), services: fc.array(item), 'my"services': fc.array(item) })
    .chain((value) => fc.shuffledSubarray(Object.entries(value), { minLength: 4 }).map(Object.fromEntries));
  await fc.assert(
    fc.property(config, fc.nat(2), (value, indent) => {
      const json = Buffer.from(JSON.stringify({ self: 'a', config: value }, null, indent));
      const services = value.services.length === 0 ? [] : [{}];
      expect(JSON.parse(removeServices(json))).toEqual({ self: 'a', config: { ...value, services } });
    }),
  );
});

it('rejects a file that is cut off in its services', () => {
  const text = JSON.stringify(stored);
  writeFileSync(path, text.slice(0, text.indexOf('"scheduler"')));
  expect(() => readVrrpConfig(fs, path)).toThrow('the file is not valid JSON');
});
