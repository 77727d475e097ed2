/** A named pipe without a writer stands for a table that the kernel is slow to list. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  buildTableSearch,
  buildTableSummary,
  hasTimedOut,
} from '../../../../src/controller/host/facts/connection-table.ts';
import { parseGrepOutput } from '../../../../src/controller/host/facts/limited-grep.ts';

const folder = mkdtempSync(join(tmpdir(), 'table-'));
execFileSync('mkfifo', [join(folder, 'slow')]);
afterAll(() => rmSync(folder, { recursive: true }));

const run = (script: string, name: string) =>
  String(execFileSync('sh', ['-c', script.replaceAll('/proc/net/ip_vs_conn', join(folder, name))]));

it.each([
  ['slow', false],
  ['missing', true],
])('ends on a %s table, and says whether its result is whole', (name, isWhole) => {
  expect(parseGrepOutput(run(buildTableSearch('.', 0.1), name), () => undefined)).toEqual({ items: [], isWhole });
  expect(hasTimedOut(run(buildTableSummary("'END { print NR }'", isWhole ? 60 : 0.1), name))).toBe(!isWhole);
});
