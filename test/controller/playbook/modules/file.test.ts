import { lstatSync, mkdirSync, mkdtempSync, readlinkSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ModuleResult } from '../../../../src/controller/playbook/definition/module-result.ts';
import { runModule } from '../run-module.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "file it's "));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Expects a change in check mode, a change in the first real run, and no change in the second. */
function expectIdempotent(args: Record<string, unknown>): ModuleResult {
  expect(runModule('file', args, { check: true })).toMatchObject({ changed: true });
  const result = runModule('file', args);
  expect(result).toMatchObject({ changed: true });
  expect(result.failed, String(result.msg)).toBeUndefined();
  expect(runModule('file', args)).toMatchObject({ changed: false });
  return result;
}

const mode = (path: string) => (statSync(path).mode & 0o7777).toString(8);

describe('file', () => {
  it('creates directories and applies the mode to every new one', () => {
    expectIdempotent({ path: `${folder}/a/b/`, state: 'directory', mode: '0750' });
    expect([mode(join(folder, 'a')), mode(join(folder, 'a/b'))]).toEqual(['750', '750']);
    writeFileSync(join(folder, 'a/b/c'), '');
    expectIdempotent({ path: join(folder, 'a'), state: 'directory', mode: '0700', recurse: true });
    expect(mode(join(folder, 'a/b/c'))).toBe('700');
  });

  it('creates and replaces links', () => {
    writeFileSync(join(folder, 'x'), '');
    symlinkSync('nowhere', join(folder, 'link'));
    expectIdempotent({ path: join(folder, 'link'), src: 'x', state: 'link' });
    expect(readlinkSync(join(folder, 'link'))).toBe('x');
    expectIdempotent({ path: join(folder, 'hard'), src: join(folder, 'x'), state: 'hard' });
    expect(lstatSync(join(folder, 'x')).nlink).toBe(2);
    const refused = { path: join(folder, 'x'), src: 'gone', state: 'link' };
    expect(runModule('file', refused)).toMatchObject({ failed: true, msg: expect.stringContaining('force: true') });
    expectIdempotent({ ...refused, force: true });
  });

  it('removes a directory tree and touches a new file', () => {
    mkdirSync(join(folder, 'd/e'), { recursive: true });
    expectIdempotent({ path: join(folder, 'd'), state: 'absent' });
    expectIdempotent({
      path: join(folder, 't'),
      state: 'touch',
      mode: 'u=rw,go=',
      access_time: 'preserve',
      modification_time: 'preserve',
    });
    expect(mode(join(folder, 't'))).toBe('600');
    expect(runModule('file', { path: join(folder, 'none'), state: 'file' })).toMatchObject({ failed: true });
  });
});

describe('stat', () => {
  it('returns the metadata of files and links', () => {
    const path = join(folder, 'x');
    writeFileSync(path, 'hi', { mode: 0o640 });
    expect(runModule('stat', { path: join(folder, 'none') })).toEqual({ changed: false, stat: { exists: false } });
    expect(runModule('stat', { path })['stat']).toMatchObject({
      exists: true,
      isreg: true,
      isdir: false,
      size: 2,
      mode: '0640',
      rgrp: true,
      wgrp: false,
      readable: true,
      checksum: 'c22b5f9178342609428d6f51b2c5af4c0bde6a42',
    });
    symlinkSync('x', join(folder, 'l'));
    expect(runModule('stat', { path: join(folder, 'l') })['stat']).toMatchObject({ islnk: true, lnk_target: 'x' });
    expect(runModule('stat', { path: join(folder, 'l'), follow: true })['stat']).toMatchObject({
      islnk: false,
      size: 2,
    });
  });
});
