import { describe, expect, it } from 'vitest';
import { createChangeLogger, formatLogLine } from '../../../../src/agent/vrrp/process/journal-log.ts';

describe('formatLogLine', () => {
  it('includes the priority, the message and the fields', () => {
    expect(
      formatLogLine('notice', 'public is MASTER', { instance: 'public', cause: 'no "other" MASTER', vrid: 51 }),
    ).toBe('<5>public is MASTER instance=public cause="no \\"other\\" MASTER" vrid=51\n');
  });

  it('produces one line even if the input contains control characters', () => {
    const line = formatLogLine('error', 'first\nsecond', { cause: 'a\nb\r\u0000c' });
    expect(line).toMatch(/^[\x20-\x7e]+\n$/);
  });
});

describe('createChangeLogger', () => {
  const lines: string[] = [];
  const logChange = createChangeLogger((level, message) => lines.push(`${level} ${message}`));

  it('logs a failure when it starts, changes and ends', () => {
    for (const message of ['no route', 'no route', 'no buffer', undefined, undefined, 'no route'])
      logChange('a', 'warning', message);
    expect(lines).toEqual(['warning no route', 'warning no buffer', 'info problem resolved', 'warning no route']);
  });

  it('limits the number of keys that it remembers', () => {
    lines.length = 0;
    for (let source = 0; source < 10_000; source++) logChange(`from ${source}`, 'warning', 'dropped');
    expect(lines.length).toBeLessThan(300);
  });
});
