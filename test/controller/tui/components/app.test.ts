/** Tests the rendered UI cell by cell in a terminal emulator (@xterm/headless). */
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import headless from '@xterm/headless';
import { render } from 'ink';
import { createElement } from 'react';
import { afterEach, expect, it, vi } from 'vitest';
import { App } from '../../../../src/controller/tui/components/app.tsx';
import { createTheme } from '../../../../src/controller/tui/layout/theme.ts';
import { isTooSmall, renderScreen, type Size } from '../../../../src/controller/tui/screen/screen.ts';
import type { Store } from '../../../../src/controller/tui/state/store.ts';
import { createAgentState, createCluster, createStore } from '../cluster-fixture.ts';

/** A terminal that Ink writes to. */
class Screen extends EventEmitter {
  readonly isTTY = true;
  readonly terminal: headless.Terminal;
  columns: number;
  rows: number;

  constructor({ columns, rows }: Size) {
    super();
    [this.columns, this.rows] = [columns, rows];
    this.terminal = new headless.Terminal({ cols: columns, rows, allowProposedApi: true });
  }

  write(text: string, ...rest: unknown[]): boolean {
    const done = rest.findLast((candidate) => typeof candidate === 'function') as (() => void) | undefined;
    // Convert LF to CRLF, as the terminal line discipline does (onlcr).
    this.terminal.write(text.replaceAll('\n', '\r\n'), done);
    return true;
  }

  resize({ columns, rows }: Size): void {
    [this.columns, this.rows] = [columns, rows];
    this.terminal.resize(columns, rows);
    this.emit('resize');
  }

  lines(): string[] {
    const { active } = this.terminal.buffer;
    return Array.from(
      { length: this.rows },
      (_, row) =>
        active
          .getLine(active.viewportY + row)
          ?.translateToString(true, 0, this.columns)
          .trimEnd() ?? '',
    );
  }
}

let unmount = (): void => {};
afterEach(() => unmount());

function renderApp(store: Store, size: Size): Screen {
  const screen = new Screen(size);
  const stdin = Object.assign(new PassThrough(), {
    isTTY: true,
    setRawMode: () => stdin,
    ref: () => stdin,
    unref: () => stdin,
  });
  const instance = render(createElement(App, { store, isAscii: false, runEffect: () => {} }), {
    stdout: screen as unknown as NodeJS.WriteStream,
    stdin: stdin as unknown as NodeJS.ReadStream,
    interactive: true,
    alternateScreen: true,
    patchConsole: false,
    exitOnCtrlC: false,
  });
  unmount = () => {
    instance.unmount();
    store.end();
  };
  return screen;
}

function getExpectedLines(store: Store, size: Size): string[] {
  const plain = { ...store.model(), theme: createTheme({ color: false, ascii: false }) };
  return renderScreen(plain, size).lines.map((line) => line.trimEnd());
}

const SIZES: readonly Size[] = [
  [80, 24],
  [60, 15],
  [200, 50],
  [61, 40],
  [120, 16],
  [40, 10],
  [80, 24],
  [300, 100],
  [60, 15],
  [100, 30],
  [99, 29],
  [101, 31],
  [1, 1],
  [80, 24],
  [81, 24],
  [79, 24],
  [79, 25],
  [79, 23],
  [160, 45],
  [80, 24],
].map(([columns = 0, rows = 0]) => ({ columns, rows }));

it('renders correctly after each of 20 resizes, with wide characters in the cluster name', async () => {
  const cluster = createCluster({ services: 20, realservers: 3 });
  const named = { ...cluster, name: '商店' };
  const store = createStore(named, { theme: createTheme({ color: false, ascii: false }) });
  const screen = renderApp(store, { columns: 100, rows: 30 });
  for (const [second, size] of SIZES.entries()) {
    screen.resize(size);
    store.applyUpdate({
      type: 'state',
      director: 'lb1',
      state: createAgentState('lb1', { services: 20 - second, realservers: 3 }, second + 2),
    });
    if (isTooSmall(size)) continue;
    // The store adds an update to its graphs in a timer, so the expected screen can still change.
    await vi.waitFor(() => expect(screen.lines()).toEqual(getExpectedLines(store, size)), 20_000);
  }
});

it('renders the same text with colours enabled', async () => {
  const store = createStore(createCluster({ services: 2, realservers: 3 }), {
    theme: createTheme({ color: true, ascii: false }),
  });
  const size = { columns: 100, rows: 30 };
  const screen = renderApp(store, size);
  await expect
    .poll(() => screen.lines())
    .toEqual(getExpectedLines(store, size).map((line) => line.replace('[1 services]', '1 services')));
  const verdict = screen.terminal.buffer.active.getLine(2)?.getCell(1);
  expect([verdict?.getChars(), verdict?.getFgColor()]).toEqual(['●', 2]);
});
