/** The terminal's side of `lvsctl top`: takes it over, gives it back whatever happens. */
import { render, type useApp } from 'ink';
import { App } from './components/app.tsx';
import type { Wish } from './state/key-bindings.ts';
import type { Order } from './state/operation-dialogs.ts';
import type { Store } from './state/store.ts';

export interface TopTerminal {
  readonly store: Store;
  readonly isAscii: boolean;
  readonly isSpoken: boolean;
  readonly refresh: () => void;
  /** What became of it, one sentence. */
  readonly carryOut: (order: Order) => Promise<string>;
}

const TICK_MS = 100;

/** Until the person quits. @returns the exit code */
export async function runTop({ store, isAscii, isSpoken, refresh, carryOut }: TopTerminal): Promise<number> {
  let code = 0;
  const fulfil = (wish: Wish, app: ReturnType<typeof useApp>): void => {
    if (wish.type === 'interrupt') code = 130;
    if (wish.type === 'quit' || wish.type === 'interrupt') app.exit();
    else if (wish.type === 'suspend') void app.suspendTerminal(stopUntilForeground);
    else if (wish.type === 'refresh') refresh();
    else void carryOut(wish.order).then((note) => store.act({ type: 'tell', note }));
  };
  const instance = render(<App store={store} isAscii={isAscii} fulfil={fulfil} />, {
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
  const gone = (): void => instance.unmount();
  process.stdout.once('error', gone);
  // A fault of ours is told as everywhere, in one line, once the terminal is the person's again.
  let fault: unknown;
  const broken = (error: unknown): void => {
    fault ??= error;
    instance.unmount();
  };
  process.on('uncaughtException', broken);
  const ticking = setInterval(() => store.tick(), TICK_MS);
  try {
    await instance.waitUntilExit();
    if (fault !== undefined) throw fault;
    return code;
  } finally {
    clearInterval(ticking);
    store.end();
    process.stdout.off('error', gone);
    // what is broken may fail again until the process has ended
    if (fault === undefined) process.off('uncaughtException', broken);
    for (const signal of signals) process.off(signal, end);
  }
}

/** ^Z: the shell has the terminal until `fg`. */
function stopUntilForeground(): void {
  process.kill(process.pid, 'SIGSTOP');
}
