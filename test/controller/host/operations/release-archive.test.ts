import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { generateArchive, UNPACK_SCRIPT } from '../../../../src/controller/host/operations/release-archive.ts';

const ENTRIES = [
  { name: 'node', mode: 0o755, content: Buffer.alloc(3_000_001, '644 5 not-a-header\n\0') },
  { name: 'empty', mode: 0o600, content: Buffer.alloc(0) },
  { name: 'manifest', mode: 0o644, content: Buffer.from('last') },
];

function prepare() {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-archive-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const archive = join(folder, 'archive.gz');
  writeFileSync(archive, gzipSync(Buffer.concat([...generateArchive(ENTRIES)])));
  return { folder, archive };
}

it.each(['dash', 'bash'])('%s unpacks every file with its content and mode', { tags: ['dash'] }, (shell) => {
  const { folder, archive } = prepare();
  execFileSync(shell, ['-c', UNPACK_SCRIPT, archive, folder]);
  for (const { name, mode, content } of ENTRIES) {
    expect(readFileSync(join(folder, name)).equals(content), name).toBe(true);
    expect(statSync(join(folder, name)).mode & 0o777).toBe(mode);
  }
});

it('fails with the cause if a file cannot be written', () => {
  const { folder, archive } = prepare();
  mkdirSync(join(folder, 'empty'));
  expect(() => execFileSync('sh', ['-c', UNPACK_SCRIPT, archive, folder], { stdio: 'pipe' })).toThrow(/empty/);
});
