/** The terminal's side of `lvsctl top`: takes it over, gives it back whatever happens. */
import { render, type useApp } from 'ink';
import { App } from './components/app.tsx';
import type { Effect } from './state/key-bindings.ts';
import type { ClusterOperation } from './state/operation-dialogs.ts';
import type { Store } from './state/store.ts';

export interface RunTopOptions {
  readonly store: Store;
  readonly isAscii: boolean;
  readonly isSpoken: boolean;
  readonly refresh: () => void;
  /** What became of it, one sentence. */
  readonly executeOperation: (order: ClusterOperation) => Promise<string>;
}

const TICK_MS = 100;

/** Until the person quits. @returns the exit code */
export async function runTop({ store, isAscii, isSpoken, refresh, executeOperation }: RunTopOptions): Promise<number> {
  let code = 0;
  const runEffect = (effect: Effect, app: ReturnType<typeof useApp>): void => {
    if (effect.type === 'interrupt') code = 130;
    if (effect.type === 'quit' || effect.type === 'interrupt') app.exit();
    else if (effect.type === 'suspend') void app.suspendTerminal(stopUntilForeground);
    else if (effect.type === 'refresh') refresh();
    else void executeOperation(effect.order).then((note) => store.dispatch({ type: 'tell', note }));
  };
  const instance = render(<App store={store} isAscii={isAscii} runEffect={runEffect} />, {
    exitOnCtrlC: false,
    patchConsole: false,
    interactive: true,
    alternateScreen: !isSpoken,
    isScreenReaderEnabled: isSpoken,
  });
  const end = (signal: NodeJS.Signals): void => {
    code = signal === 'SIGINT' ? 130 : 0;
    instance.unmount();
  };
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  for (const signal of signals) process.on(signal, end);
  // Whoever has closed the terminal sees nothing any more.
  const onTerminalClosed = (): void => instance.unmount();
  process.stdout.once('error', onTerminalClosed);
  // A fault of ours is told as everywhere, in one line, once the terminal is the person's again.
  let uncaughtError: unknown;
  const onUncaughtException = (error: unknown): void => {
    uncaughtError ??= error;
    instance.unmount();
  };
  process.on('uncaughtException', onUncaughtException);
  const ticking = setInterval(() => store.tick(), TICK_MS);
  try {
    await instance.waitUntilExit();
    if (uncaughtError !== undefined) throw uncaughtError;
    return code;
  } finally {
    clearInterval(ticking);
    store.end();
    process.stdout.off('error', onTerminalClosed);
    // what is broken may fail again until the process has ended
    if (uncaughtError === undefined) process.off('uncaughtException', onUncaughtException);
    for (const signal of signals) process.off(signal, end);
  }
}

/** ^Z: the shell has the terminal until `fg`. */
function stopUntilForeground(): void {
  process.kill(process.pid, 'SIGSTOP');
}
