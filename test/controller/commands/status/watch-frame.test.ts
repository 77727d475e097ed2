/** Tests how `status --watch` redraws a terminal. */
import headless from '@xterm/headless';
import { expect, it } from 'vitest';
import { formatWatchFrame } from '../../../../src/controller/commands/status/render.ts';

it('keeps the first line on the screen when long lines wrap', async () => {
  const terminal = new headless.Terminal({ cols: 80, rows: 24, allowProposedApi: true });
  const text = formatWatchFrame(['first', ...Array<string>(20).fill('x'.repeat(100))].join('\n'), {
    columns: 80,
    rows: 24,
  });
  await new Promise<void>((done) => terminal.write(`${text}\n`.replaceAll('\n', '\r\n'), done));
  const { active } = terminal.buffer;
  expect(active.getLine(active.viewportY)?.translateToString(true)).toBe('first');
});
