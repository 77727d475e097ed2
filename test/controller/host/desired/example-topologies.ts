/** Loads the example topologies that ship with lvsctl. */
import { readFileSync } from 'node:fs';
import type { Config } from '../../../../src/model/config/config.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';

const FOLDER = new URL('../../../../inventory/topologies/', import.meta.url);

export function loadExampleTopology(name: string): Config {
  const loaded = loadTopology(readFileSync(new URL(`${name}.yaml`, FOLDER), 'utf8'), `${name}.yaml`);
  if ('problems' in loaded) throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return loaded.config;
}
