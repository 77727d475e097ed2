/** `lvsctl top`: a live full-screen view of the cluster and its last hour, with keys to find a cause and to act. */

import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Command } from 'commander';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { getTypedSudoPassword } from '../../load/sudo-password.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { isUtf8Locale, shouldUseColor } from '../../output/style.ts';
import { LiveDirector } from '../../reach/director-state-stream.ts';
import { createLiveCluster } from '../../tui/data/live-cluster-state.ts';
import { describeOldAgents } from '../../tui/data/timeline.ts';
import { createTheme } from '../../tui/layout/theme.ts';
import { Store, type Verifier } from '../../tui/state/store.ts';
import { createUiState, toPreferences } from '../../tui/state/ui-state.ts';
import { findProblems } from './cluster-verifier.ts';
import { startConnectionPoller } from './connection-poller.ts';
import { OperationRunner } from './execute-user-action.ts';
import { startHostInspector } from './host-inspector.ts';
import { openShell } from './open-shell.ts';
import { describeOwnCommand } from './own-command.ts';
import { startPastLoader } from './past-loader.ts';
import { planOperation } from './plan-operation.ts';
import { getPreferencesPath, readPreferences, writePreferences } from './preferences-file.ts';
import { startRunPoller } from './run-poller.ts';

interface TopOptions extends ClusterOptions {
  readonly ascii?: boolean;
  readonly readonly?: boolean;
  readonly screenReader?: boolean;
}

const EXAMPLES = `
Views: 1 services, 2 rates, 3 realservers, 4 vrrp, 5 connections, 6 events, 7 runs, 8 overrides, 9 bgp, 0 vips,
c directors. Without services, top opens on the VIPs with their trackers and notify commands.
Press [ for the last incident, l for the log of a row's host, x for doctor, and ? to list all keys.

Examples:
  lvsctl top topology.yaml
  lvsctl top --readonly              monitor only
  lvsctl top --ascii --no-color      for a serial console
  lvsctl status --watch              plain-text alternative, for pipes`;

export function topCommand(): Command {
  return new Command('top')
    .description('Shows the services, rates, checks, VRRP, connections, events and runs of a cluster in a live view.')
    .argument('[topology]', 'topology file (same as -t)')
    .option('--readonly', 'monitor only: disable the keys that change the cluster or open a shell')
    .option('--ascii', 'draw the screen with ASCII characters only')
    .option('--screen-reader', 'print plain lines for a screen reader (same as INK_SCREEN_READER=true)')
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<TopOptions>();
      process.exitCode = await top({ ...globals, topology: topology ?? globals.topology });
    });
}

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
  const cluster = await openCluster(options, { needsSecrets: false });
  const { config, targets, connect } = cluster;
  const verify: Verifier = (views) => findProblems(config, views);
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
      past: null,
      output: null,
      plan: (views, operation) => planOperation(config, views, operation),
      isReadonly: options.readonly ?? false,
    },
    now,
    verify,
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
  const lvsctl = describeOwnCommand(options, getTypedSudoPassword());
  const operations = new OperationRunner(lvsctl);
  const connections = startConnectionPoller(store, directors);
  const stops = [
    store.subscribe(() => {
      for (const director of directors) director.setUpdateInterval(store.model().ui.everyMs);
    }),
    connections.end,
    reportOldAgents(store),
    startRunPoller(store, directors),
    startPastLoader(store, directors, verify),
    startHostInspector(store, { cluster, directors, lvsctl }),
  ];
  try {
    const { runTop } = await import('../../tui/start-top-dashboard.tsx');
    return await runTop({
      store,
      isAscii,
      isScreenReader: options.screenReader ?? process.env['INK_SCREEN_READER'] === 'true',
      refresh: connections.poll,
      executeOperation: (operation) => operations.execute(operation),
      openShell: (host) => openShell(cluster, host),
    });
  } finally {
    for (const stop of stops) stop();
    writePreferences(path, toPreferences(store.model().ui));
    for (const sentence of operations.running) createOutput(options).note(sentence);
    await Promise.all(directors.map((director) => director.end()));
  }
}

/** Says once what older agents lack, as soon as every director has answered or failed. */
function reportOldAgents(store: Store): () => void {
  const stop = store.subscribe(() => {
    const { cluster } = store.model();
    if (cluster.directors.some(({ state, silence, foreign }) => state === null && silence === null && !foreign)) return;
    stop();
    const note = describeOldAgents(cluster);
    if (note !== null) store.dispatch({ type: 'show-note', note });
  });
  return stop;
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
