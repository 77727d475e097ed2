/** `lvsctl events`: prints the events of all directors in time order. With --follow it keeps printing new events. */

import { setTimeout as pause } from 'node:timers/promises';
import { Command, Option } from 'commander';
import type { Config } from '../../model/config/config.ts';
import { parseDuration } from '../../model/config/duration.ts';
import { suggestName } from '../../model/config/suggest-name.ts';
import { type AgentEvent, toEventDocument } from '../../model/status/event.ts';
import {
  type EventFilter,
  EventQueue,
  LEVELS,
  matchesEventFilter,
  sortEvents,
} from '../../model/status/filter-and-sort-events.ts';
import { type ClusterOptions, openCluster } from '../load/load-cluster.ts';
import { escapeControlChars } from '../output/escape-control-characters.ts';
import { EXIT, toExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput, type Output } from '../output/output.ts';
import { toUrgent } from '../reach/connect-deadline.ts';
import type { PoolSource } from '../reach/director-pool.ts';
import { fetchStoredEvents, followEvents } from '../reach/event-stream.ts';
import type { Target } from '../reach/read-hosts.ts';
import type { Connect } from '../transport/ssh/connection.ts';
import { runUntilInterrupted } from './context/interrupt-handler.ts';

interface EventsOptions extends ClusterOptions {
  readonly follow?: boolean;
  readonly since: string;
  readonly instance?: string;
  readonly service?: string;
  readonly realserver?: string;
  readonly level: AgentEvent['level'];
}

const EXAMPLES = `
Each director keeps its last 1,000 events, even across restarts. Times come from the director's clock, in UTC.

Examples:
  lvsctl events topology.yaml                          show the last hour
  lvsctl events topology.yaml --since 2d --instance public
  lvsctl events topology.yaml --follow --level warning
  lvsctl events topology.yaml --since all --json | jq 'select(.kind == "vrrp")'

Exit codes: 0 success; 4 no director is reachable; 5 unknown name; 130 stopped with Ctrl-C.`;

export function eventsCommand(): Command {
  return new Command('events')
    .description('Shows the events of all directors in time order.')
    .argument('[topology]', 'topology file (same as -t)')
    .option(
      '-f, --follow',
      'keep printing new events until you press Ctrl-C, and reconnect to a director if the connection is lost',
    )
    .option(
      '--since <duration>',
      'show the events of this recent period, such as 10m or 2d; `all` shows every stored event',
      '1h',
    )
    .option('--instance <name>', 'show only the events of this VRRP instance')
    .option('--service <name>', 'show only the events of this service')
    .option('--realserver <name>', 'show only the events of this realserver')
    .addOption(
      new Option('--level <level>', 'show only events of this severity or higher').choices(LEVELS).default('info'),
    )
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<EventsOptions>();
      process.exitCode = await run({ ...globals, topology: topology ?? globals.topology });
    });
}

async function run(options: EventsOptions): Promise<number> {
  const filter = parseEventFilter(options);
  const output = createOutput(options);
  const { config, targets, connect } = await openCluster(options, { isReadOnly: true, needsSecrets: false });
  const directors = targets.filter(({ wanted }) => wanted.director !== null);
  await requireKnownNames(config, filter, async () =>
    (await fetchStoredEvents(toUrgent({ targets, connect }))).flatMap((result) =>
      Array.isArray(result) ? result : [],
    ),
  );
  const show = (events: readonly AgentEvent[]): void => {
    for (const event of events.filter((candidate) => matchesEventFilter(candidate, filter))) {
      output.event(toEventDocument(event));
      output.text(formatEvent(event, output));
    }
  };
  return options.follow
    ? runUntilInterrupted((signal) => followAllDirectors(directors, connect, { show, output, signal }))
    : printStoredEvents(toUrgent({ targets, connect }), show, output);
}

