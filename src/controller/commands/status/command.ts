/** `lvsctl status`: prints the VRRP states and IPVS tables of all directors, once or every second. */

import { setTimeout as pause } from 'node:timers/promises';
import { Command } from 'commander';
import type { Config } from '../../../model/config/config.ts';
import { formatUtcTime } from '../../../model/status/drain.ts';
import type { DirectorView } from '../../../model/status/status-tables.ts';
import { collectRates } from '../../../model/status/traffic-rates.ts';
import type { VerificationReport } from '../../../model/status/verification.ts';
import {
  closeDirectors,
  openDirectors,
  type PolledDirector,
  pollDirectors,
  reconnectDirectors,
} from '../../cluster/poll-directors.ts';
import { verifyState } from '../../cluster/verify/state-verification.ts';
import { toReport } from '../../cluster/verify/verdict.ts';
import { EXIT, type Outcome, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { runUntilInterrupted } from '../context/interrupt-handler.ts';
import { type ClusterOptions, openCluster } from '../context/load-cluster.ts';
import { collectRepeated } from '../context/shared-options.ts';
import {
  buildStatusDocument,
  filterByServices,
  formatStatus,
  formatWatchFrame,
  type RatesByDirector,
} from './render.ts';

interface StatusOptions extends ClusterOptions {
  readonly watch?: boolean;
  readonly rates?: boolean;
  readonly service?: readonly string[];
}

const EXAMPLES = `
Examples:
  lvsctl status topology.yaml
  lvsctl status topology.yaml --service http --rates
  lvsctl status topology.yaml --json | jq '.directors[].state.vrrp.instances'
  lvsctl status topology.yaml --watch

\`lvsctl schema status\` prints the JSON Schema of the --json output.
Exit codes: 0 success; 4 no director is reachable; 130 --watch was stopped with Ctrl-C.`;

const WATCH_INTERVAL_MS = 1_000;

export function statusCommand(): Command {
  return new Command('status')
    .description('Shows the VRRP states and IPVS tables of all directors.')
    .argument('[topology]', 'topology file (same as -t)')
    .option('-w, --watch', 'refresh the status every second until you press Ctrl-C')
    .option('--service <name>', 'show only this service (repeat the option for several services)', collectRepeated)
    .option('--rates', 'show connections, packets and bytes per second, like `ipvsadm -Ln --rate`')
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<StatusOptions>();
      process.exitCode = await status({ ...globals, topology: topology ?? globals.topology });
    });
}

async function status(options: StatusOptions): Promise<number> {
  const output = createOutput(options);
  const { config, targets, connect } = await openCluster(options, { isReadOnly: true, needsSecrets: false });
  const unknown = options.service?.filter((name) => !config.services.some((service) => service.name === name)) ?? [];
  if (unknown.length > 0) {
    const known = config.services.map(({ name }) => name).join(', ');
    throw new Failure(EXIT.badInput, `the topology has no service ${unknown.join(', ')}`, [`known services: ${known}`]);
  }
  const polledDirectors = await openDirectors(
    targets.filter(({ wanted }) => wanted.director !== null),
    connect,
  );
  const poller = new StatusPoller(config, polledDirectors, options);
  const show = (): void => print(config.cluster, poller, output, options.watch ?? false);
  try {
    await poller.read();
    show();
    if (!options.watch) return toExitCode(getStatusOutcomes(polledDirectors, poller.views));
    return await runUntilInterrupted(async (signal) => {
      while (!signal.aborted) {
        await pause(WATCH_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
        reconnectDirectors(polledDirectors, connect, signal);
        if (!signal.aborted) await Promise.race([poller.read(), waitForAbort(signal)]);
        if (!signal.aborted) show();
      }
    });
  } finally {
    await closeDirectors(polledDirectors);
  }
}

function waitForAbort(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}

/** Polls the directors and keeps their latest state. */
class StatusPoller {
  readonly #config: Config;
  readonly #watched: readonly PolledDirector[];
  readonly #options: StatusOptions;
  views: readonly DirectorView[] = [];
  verification: VerificationReport = toReport([]);

  constructor(config: Config, polledDirectors: readonly PolledDirector[], options: StatusOptions) {
    this.#config = config;
    this.#watched = polledDirectors;
    this.#options = options;
  }

  async read(): Promise<void> {
    const views = await pollDirectors(this.#watched);
    const { service } = this.#options;
    this.views = service === undefined ? views : views.map((view) => filterByServices(view, service));
    const findings = verifyState(this.#config, views);
    this.verification = toReport(
      findings.filter((finding) => finding.service === null || (service?.includes(finding.service) ?? true)),
    );
  }

  get rates(): RatesByDirector {
    if (!this.#options.rates) return new Map();
    return new Map(
      this.views.flatMap(({ director, state }) =>
        state === null ? [] : [[director, collectRates(state.ipvs.services)] as const],
      ),
    );
  }
}

/**
 * Returns the outcomes that determine the exit code of `lvsctl status`. The command fails only if no director responds.
 * A single failed director is not an error, because the purpose of the command is to show such failures.
 */
function getStatusOutcomes(polledDirectors: readonly PolledDirector[], views: readonly DirectorView[]): Outcome[] {
  if (views.some(({ state, foreign }) => state !== null || foreign !== undefined)) return ['done'];
  const kinds = polledDirectors.map(({ failure }) => failure?.kind ?? 'failed');
  return kinds.length === 0 ? ['done'] : kinds;
}

function print(
  cluster: string,
  { views, rates, verification }: StatusPoller,
  output: Output,
  isWatching: boolean,
): void {
  const document = buildStatusDocument(cluster, views, rates, verification);
  if (isWatching) output.event(document);
  else output.document(document);
  const text = `${isWatching ? `${formatUtcTime(Date.now())} UTC\n` : ''}${formatStatus(views, rates, verification, output)}`;
  output.text(isWatching && process.stdout.isTTY ? formatWatchFrame(text, process.stdout) : text);
}
