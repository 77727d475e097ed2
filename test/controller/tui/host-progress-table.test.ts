/** Tests the live progress table in a terminal emulator (@xterm/headless). */
import headless from '@xterm/headless';
import { afterEach, describe, expect, it } from 'vitest';
import { createOutput, type GlobalOptions } from '../../../src/controller/output/output.ts';
import { createProgress, type Progress } from '../../../src/controller/output/progress.ts';
import { createHostsProgress } from '../../../src/controller/tui/host-progress-table.ts';

const UTF8 = { LANG: 'C.UTF-8' };
let progress: Progress;
afterEach(() => progress.end());

class Screen {
  readonly isTTY = true;
  readonly columns: number;
  readonly rows: number;
  readonly #terminal: headless.Terminal;
  written = '';

  constructor(columns = 60, rows = 8) {
    [this.columns, this.rows] = [columns, rows];
    this.#terminal = new headless.Terminal({ cols: columns, rows, allowProposedApi: true });
  }

  on(): void {}

  write(text: string): void {
    this.written += text;
    this.#terminal.write(text.replaceAll('\n', '\r\n'));
  }

  /** Returns all lines, including the scrollback. */
  async lines(): Promise<string[]> {
    await new Promise<void>((resolve) => this.#terminal.write('', resolve));
    const { active } = this.#terminal.buffer;
    const all = Array.from({ length: active.length }, (_, row) =>
      active.getLine(row)?.translateToString(true).trimEnd(),
    );
    return all.join('\n').trimEnd().split('\n');
  }
}

let nowMs = 1_000_000;

function startProgress(screen: Screen, env: Record<string, string> = UTF8, options: GlobalOptions = {}): void {
  const output = createOutput(options, { out: screen, err: screen, env });
  progress = createProgress(output, {
    now: () => new Date(0),
    live: (item) => createHostsProgress(item, { now: () => nowMs }),
  });
}

describe('the host progress table', () => {
  it('shows one line per host and keeps the results at the end', async () => {
    const screen = new Screen();
    startProgress(screen, UTF8, { color: false });
    progress.doing('web1', 'realserver');
    progress.doing('lb1', 'director');
    nowMs += 4_000;
    progress.done('web1', 'realserver: 3 changes', 'changed');
    expect(await screen.lines()).toEqual([
      '  web1  ● changed  4s  realserver: 3 changes',
      '  lb1   ▶ busy     4s  director',
    ]);
    progress.line('directors');
    progress.done('lb1', 'the disk is full', 'bad');
    progress.done('web1', 'return route: 1 change', 'changed');
    progress.end();
    screen.write('PLAY RECAP\n');
    expect(await screen.lines()).toEqual([
      'directors',
      'lb1: the disk is full',
      '  web1  ● changed  4s  realserver: 3 changes; return route:…',
      '  lb1   ✗ failed   4s  the disk is full',
      'PLAY RECAP',
    ]);
  });

  it('fits a small terminal, shows busy hosts first, and lists all finished hosts at the end', async () => {
    const screen = new Screen(30, 6);
    startProgress(screen, {});
    for (let host = 1; host <= 9; host++) progress.doing(`h${host}`, `a long sentence about ${host}`);
    for (let host = 1; host <= 7; host++) progress.done(`h${host}`, 'nothing to do', 'good');
    const live = await screen.lines();
    expect(live).toHaveLength(4);
    expect(live.slice(0, 2).map((line) => line.trim().slice(0, 9))).toEqual(['h8  > bus', 'h9  > bus']);
    expect(live.at(-1)).toBe('  ~ and 6 more');
    progress.end();
    const left = await screen.lines();
    expect(left).toHaveLength(7); // the other two hosts never finished
    expect(Math.max(...left.map(({ length }) => length))).toBeLessThanOrEqual(30);
  });

  it('is erased while other output is printed', async () => {
    const screen = new Screen();
    startProgress(screen);
    progress.doing('web1', 'waiting');
    progress.pause();
    screen.write('ok: [web2]\n');
    progress.doing('web1', 'resumed');
    expect(await screen.lines()).toEqual(['ok: [web2]', '  web1  ▶ busy  0s  resumed']);
  });

  it('respects NO_COLOR, and prints plain lines for a screen reader', () => {
    const quiet = new Screen();
    startProgress(quiet, { ...UTF8, NO_COLOR: '1' });
    progress.done('web1', 'no', 'bad');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern must match control characters
    expect(quiet.written).not.toMatch(/\x1b\[[\d;]*m/);
    const screenReader = new Screen();
    startProgress(screenReader, { ...UTF8, INK_SCREEN_READER: 'true' });
    progress.doing('web1', 'realserver');
    expect(screenReader.written).toBe('00:00:00 web1: realserver\n');
  });
});
