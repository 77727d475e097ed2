/** `lvsctl top`: a live full-screen view of the cluster, with keys to drain, set weights, block and fail over. */

import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Command } from 'commander';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { getTypedSudoPassword } from '../../load/sudo-password.ts';
import { readRuns } from '../../output/command-progress-log.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { isUtf8Locale, shouldUseColor } from '../../output/style.ts';
import { LiveDirector } from '../../reach/director-state-stream.ts';
import { createLiveCluster } from '../../tui/data/live-cluster-state.ts';
import { createTheme } from '../../tui/layout/theme.ts';
import { Store } from '../../tui/state/store.ts';
import { createUiState, toPreferences } from '../../tui/state/ui-state.ts';
import { findProblems } from './cluster-verifier.ts';
import { startConnectionPoller } from './connection-poller.ts';
import { executeOperation } from './execute-user-action.ts';
import { getPreferencesPath, readPreferences, writePreferences } from './preferences-file.ts';

interface TopOptions extends ClusterOptions {
  readonly ascii?: boolean;
  readonly readonly?: boolean;
  readonly screenReader?: boolean;
}

const EXAMPLES = `
Views: 1 services, 2 rates, 3 realservers, 4 vrrp, 5 connections, 6 events, 7 runs, 8 overrides, 9 bgp, 0 vips.
Without services, top opens on the VIPs with their trackers and notify commands.
Press ? to list the keys.

Examples:
  lvsctl top topology.yaml
  lvsctl top --readonly              monitor only
  lvsctl top --ascii --no-color      for a serial console
  lvsctl status --watch              plain-text alternative, for pipes`;

export function topCommand(): Command {
  return new Command('top')
    .description('Shows the services, rates, checks, VRRP, connections, events and runs of a cluster in a live view.')
    .argument('[topology]', 'topology file (same as -t)')
    .option('--readonly', 'monitor only: disable the keyboard shortcuts that change the cluster')
    .option('--ascii', 'draw the screen with ASCII characters only')
    .option('--screen-reader', 'print plain lines for a screen reader (same as INK_SCREEN_READER=true)')
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<TopOptions>();
      process.exitCode = await top({ ...globals, topology: topology ?? globals.topology });
    });
}

/** How often `lvsctl top` reads the progress of other lvsctl commands while it displays that progress. */
const RUNS_POLL_INTERVAL_MS = 1_000;

/** How much the heap may grow beyond the live objects, in percent, before the next garbage collection. */
const HEAP_GROWING_PERCENT = 150;

/**
 * Forces a full garbage collection to reduce memory use after start-up. V8 schedules each collection based on the heap
 * size after the last one. Parsing the topology can make the heap ten times its usual size, so V8 would otherwise wait
 * too long. The `last-resort` option also returns free memory to the system.
 */
function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as (how: Readonly<Record<string, string>>) => void;
  collect({ type: 'major', execution: 'sync', flavor: 'last-resort' });
}

async function top(options: TopOptions): Promise<number> {
  checkTerminal();
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
  const { config, targets, connect } = await openCluster(options, { needsSecrets: false });
  const names = config.directors.map(({ name }) => name);
  const path = getPreferencesPath(config.cluster);
  const preferences = readPreferences(path);
  const now = (): number => performance.now();
  const isAscii = options.ascii ?? !isUtf8Locale(process.env);
  const theme = createTheme({ color: shouldUseColor(true, options.color ?? true, process.env), ascii: isAscii });
  const store = new Store(
    {
      cluster: createLiveCluster(config.cluster, names),
      ui: createUiState(config.services.length === 0 ? { ...preferences, view: 'vips' } : preferences),
      nowMs: now(),
      theme,
      connections: null,
      runs: [],
      isReadonly: options.readonly ?? false,
    },
    now,
    (views) => findProblems(config, views),
  );
  const directors = targets
    .filter(({ wanted }) => wanted.director !== null)
    .map(
      (target) =>
        new LiveDirector(target, connect, {
          everyMs: preferences.everyMs,
          onUpdate: (update) => store.applyUpdate(update),
        }),
    );
  collectGarbage();
  for (const director of directors) void director.follow();
  const unsubscribe = store.subscribe(() => {
    for (const director of directors) director.setUpdateInterval(store.model().ui.everyMs);
  });
  const connections = startConnectionPoller(store, directors);
  const runs = setInterval(() => {
    if (store.model().ui.place.view === 'runs') store.set({ runs: readRuns() });
  }, RUNS_POLL_INTERVAL_MS);
  try {
    const { runTop } = await import('../../tui/start-top-dashboard.tsx');
    return await runTop({
      store,
      isAscii,
      isScreenReader: options.screenReader ?? process.env['INK_SCREEN_READER'] === 'true',
      refresh: () => connections.poll(),
      executeOperation: (operation) => executeOperation(operation, options, getTypedSudoPassword()),
    });
  } finally {
    unsubscribe();
    connections.end();
    clearInterval(runs);
    writePreferences(path, toPreferences(store.model().ui));
    await Promise.all(directors.map((director) => director.end()));
  }
}

/**
 * Checks that `lvsctl top` runs in a terminal that supports full-screen output.
 * @throws Failure (bad input) if there is no such terminal
 */
function checkTerminal(): void {
  const isDumb = process.env['TERM'] === 'dumb';
  if (process.stdout.isTTY && process.stdin.isTTY && !isDumb) return;
  const reason = isDumb ? 'TERM=dumb does not support full-screen output' : 'stdin or stdout is not a terminal';
  throw new Failure(EXIT.badInput, `lvsctl top needs a terminal: ${reason}`, [
    'use `lvsctl status --watch` for plain-text output',
  ]);
}
