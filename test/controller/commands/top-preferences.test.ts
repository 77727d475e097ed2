import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readPreferences, writePreferences } from '../../../src/controller/commands/top/preferences-file.ts';

it('sets an unreadable preferences file aside, and replaces a readable one', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-preferences-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'shop.json');
  writeFileSync(path, '{"view":');
  for (const view of ['events', 'vrrp']) writePreferences(path, { ...readPreferences(path), view });
  expect(readPreferences(path).view).toBe('vrrp');
  expect(readdirSync(folder).sort()).toEqual(['shop.json', 'shop.json.unreadable']);
  expect(readFileSync(`${path}.unreadable`, 'utf8')).toBe('{"view":');
});
