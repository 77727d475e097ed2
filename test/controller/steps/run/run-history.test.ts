import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  findLastFailedHosts,
  getRunHistoryFolder,
  openRunHistory,
} from '../../../../src/controller/steps/run/run-history.ts';

let folder = '';
let seconds = 0;
const now = () => new Date(1_790_000_000_000 + 1000 * ++seconds);
const begin = (cluster = 'shop') =>
  openRunHistory({ cluster, why: `apply of ${cluster}`, who: 'ops@desk', hosts: ['lb1', 'web1', 'web2'] }, folder, now);

beforeEach(() => {
  folder = join(mkdtempSync(join(tmpdir(), 'journal-')), 'runs');
});
afterEach(() => rmSync(join(folder, '..'), { recursive: true, force: true }));

describe('run history', () => {
  it('writes one file per run, with one timestamped JSON value per line', () => {
    const history = begin();
    history.write({ type: 'doing', host: 'lb1', what: 'director' });
    history.write({ type: 'end', ended: 'done' });
    history.close();
    const [name = ''] = readdirSync(folder);
    const lines = readFileSync(join(folder, name), 'utf8').trim().split('\n');
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([
      { type: 'begin', schema: 1, cluster: 'shop', who: 'ops@desk', at: expect.stringMatching(/^2026-/) },
      { type: 'doing', host: 'lb1' },
      { type: 'end' },
    ]);
  });

  it("finds the hosts that failed in the cluster's last run", async () => {
    expect(await findLastFailedHosts('shop', folder)).toBeNull();
    const first = begin();
    first.write({ type: 'failed', host: 'web1', message: 'web1: no', hints: [] });
    first.write({ type: 'end', ended: 'done' });
    first.close();
    begin('other').close();
    expect(await findLastFailedHosts('shop', folder)).toEqual(['web1']);
    const second = begin();
    second.write({ type: 'doing', host: 'lb1', what: 'director' });
    second.write({ type: 'end', ended: 'done' });
    second.close();
    expect(await findLastFailedHosts('shop', folder)).toEqual([]);
  });

  it('counts hosts in progress when the run was killed, and ignores a truncated line', async () => {
    const history = begin();
    history.write({ type: 'doing', host: 'web1', what: 'realserver' });
    history.write({ type: 'changed', host: 'web1', what: 'realserver', changes: [] });
    history.write({ type: 'doing', host: 'web2', what: 'realserver' });
    history.close();
    const [name = ''] = readdirSync(folder);
    writeFileSync(join(folder, name), '{"type":"doing","ho', { flag: 'a' });
    expect(await findLastFailedHosts('shop', folder)).toEqual(['web2']);
  });

  it('keeps the newest 200 runs and does not delete other files', () => {
    mkdirSync(folder);
    writeFileSync(join(folder, 'notes.txt'), 'mine');
    for (let count = 0; count < 205; count += 1) begin().close();
    expect(readdirSync(folder)).toHaveLength(201);
    expect(readdirSync(folder)).toContain('notes.txt');
  });

  it('does not throw if the folder cannot be written', () => {
    writeFileSync(folder, 'a file where the folder should be');
    const history = begin();
    history.write({ type: 'end', ended: 'done' });
    history.close();
  });

  it('is stored in the XDG state directory', () => {
    expect(getRunHistoryFolder({ XDG_STATE_HOME: '/s' })).toBe('/s/lvsctl/runs');
    expect(getRunHistoryFolder({ XDG_STATE_HOME: 'relative' })).toMatch(/\/\.local\/state\/lvsctl\/runs$/);
  });
});
