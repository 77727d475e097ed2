/** `lvsctl status`: VRRP states and IPVS tables of all directors, once or every second. */
import { setTimeout as pause } from 'node:timers/promises';
import { Command } from 'commander';
import { timeText } from '../../../model/status/drain.ts';
import { ratesIn } from '../../../model/status/rates.ts';
import type { DirectorView } from '../../../model/status/status-tables.ts';
import { closeDirectors, openDirectors, reopenLost, type Watched, watch } from '../../cluster/poll-directors.ts';
import { exitCodeOf, type Outcome } from '../../output/exit-code.ts';
import { Failure } from '../../output/failure.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { type ClusterOptions, openCluster } from '../context/cluster.ts';
import { untilInterrupted } from '../context/interrupt.ts';
import { collected } from '../drain/drain-command.ts';
import { documentOf, ofServices, type RatesByDirector, repainted, statusText } from './render.ts';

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

\`lvsctl schema status\` prints the JSON Schema of --json.
Exit codes: 0; 4 no director can be reached; 130 --watch was ended by ^C.`;

const SECOND_MS = 1_000;

export function statusCommand(): Command {
  return new Command('status')
    .description('Prints VRRP states and IPVS tables of all directors. Exit code 4 if none of them can be reached.')
    .argument('[topology]', 'short for -t')
    .option('-w, --watch', 'again every second, until ^C')
    .option('--service <name>', 'only the table of this service (may be repeated)', collected)
    .option('--rates', 'connections, packets and bytes per second, as `ipvsadm -Ln --rate`')
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<StatusOptions>();
      process.exitCode = await status({ ...globals, topology: topology ?? globals.topology });
    });
}

async function status(options: StatusOptions): Promise<number> {
  const output = createOutput(options);
  const { config, targets, connect } = await openCluster(options);
  const unknown = options.service?.filter((name) => !config.services.some((one) => one.name === name)) ?? [];
  if (unknown.length > 0) {
    const known = config.services.map(({ name }) => name).join(', ');
    throw new Failure(5, `the topology has no service ${unknown.join(', ')}`, [`it has ${known}`]);
  }
  const watched = await openDirectors(
    targets.filter(({ wanted }) => wanted.director !== null),
    connect,
  );
  const reader = new Reader(watched, options);
  const show = (): void => print(config.cluster, reader, output, options.watch ?? false);
  try {
    await reader.read();
    show();
    if (!options.watch) return exitCodeOf(outcomesOf(watched, reader.views));
    return await untilInterrupted(async (signal) => {
      while (!signal.aborted) {
        await pause(SECOND_MS, undefined, { signal }).catch(() => undefined);
        reopenLost(watched, connect, signal);
        if (!signal.aborted) await Promise.race([reader.read(), aborted(signal)]);
        if (!signal.aborted) show();
      }
    });
  } finally {
    await closeDirectors(watched);
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}

/** Looks again and again. */
class Reader {
  readonly #watched: readonly Watched[];
  readonly #options: StatusOptions;
  views: readonly DirectorView[] = [];

  constructor(watched: readonly Watched[], options: StatusOptions) {
    this.#watched = watched;
    this.#options = options;
  }

  async read(): Promise<void> {
    const views = await watch(this.#watched);
    const { service } = this.#options;
    this.views = service === undefined ? views : views.map((view) => ofServices(view, service));
  }

  get rates(): RatesByDirector {
    if (!this.#options.rates) return new Map();
    return new Map(
      this.views.flatMap(({ director, state }) =>
        state === null ? [] : [[director, ratesIn(state.ipvs.services)] as const],
      ),
    );
  }
}

/** A director that is down is what status is there to show; only if nobody answers has it nothing to say. */
function outcomesOf(watched: readonly Watched[], views: readonly DirectorView[]): Outcome[] {
  if (views.some(({ state, foreign }) => state !== null || foreign !== undefined)) return ['done'];
  const kinds = watched.map(({ failure }) => failure?.kind ?? 'failed');
  return kinds.length === 0 ? ['done'] : kinds;
}

function print(cluster: string, { views, rates }: Reader, output: Output, again: boolean): void {
  const document = documentOf(cluster, views, rates);
  if (again) output.event(document);
  else output.document(document);
  const text = `${again ? `${timeText(Date.now())} UTC\n` : ''}${statusText(views, rates, output)}`;
  output.text(again && process.stdout.isTTY ? repainted(text, process.stdout) : text);
}
