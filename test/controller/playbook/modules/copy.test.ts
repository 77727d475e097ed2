// @module-tag dash

import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runModule } from '../run-module.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "copy it's "));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Maps each path to its mode and, for a file, its content in hexadecimal. */
function readTree(top: string): Record<string, string> {
  const entries = readdirSync(top, { recursive: true, encoding: 'utf8' })
    .sort()
    .map((name) => {
      const path = join(top, name);
      const { mode, isFolder } = {
        mode: (statSync(path).mode & 0o777).toString(8),
        isFolder: statSync(path).isDirectory(),
      };
      return [name, isFolder ? mode : `${mode} ${readFileSync(path, 'hex')}`];
    });
  return Object.fromEntries(entries);
}

describe.each([[['dash']], [['bash', '--posix']]])('copy, run by %s', (shell) => {
  it('writes changed content, reports a diff, and changes nothing on the second run', () => {
    const dest = join(folder, 'file');
    writeFileSync(dest, 'old\n');
    const args = { content: "new 'text' $HOME\n", dest, mode: '0600' };
    const diff = { before: 'old\n', after: args.content, name: dest };
    expect(runModule('copy', args, { shell, check: true })).toEqual({ changed: true, dest, path: dest, diff });
    expect(readFileSync(dest, 'utf8')).toBe('old\n');
    expect(runModule('copy', args, { shell })).toEqual({ changed: true, dest, path: dest, diff });
    expect(readFileSync(dest, 'utf8')).toBe(args.content);
    expect(statSync(dest).mode & 0o777).toBe(0o600);
    expect(runModule('copy', args, { shell })).toEqual({ changed: false, dest, path: dest });
    expect(readdirSync(folder)).toEqual(['file']);
  });

  it('copies a binary file into a directory and backs up the previous file', () => {
    const src = join(folder, 'src');
    const bytes = Buffer.from([0, 1, 2, 255, 10]);
    writeFileSync(src, bytes);
    const into = mkdtempSync(join(folder, 'into'));
    expect(runModule('copy', { src, dest: `${into}/` }, { shell })).toMatchObject({ changed: true });
    expect(readFileSync(join(into, 'src'))).toEqual(bytes);
    expect(statSync(join(into, 'src')).mode & 0o777).toBe(0o644);
    const again = runModule('copy', { content: 'x', dest: join(into, 'src'), backup: true }, { shell });
    expect(readFileSync(String(again['backup_file']))).toEqual(bytes);
  });

  it('keeps the old file and fails when validation fails', () => {
    const dest = join(folder, 'file');
    writeFileSync(dest, 'old\n');
    const result = runModule('copy', { content: 'bad\n', dest, validate: 'grep -q good %s' }, { shell });
    expect(result).toMatchObject({
      failed: true,
      msg: `validation of the new content failed; ${dest} was not changed`,
    });
    expect(readFileSync(dest, 'utf8')).toBe('old\n');
    expect(readdirSync(folder)).toEqual(['file']);
  });

  it('copies a directory, or only its contents with a trailing slash, and writes only changed files', () => {
    const src = join(folder, 'site');
    mkdirSync(join(src, 'css/.hidden/empty'), { recursive: true });
    writeFileSync(join(src, 'index.html'), 'hello\n');
    writeFileSync(join(src, "css/it's.css"), Buffer.from([0, 255]));
    writeFileSync(join(src, 'css/.hidden/run'), '#!/bin/sh\n', { mode: 0o755 });
    symlinkSync('index.html', join(src, 'link.html'));
    const into = { src, dest: join(folder, 'www/a'), directory_mode: '0700' };
    expect(runModule('copy', into, { shell, check: true })).toMatchObject({ changed: true });
    expect(existsSync(join(folder, 'www'))).toBe(false);
    const files = ["css/it's.css", 'css/.hidden/run', 'index.html', 'link.html'];
    const whole = { name: `${into.dest}/site`, before: '', after: files.join('\n') };
    expect(runModule('copy', into, { shell })).toMatchObject({ changed: true, dest: whole.name, diff: whole });
    expect(readTree(whole.name)).toEqual({
      css: '700',
      'css/.hidden': '700',
      'css/.hidden/empty': '700',
      'css/.hidden/run': '644 23212f62696e2f73680a',
      "css/it's.css": '644 00ff',
      'index.html': '644 68656c6c6f0a',
      'link.html': '644 68656c6c6f0a',
    });
    expect(runModule('copy', into, { shell })).toEqual({ changed: false, dest: whole.name, path: whole.name });

    writeFileSync(join(whole.name, 'index.html'), 'old\n');
    writeFileSync(join(whole.name, 'own'), 'stays\n');
    const right = { src: `${src}/`, dest: whole.name, mode: 'preserve' };
    const { diff } = runModule('copy', right, { shell });
    expect(diff?.after).toBe('index.html');
    expect(readFileSync(join(whole.name, 'own'), 'utf8')).toBe('stays\n');
    expect(statSync(join(whole.name, 'css/.hidden/run')).mode & 0o777).toBe(0o755);
  });

  it('copies with remote_src and preserves symbolic links', () => {
    const src = join(folder, 'etc');
    mkdirSync(join(src, 'sites'), { recursive: true, mode: 0o750 });
    writeFileSync(join(src, 'sites/a'), 'a\n', { mode: 0o640 });
    symlinkSync('sites/a', join(src, 'enabled'));
    const args = { src, dest: join(folder, 'kept'), remote_src: true };
    expect(runModule('copy', args, { shell })).toMatchObject({ changed: true });
    expect(runModule('copy', args, { shell })).toMatchObject({ changed: false });
    expect(readlinkSync(join(folder, 'kept/etc/enabled'))).toBe('sites/a');
    expect(readTree(join(folder, 'kept/etc'))).toMatchObject({ sites: '750', 'sites/a': '640 610a' });
    const gone = { ...args, src: join(folder, 'none'), dest: join(src, 'sites/a') };
    expect(runModule('copy', gone, { shell })).toMatchObject({
      failed: true,
      msg: expect.stringMatching('does not exist'),
    });
    expect(readFileSync(gone.dest, 'utf8')).toBe('a\n');
  });

  it('creates a dest directory that ends with a slash, and refuses to overwrite a directory with a file', () => {
    const src = join(folder, 'a');
    writeFileSync(src, 'a\n', { mode: 0o600 });
    const dest = join(folder, 'new/er/');
    expect(runModule('copy', { src, dest, mode: 'preserve' }, { shell })).toMatchObject({ changed: true });
    expect(readTree(join(folder, 'new'))).toEqual({ er: '755', 'er/a': '600 610a' });
    const refused = runModule('copy', { content: 'x', dest: join(folder, 'new') }, { shell });
    expect(refused).toMatchObject({ failed: true, msg: `${join(folder, 'new')} is a directory` });
  });

  it('names the missing parent directory', () => {
    const dest = join(folder, 'none/file');
    expect(runModule('copy', { content: 'x', dest }, { shell })).toMatchObject({
      failed: true,
      msg: `the directory ${join(folder, 'none')} does not exist`,
    });
  });
});
