import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { TemporarySysctls } from '../../../src/agent/host/temporary-sysctls.ts';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { FakeSysctls } from '../kernel/fakes/fake-sysctls.ts';
import { createRuntime } from '../runtime-fixture.ts';

let folder: string;
let sysctls: FakeSysctls;
let lines: string[];
const open = (): TemporarySysctls =>
  new TemporarySysctls(
    createRuntime({ journal: new Journal((line) => lines.push(line), Date.now) }),
    sysctls,
    join(folder, 'sysctls.json'),
    () => undefined,
  );

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'lent-'));
  lines = [];
  sysctls = new FakeSysctls();
  sysctls.values.set('net.a', '0').set('net.b', '2 50');
});
afterEach(() => rmSync(folder, { recursive: true }));

const values = (): Record<string, string> => Object.fromEntries(sysctls.values);

it('restores each sysctl when it is no longer wanted', () => {
  const temporary = open();
  temporary.setWanted({ 'net.a': '1', 'net.b': '0 1' });
  expect(values()).toEqual({ 'net.a': '1', 'net.b': '0 1' });
  temporary.setWanted({ 'net.b': '0 1' });
  expect(values()).toEqual({ 'net.a': '0', 'net.b': '0 1' });
  temporary.setWanted({});
  expect(values()).toEqual({ 'net.a': '0', 'net.b': '2 50' });
  expect(lines).toEqual([]);
});

it('restores sysctls that a previous process changed', () => {
  open().setWanted({ 'net.a': '1' });
  const next = open();
  next.setWanted({ 'net.a': '1' });
  expect(values()['net.a']).toBe('1');
  next.setWanted({});
  expect(values()['net.a']).toBe('0');
});

it('sets a sysctl again if another program resets it while it is wanted', () => {
  const temporary = open();
  const restore = temporary.acquire({ 'net.a': '1' });
  sysctls.values.set('net.a', '0');
  temporary.setWanted({});
  expect(values()['net.a']).toBe('1');
  restore();
  expect(values()['net.a']).toBe('0');
});

it("does not set a previous process's value again after another program has reset it", () => {
  open().setWanted({ 'net.b': '0 1' });
  sysctls.values.set('net.b', '2 50');
  open().acquire({ 'net.a': '1' });
  expect(values()).toEqual({ 'net.a': '1', 'net.b': '2 50' });
});

it('keeps reporting a sysctl for a short time after restoring it', () => {
  const now = vi.spyOn(systemClock, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const temporary = open();
  temporary.acquire({ 'net.a': '1' })();
  expect([values()['net.a'], temporary.all]).toEqual(['0', { 'net.a': { before: '0', now: '1' } }]);
  now.mockReturnValue(10_000);
  expect(temporary.all).toEqual({});
});

it('does not restore a sysctl that another program changed or that already had the value', () => {
  sysctls.values.set('net.c', '1');
  const temporary = open();
  temporary.setWanted({ 'net.a': '1', 'net.c': '1' });
  sysctls.values.set('net.a', '7');
  temporary.setWanted({});
  expect(values()).toEqual({ 'net.a': '7', 'net.b': '2 50', 'net.c': '1' });
});

it('ignores a missing sysctl, logs a write error once, and restores the value when possible', () => {
  const temporary = open();
  temporary.setWanted({ 'net.missing': '1' });
  expect(lines).toEqual([]);
  temporary.setWanted({ 'net.a': '1' });
  sysctls.isReadOnly = true;
  for (let round = 0; round < 3; round++) temporary.setWanted({});
  expect(lines).toEqual(['<3>cannot set sysctl net.a: EROFS kind=agent code=agent.sysctl_write_failed\n']);
  sysctls.isReadOnly = false;
  temporary.setWanted({});
  expect(values()['net.a']).toBe('0');
});

it('logs and ignores a corrupt state file', () => {
  const path = join(folder, 'sysctls.json');
  for (const text of ['{', '[]', '{"net.a":{"before":0,"now":"1"}}']) {
    writeFileSync(path, text);
    open().setWanted({ 'net.a': '1' });
    expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({ 'net.a': { before: '0', now: '1' } });
    sysctls.values.set('net.a', '0');
  }
  expect(lines.length).toBe(3);
});

it('keeps a scoped value until its last user finishes, alongside inherited values', async () => {
  open().setWanted({ 'net.b': '0 1' });
  const temporary = open();
  await temporary.runWith({ 'net.a': '1' }, async () => {
    await expect(temporary.runWith({ 'net.a': '1' }, () => Promise.reject(new Error('no')))).rejects.toThrow('no');
    expect(values()).toEqual({ 'net.a': '1', 'net.b': '0 1' });
    temporary.setWanted({});
    expect(values()).toEqual({ 'net.a': '1', 'net.b': '2 50' });
  });
  expect(values()).toEqual({ 'net.a': '0', 'net.b': '2 50' });
});

it('keeps a temporary value while an apply changes the permanent one, and then restores the new value', () => {
  const temporary = open();
  temporary.setWanted({ 'net.b': '0 1', 'net.a': '0' });
  sysctls.values.set('net.a', '10').set('net.b', '0 0');
  temporary.setWanted({ 'net.b': '0 1', 'net.a': '0' });
  expect(values()).toEqual({ 'net.a': '0', 'net.b': '0 1' });
  expect(['net.a', 'net.b'].map((name) => temporary.readPermanent(name))).toEqual(['10', '0 0']);
  temporary.setWanted({});
  expect(values()).toEqual({ 'net.a': '10', 'net.b': '0 0' });
});

it('restores sysctls in reverse order', () => {
  const write = vi.spyOn(sysctls, 'write');
  open().acquire({ 'net.b': '0 1', 'net.a': '1' })();
  expect(write.mock.calls.map(([name]) => name)).toEqual(['net.b', 'net.a', 'net.a', 'net.b']);
});
