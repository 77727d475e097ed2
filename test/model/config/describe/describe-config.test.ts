import { globSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { serializeConfigForHash } from '../../../../src/controller/host/desired/agent-config.ts';
import { reconstructTopology, unmaskTopology } from '../../../../src/controller/reach/records/topology-text.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';

const ROOT = new URL('../../../../', import.meta.url).pathname;
const FILES = globSync(['inventory/topologies/*.yaml', 'test/lab/schedulers.yaml'], { cwd: ROOT });

function load(text: string) {
  const loaded = loadTopology(text, '/topology.yaml');
  if ('problems' in loaded) throw new Error(`${JSON.stringify(loaded.problems)}\n${text}`);
  return loaded.config;
}

describe('a topology that is derived from a configuration', () => {
  it.each(FILES)('gives the same configuration as %s', (file) => {
    const original = readFileSync(ROOT + file, 'utf8');
    const config = load(original);
    const { text, missing } = unmaskTopology(reconstructTopology(config), original);
    expect(missing).toEqual([]);
    expect(JSON.parse(serializeConfigForHash(load(text)))).toEqual(JSON.parse(serializeConfigForHash(config)));
  });
});
