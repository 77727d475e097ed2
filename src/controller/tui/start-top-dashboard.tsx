/** Runs the full-screen UI of `lvsctl top`. The terminal is always restored, regardless of how the UI ends. */

import { render, useApp } from 'ink';
import { type ReactNode, useLayoutEffect } from 'react';
import { EXIT } from '../output/exit-code.ts';
import { runOnTerminal, shareTerminalWithPrompts, waitForPrompts } from '../output/prompt.ts';
import { App } from './components/app.tsx';
import type { ClusterOperation } from './state/cluster-operation.ts';
import type { Effect } from './state/key-result.ts';
import type { Store } from './state/store.ts';

export interface RunTopOptions {
  readonly store: Store;
  readonly isAscii: boolean;
  readonly isScreenReader: boolean;
  readonly refresh: () => void;
  /**
   * Performs an operation on the cluster, such as a drain. The promise resolves to a one-line message about the result.
   */
  readonly executeOperation: (operation: ClusterOperation) => Promise<string>;
  /** Runs a shell on the terminal. The promise resolves to a message if the login has failed. */
  readonly openShell: (host: string) => Promise<string | null>;
}

const TICK_MS = 100;

/**
 * Runs the full-screen UI until the operator quits.
 * @returns the exit code
 */
export async function runTop({
  store,
  isAscii,
  isScreenReader,
  refresh,
  executeOperation,
  openShell,
}: RunTopOptions): Promise<number> {
  let code: number = EXIT.success;
  const showNote = (note: string | null): void => store.dispatch({ type: 'show-note', note });
  let isInShell = false;
  const runShell = async (host: string): Promise<void> => {
    isInShell = true;
    showNote(await runOnTerminal(() => openShell(host)));
    isInShell = false;
  };
  const runEffect = (effect: Effect, app: ReturnType<typeof useApp>): void => {
    if (effect.type === 'interrupt') code = EXIT.interrupted;
    if (effect.type === 'quit' || effect.type === 'interrupt') app.exit();
    else if (effect.type === 'suspend') void app.suspendTerminal(stopUntilForeground);
    else if (effect.type === 'refresh') refresh();
    else if (effect.type === 'execute') void executeOperation(effect.operation).then(showNote);
    else if (!isInShell) void runShell(effect.host);
  };
  await waitForPrompts();
  const dashboard = (
    <SharedWithPrompts store={store}>
      <App store={store} isAscii={isAscii} runEffect={runEffect} />
    </SharedWithPrompts>
  );
  const instance = render(dashboard, {
    exitOnCtrlC: false,
    patchConsole: false,
    interactive: true,
    alternateScreen: !isScreenReader,
    isScreenReaderEnabled: isScreenReader,
  });
  const end = (signal: NodeJS.Signals): void => {
    // Ctrl-C during the login of a shell is meant for ssh.
    if (signal === 'SIGINT' && isInShell) return;
    code = signal === 'SIGINT' ? EXIT.interrupted : EXIT.success;
    instance.unmount();
  };
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  for (const signal of signals) process.on(signal, end);
  // End the UI after a write error, because such an error means that the terminal was closed.
  const onTerminalClosed = (): void => instance.unmount();
  process.stdout.once('error', onTerminalClosed);
  // Save an uncaught exception and rethrow it after the terminal is restored. The exception is then reported in one
  // line, like any other error.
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
    // If an uncaught exception occurred, keep the exception handler installed, because the same code may throw again
    // before the process exits.
    if (uncaughtError === undefined) process.off('uncaughtException', onUncaughtException);
    for (const signal of signals) process.off(signal, end);
  }
}

/** Leaves the screen for a shell, and while an SSH login asks for a passphrase or a password. */
function SharedWithPrompts({ store, children }: { readonly store: Store; readonly children: ReactNode }): ReactNode {
  const { suspendTerminal } = useApp();
  useLayoutEffect(
    () => shareTerminalWithPrompts((work) => store.hideDuring(() => suspendTerminal(work))),
    [store, suspendTerminal],
  );
  return children;
}

/** Handles Ctrl-Z: suspends the process until `fg`. */
function stopUntilForeground(): void {
  process.kill(process.pid, 'SIGSTOP');
}
