/** Tests the shell prelude and the module `file` with uutils, the coreutils of Ubuntu 25.10 and later. */
// @module-tag hosts

import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { PRELUDE } from '../../src/controller/transport/shell/prelude.ts';
import { renderScript } from '../../src/controller/transport/shell/render-script.ts';
import { runModule } from '../controller/playbook/run-module.ts';
import { unpackPackages } from '../unpack-packages.ts';

it('writes a file durably without syncing every file system', async () => {
  const root = await unpackPackages(['rust-coreutils', 'strace']);
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-uutils-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'file');
  const write = { kind: 'write', path, content: 'content', mode: 0o644 };
  const useUutils = `PATH=${root}/usr/lib/cargo/bin/coreutils:$PATH\n`;
  const input = PRELUDE + useUutils + renderScript([{ name: 'write', commands: [write] }], 'a'.repeat(32));
  const env = { PATH: `${process.env['PATH']}:${root}/usr/bin` };
  const trace = ['-f', '-e', 'trace=sync,syncfs,fsync,fdatasync', 'sh'];
  const { stderr } = spawnSync('strace', trace, { input, env, encoding: 'utf8' });
  expect(readFileSync(path, 'utf8')).toBe('content');
  expect(stderr.match(/\b\w*sync\w*(?=\()/g), stderr).toEqual(['fdatasync', 'syncfs']);
});

it.each([{ owner: '1' }, { group: '1' }, { mode: '0700' }])(
  'reports a change of %j inside a folder once',
  async (wanted) => {
    const root = await unpackPackages(['rust-coreutils', 'strace']);
    const path = mkdtempSync(join(tmpdir(), 'lvsctl-uutils-'));
    onTestFinished(() => rmSync(path, { recursive: true }));
    const environment = { PATH: `${root}/usr/lib/cargo/bin/coreutils:/usr/bin` };
    const run = () => runModule('file', { path, recurse: true, ...wanted }, { environment });
    run();
    writeFileSync(join(path, 'new'), '');
    expect([run(), run()]).toMatchObject([{ changed: true }, { changed: false }]);
  },
);
