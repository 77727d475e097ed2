/**
 * Tests a change of the connection table size while IPVS is loaded: lvsctl warns about it until a reboot makes it
 * effective.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import { eventually } from '../wait.ts';
import { apply, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const WARNING = /the IPVS connection table has 2\^1[28] buckets, but the topology sets 2\^14/;
let folder = '';
let path = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-table-'));
  path = join(folder, 'table.yaml');
  await writeFile(path, `${await readFile(topologyPath('dr'), 'utf8')}\nipvs: { connection_table_bits: 14 }\n`);
});
afterAll(() => rm(folder, { recursive: true, force: true }));

async function runPlan(): Promise<string> {
  const { stdout, stderr } = await lvsctl(lab(), ['plan', path]);
  return stdout + stderr;
}

describe('the connection table in the lab', () => {
  it('keeps its size while IPVS is loaded, and plan warns about it', async () => {
    await apply(lab(), 'dr');
    const result = await lvsctl(lab(), ['apply', path, '--yes']);
    expect(result.exitCode, result.stdout + result.stderr).toBe(0);
    const text = await runPlan();
    expect(text).toContain('Nothing to change');
    expect(text).toMatch(new RegExp(`lb1.*${WARNING.source}`));
    expect(text).toMatch(new RegExp(`lb2.*${WARNING.source}`));
    expect(await sh(lab(), 'lb2', 'ipvsadm -Ln | head -1')).toMatch(/\(size=(4096|262144)\)/);
  });

  it('has the configured size after a reboot', async () => {
    await reboot(lab(), 'lb2');
    const text = await eventually(runPlan, (output) => output.includes('Nothing to change'), 60_000);
    expect(text).not.toMatch(new RegExp(`lb2.*${WARNING.source}`));
    expect(await sh(lab(), 'lb2', 'ipvsadm -Ln | head -1')).toContain('(size=16384)');
  });

  it('returns to the default when the setting is removed', async () => {
    await apply(lab(), 'dr');
    expect(await sh(lab(), 'lb2', 'cat /etc/modprobe.d/lvsctl.conf')).toContain('conn_tab_bits=18');
  });
});