function parseEventFilter({ since, instance, service, realserver, level }: EventsOptions): EventFilter {
  const ms = since === 'all' ? Number.POSITIVE_INFINITY : parseDuration(since);
  if (ms === undefined)
    throw new Failure(EXIT.badInput, `--since ${since}: expected a duration such as 10m or 2d, or all`);
  return {
    instance: instance ?? null,
    service: service ?? null,
    realserver: realserver ?? null,
    level,
    from: Date.now() - ms,
  };
}

/** Prints the stored events. An unreachable director causes a warning; the events of the others are still shown. */
async function printStoredEvents(
  source: PoolSource,
  show: (events: readonly AgentEvent[]) => void,
  output: Output,
): Promise<number> {
  const results = await fetchStoredEvents(source);
  show(sortEvents(results.flatMap((result) => (Array.isArray(result) ? result : []))));
  const failures = results.flatMap((result) => (Array.isArray(result) ? [] : [result]));
  for (const { message, hints } of failures) output.warn([message, ...hints].join('\n  '));
  return failures.length < results.length ? EXIT.success : toExitCode(failures.map(({ kind }) => kind));
}

/** Events are sorted within this time. It covers the latency of a distant director. */
const REORDER_WINDOW_MS = 300;

interface FollowContext {
  readonly show: (events: readonly AgentEvent[]) => void;
  readonly output: Output;
  readonly signal: AbortSignal;
}

async function followAllDirectors(
  directors: readonly Target[],
  connect: Connect,
  { show, output, signal }: FollowContext,
) {
  const queue = new EventQueue(REORDER_WINDOW_MS);
  const streams = directors.map((target) =>
    followEvents(
      target,
      connect,
      {
        onEvent: (event) => queue.add(event, performance.now()),
        onLost: ({ message }) => output.warn(`${message}; retrying`),
        onBack: () => output.note(`${target.wanted.host}: reconnected`),
      },
      signal,
    ),
  );
  while (!signal.aborted) {
    show(queue.take(performance.now()));
    await pause(REORDER_WINDOW_MS / 3, undefined, { signal }).catch(() => undefined);
  }
  await Promise.all(streams);
}

function formatEvent({ at, director, level, message }: AgentEvent, { style }: Output): string {
  const paint = { error: style.bad, warning: style.attention, notice: style.bold, info: style.dim }[level];
  const time = new Date(at).toISOString().slice(0, 23).replace('T', ' ');
  return `${time}  ${director}  ${paint(level.padEnd(7))}  ${escapeControlChars(message)}`;
}

const KINDS = ['instance', 'service', 'realserver'] as const;

/**
 * Checks the names to filter by, because a typo would otherwise look like a quiet cluster.
 * Accepts a name that is in the topology or in a stored event, so that the events of a removed host can still be shown.
 * @param readEvents - called only if the topology lacks a name
 * @throws Failure (bad input) that lists all unknown names
 */
async function requireKnownNames(
  config: Config,
  filter: Pick<EventFilter, (typeof KINDS)[number]>,
  readEvents: () => Promise<readonly Pick<AgentEvent, 'fields'>[]>,
): Promise<void> {
  const items = { instance: config.instances, service: config.services, realserver: config.realservers };
  const missing = KINDS.flatMap((kind) => {
    const [name, known] = [filter[kind], items[kind].map((item) => item.name)];
    return name === null || known.includes(name) ? [] : [{ kind, name, known }];
  });
  const events = missing.length === 0 ? [] : await readEvents();
  const unknown = missing.filter(({ kind, name }) => !events.some(({ fields }) => fields[kind] === name));
  if (unknown.length === 0) return;
  const problems = unknown.map(({ kind, name, known }) => {
    const suggestion = suggestName(name, known);
    return `--${kind}: unknown ${kind} '${name}'${suggestion === null ? '' : `; did you mean ${suggestion}?`}`;
  });
  const hints = unknown.map(({ kind, known }) => `known ${kind}s: ${known.join(', ') || 'none'}`);
  throw new Failure(EXIT.badInput, problems.join('\n  '), hints);
}
