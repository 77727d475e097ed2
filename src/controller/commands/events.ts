/** `lvsctl events`: what happened on all directors, by time; with --follow also what is going to. */
import { setTimeout as pause } from 'node:timers/promises';
import { Command, Option } from 'commander';
import { parseDuration } from '../../model/config/duration.ts';
import { type AgentEvent, eventDocumentOf } from '../../model/status/event.ts';
import { type EventFilter, EventQueue, isWanted, LEVELS, sorted } from '../../model/status/event-order.ts';
import { promptConnect } from '../cluster/connect-deadline.ts';
import { followEvents, keptEvents } from '../cluster/event-stream.ts';
import { failureOf } from '../cluster/failure.ts';
import type { Target } from '../cluster/hosts.ts';
import { printable } from '../output/escape-control.ts';
import { exitCodeOf } from '../output/exit-code.ts';
import { Failure } from '../output/failure.ts';
import { createOutput, type Output } from '../output/output.ts';
import type { Connect } from '../transport/ssh/connection.ts';
import { type ClusterOptions, openCluster } from './context/cluster.ts';
import { untilInterrupted } from './context/interrupt.ts';

interface EventsOptions extends ClusterOptions {
  readonly follow?: boolean;
  readonly since: string;
  readonly instance?: string;
  readonly service?: string;
  readonly realserver?: string;
  readonly level: AgentEvent['level'];
}

const EXAMPLES = `
Each director keeps its last thousand events, also over restarts. Times are those of its own clock, in UTC.

Examples:
  lvsctl events topology.yaml                          of the last hour
  lvsctl events topology.yaml --since 2d --instance public
  lvsctl events topology.yaml --follow --level warning
  lvsctl events topology.yaml --since all --json | jq 'select(.kind == "vrrp")'

Exit codes: 0; 4 no director can be reached; 130 ended by ^C.`;

export function eventsCommand(): Command {
  return new Command('events')
    .description('Shows what happened on all directors, by time.')
    .argument('[topology]', 'short for -t')
    .option('-f, --follow', 'go on, until ^C; a director that is lost is asked again')
    .option('--since <duration>', 'how far back: 10m, 2d, or all', '1h')
    .option('--instance <name>', 'only of this VRRP instance')
    .option('--service <name>', 'only of this service')
    .option('--realserver <name>', 'only of this realserver')
    .addOption(new Option('--level <level>', 'the least that is shown').choices(LEVELS).default('info'))
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<EventsOptions>();
      process.exitCode = await run({ ...globals, topology: topology ?? globals.topology });
    });
}

async function run(options: EventsOptions): Promise<number> {
  const filter = filterOf(options);
  const output = createOutput(options);
  const { targets, connect } = await openCluster(options);
  const directors = targets.filter(({ wanted }) => wanted.director !== null);
  const show = (events: readonly AgentEvent[]): void => {
    for (const event of events.filter((one) => isWanted(one, filter))) {
      output.event(eventDocumentOf(event));
      output.text(eventLine(event, output));
    }
  };
  return options.follow
    ? untilInterrupted((signal) => follow(directors, connect, { show, output, signal }))
    : kept(directors, promptConnect(connect), show, output);
}

function filterOf({ since, instance, service, realserver, level }: EventsOptions): EventFilter {
  const ms = since === 'all' ? Number.POSITIVE_INFINITY : parseDuration(since);
  if (ms === undefined) throw new Failure(5, `--since ${since}: expected a duration such as 10m or 2d, or all`);
  return {
    instance: instance ?? null,
    service: service ?? null,
    realserver: realserver ?? null,
    level,
    from: Date.now() - ms,
  };
}

/** A director that is down is told of, and the others' events are shown. */
async function kept(
  directors: readonly Target[],
  connect: Connect,
  show: (events: readonly AgentEvent[]) => void,
  output: Output,
): Promise<number> {
  const { signal } = new AbortController();
  const read = await Promise.all(
    directors.map((target) =>
      keptEvents(target, connect, signal).catch((error: unknown) => failureOf(target.wanted.host, error)),
    ),
  );
  show(sorted(read.flatMap((one) => (Array.isArray(one) ? one : []))));
  const failures = read.flatMap((one) => (Array.isArray(one) ? [] : [one]));
  for (const { message, hints } of failures) output.warn([message, ...hints].join('\n  '));
  return failures.length < directors.length ? 0 : exitCodeOf(failures.map(({ kind }) => kind));
}

/** Long enough for a director that is far away, short enough to be called live. */
const HOLD_MS = 300;

interface Following {
  readonly show: (events: readonly AgentEvent[]) => void;
  readonly output: Output;
  readonly signal: AbortSignal;
}

async function follow(directors: readonly Target[], connect: Connect, { show, output, signal }: Following) {
  const queue = new EventQueue(HOLD_MS);
  const streams = directors.map((target) =>
    followEvents(
      target,
      connect,
      {
        onEvent: (event) => queue.add(event, performance.now()),
        onLost: ({ message }) => output.warn(`${message}; trying again`),
        onBack: () => output.note(`${target.wanted.host}: heard again`),
      },
      signal,
    ),
  );
  while (!signal.aborted) {
    show(queue.take(performance.now()));
    await pause(HOLD_MS / 3, undefined, { signal }).catch(() => undefined);
  }
  await Promise.all(streams);
}

function eventLine({ at, director, level, message }: AgentEvent, { style }: Output): string {
  const paint = { error: style.bad, warning: style.attention, notice: style.bold, info: style.dim }[level];
  const time = new Date(at).toISOString().slice(0, 23).replace('T', ' ');
  return `${time}  ${director}  ${paint(level.padEnd(7))}  ${printable(message)}`;
}
