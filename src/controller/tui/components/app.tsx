/** The React root of `lvsctl top`. Ink provides the keyboard, the terminal modes and the screen reader output. */
import { useApp, useIsScreenReaderEnabled, useStdout } from 'ink';
import { useLayoutEffect, useRef, useSyncExternalStore } from 'react';
import { isTooSmall, MIN_SCREEN_SIZE, renderScreen, type Screen } from '../screen/screen.ts';
import { renderForScreenReader } from '../screen/screen-reader.ts';
import { TerminalPainter } from '../screen/terminal-painter.ts';
import type { Effect } from '../state/key-result.ts';
import type { Store } from '../state/store.ts';
import { Lines } from './text-lines.tsx';
import { useKeys } from './use-keys.ts';

export interface AppProps {
  readonly store: Store;
  readonly isAscii: boolean;
  /** Performs an action that a key press requested, such as quitting or starting an operation on the cluster. */
  readonly runEffect: (effect: Effect, app: ReturnType<typeof useApp>) => void;
}

export function App(props: AppProps) {
  return useIsScreenReaderEnabled() ? <ScreenReaderApp {...props} /> : <FullScreenApp {...props} />;
}

function ScreenReaderApp({ store, runEffect }: AppProps) {
  const model = useSyncExternalStore(store.subscribe, store.model);
  const app = useApp();
  useKeys(
    store,
    () => renderScreen(model, MIN_SCREEN_SIZE),
    (effect) => runEffect(effect, app),
  );
  return <Lines lines={renderForScreenReader(model)} />;
}

/** Gives Ink nothing to draw, and paints the lines of screen/screen.ts itself. */
function FullScreenApp({ store, isAscii, runEffect }: AppProps) {
  const app = useApp();
  const { stdout } = useStdout();
  const screen = useRef<Screen | null>(null);
  useKeys(
    store,
    () => screen.current,
    (effect) => runEffect(effect, app),
  );
  useLayoutEffect(
    () =>
      startPainting(store, stdout as NodeJS.WriteStream, isAscii, (painted) => {
        screen.current = painted;
      }),
    [store, stdout, isAscii],
  );
  return null;
}

/** The size to assume for a terminal that reports none, such as a serial console. */
const DEFAULT_SIZE = { columns: 80, rows: 24 } as const;

/** @returns the function that stops the painting */
function startPainting(
  store: Store,
  stdout: NodeJS.WriteStream,
  isAscii: boolean,
  onPaint: (screen: Screen | null) => void,
): () => void {
  const painter = new TerminalPainter(isAscii);
  const paint = (): void => {
    if (store.isHidden) {
      painter.forgetScreen();
      return;
    }
    const size = { columns: stdout.columns || DEFAULT_SIZE.columns, rows: stdout.rows || DEFAULT_SIZE.rows };
    const screen = isTooSmall(size) ? null : renderScreen(store.model(), size);
    const { columns, rows } = MIN_SCREEN_SIZE;
    const lines = screen?.lines ?? [
      `Terminal too small: need ${columns}x${rows}, have ${size.columns}x${size.rows}`.slice(0, size.columns),
      ...Array<string>(size.rows - 1).fill(''),
    ];
    onPaint(screen);
    const output = painter.drawFrame(lines);
    if (output !== '') stdout.write(output);
  };
  // At the start, after a resize and after Ctrl-Z, Ink erases lines for its empty frame. The timer lets it finish first.
  let timer: NodeJS.Timeout | undefined;
  const repaintAll = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      painter.forgetScreen();
      paint();
    });
  };
  repaintAll();
  const unsubscribe = store.subscribe(paint);
  stdout.on('resize', repaintAll);
  process.on('SIGCONT', repaintAll);
  return () => {
    clearTimeout(timer);
    unsubscribe();
    stdout.off('resize', repaintAll);
    process.off('SIGCONT', repaintAll);
  };
}
