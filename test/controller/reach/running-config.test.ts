/** Runs the script that reads the agent's configuration in a real shell. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigForHash,
} from '../../../src/controller/host/desired/agent-config.ts';
import { sha256Hex } from '../../../src/controller/load/load-cluster.ts';
import { getIntactConfig, readConfigFile } from '../../../src/controller/reach/running-config.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';
import { renderLargeTopology } from '../../lab/large-site/services.ts';

const folder = mkdtempSync(join(tmpdir(), 'running-config-'));
const path = join(folder, 'config.json');
afterAll(() => rmSync(folder, { recursive: true }));

function write(services: number, edit = (text: string) => text) {
  const { config } = storedConfig(renderLargeTopology(services));
  const hash = sha256Hex(serializeConfigForHash(config));
  writeFileSync(`${path}.new`, edit(renderAgentConfigFile(serializeAgentConfig(config, 'lb1'), hash, 7)));
  renameSync(`${path}.new`, path);
}

function connect() {
  const sizes = [];
  const runScript = async ([{ text }]) => {
    const stdout = String(execFileSync('sh', ['-c', text.replaceAll('/var/lib/lvs-agent/config.json', path)]));
    sizes.push(stdout.length);
    return { steps: [{ stdout }] };
  };
  const connection = { runScript };
  const count = async () => getIntactConfig(await readConfigFile(connection), sha256Hex)?.services.length;
  return { sizes, connection, count };
}

it('compresses a large file, and sends it again only after a change', async () => {
  const { sizes, count } = connect();
  write(100);
  expect([await count(), await count()]).toEqual([100, 100]);
  write(2);
  expect(await count()).toBe(2);
  expect(sizes.map((size) => (size < 100 ? 'stamp' : size < 50_000))).toEqual([true, 'stamp', true]);
});

it.each([
  ['edited', (text: string) => text.replace('wrr', 'wlc')],
  ['cut', (text: string) => text.slice(0, 300_000)],
  ['empty', () => ''],
  ['null', () => 'null'],
])('does not take a file that is %s for the intact one, or for a missing one', async (_what, edit) => {
  const { connection, count } = connect();
  write(100);
  await count();
  write(100, edit);
  expect([await count(), (await readConfigFile(connection)).exists]).toEqual([undefined, true]);
  rmSync(path);
  expect(await readConfigFile(connection)).toEqual({ exists: false });
});
