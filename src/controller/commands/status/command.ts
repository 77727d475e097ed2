/** `lvsctl status`: prints the VRRP states and IPVS tables of all directors, once or every second. */

import { addAbortListener } from 'node:events';
import { Command } from 'commander';
import type { Config } from '../../../model/config/config.ts';
import type { VerificationReport } from '../../../model/finding.ts';
import { type DirectorView, isRead } from '../../../model/status/director-view.ts';
import { formatUtcTime } from '../../../model/status/drain.ts';
import { collectRates } from '../../../model/status/traffic-rates.ts';
import { verifyState } from '../../judge/verify/state-verification.ts';
import { toReport } from '../../judge/verify/verdict.ts';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { EXIT, type Outcome, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { type DirectorPool, withDirectorPool } from '../../reach/director-pool.ts';
import { SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import { runUntilInterrupted } from '../context/interrupt-handler.ts';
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
  return withDirectorPool({ targets, connect }, async (pool) => {
    const read = async () => buildStatus(config, await pool.poll(), options);
    if (!options.watch) {
      const only = await read();
      print(config.cluster, only, output, false);
      return toExitCode(getStatusOutcomes(pool, only.views));
    }
    return runUntilInterrupted(async (signal) => {
      while (!signal.aborted) {
        const next = await untilAborted(read(), signal);
        if (next !== null) print(config.cluster, next, output, true);
        await SYSTEM_POLL_CLOCK.pause(WATCH_INTERVAL_MS, signal);
        if (!signal.aborted) pool.reconnect();
      }
    });
  });
}

/** @returns null if the signal aborts first */
async function untilAborted<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value | null> {
  const { promise: aborted, resolve } = Promise.withResolvers<null>();
  const listener = addAbortListener(signal, () => resolve(null));
  return Promise.race([work, aborted]).finally(() => listener[Symbol.dispose]());
}

interface Status {
  readonly views: readonly DirectorView[];
  readonly rates: RatesByDirector;
  readonly verification: VerificationReport;
}

function buildStatus(config: Config, all: readonly DirectorView[], { service, rates }: StatusOptions): Status {
  const views = service === undefined ? all : all.map((view) => filterByServices(view, service));
  const findings = verifyState(config, all);
  const rated = rates ? views.filter(isRead) : [];
  return {
    views,
    rates: new Map(rated.map(({ director, state }) => [director, collectRates(state.ipvs.services)])),
    verification: toReport(
      findings.filter((finding) => finding.service === null || (service?.includes(finding.service) ?? true)),
    ),
  };
}

/** `status` fails only if no director responds, because its purpose is to show such failures. */
function getStatusOutcomes(pool: DirectorPool, views: readonly DirectorView[]): Outcome[] {
  if (views.some((view) => isRead(view) || view.foreign !== undefined)) return ['done'];
  return pool.listFailures(views).map(({ kind }) => kind);
}

function print(cluster: string, { views, rates, verification }: Status, output: Output, isWatching: boolean): void {
  const document = buildStatusDocument(cluster, views, rates, verification);
  if (isWatching) output.event(document);
  else output.document(document);
  const text = `${isWatching ? `${formatUtcTime(Date.now())} UTC\n` : ''}${formatStatus(views, rates, verification, output)}`;
  output.text(isWatching && process.stdout.isTTY ? formatWatchFrame(text, process.stdout) : text);
}
