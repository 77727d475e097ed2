/** What is done to a host while nobody is served by it; here a command, which may reboot it. */
import type { Time } from '../failover/failover.ts';
import { failureOf, HostError, type HostFailure } from '../failure.ts';
import { type Judgement, judge, LOOK, parseLook, type Seen, START, WORK_FOLDER } from './detached-command.ts';
import { type Line, type Lines, memoryOf, now } from './host-sessions.ts';

export type WorkEnd =
  | { readonly outcome: 'done'; readonly note: string | null }
  | { readonly outcome: 'failed'; readonly failure: HostFailure }
  /** Nobody waits for it any more; it may still run there. */
  | { readonly outcome: 'left'; readonly note: string };

export interface Work {
  /** For people, and for `status`: what the hosts are out for. */
  readonly what: string;
  /** Those where it need not be done again: a run that did not come to its end has done it. */
  finished(hosts: readonly string[]): Promise<ReadonlySet<string>>;
  /** Never throws for a host. */
  perform(hosts: readonly string[], around: Around): Promise<ReadonlyMap<string, WorkEnd>>;
  /** The run has come to its end: what it has left on the hosts to be able to go on is of no use any more. */
  forget(hosts: readonly string[]): Promise<void>;
}

export interface Around {
  readonly timeoutMs: number;
  readonly doing: (host: string, what: string) => void;
  /** What the hosts say, line by line. */
  readonly said: (host: string, line: string) => void;
  /** Nobody wants to wait any longer. */
  readonly signal: AbortSignal;
  readonly time: Time;
}

const POLL_MS = 1_000;
const LAST_LINES = 5;

export function commandWork(command: string, lines: Lines): Work {
  return {
    what: command,
    perform: (names, around) =>
      lines.each(names, (line) => performOne(line, command, around), { signal: around.signal }),
    ...memoryOf(command, lines),
  };
}

async function performOne(line: Line, command: string, around: Around): Promise<WorkEnd> {
  const { time, timeoutMs, doing } = around;
  const until = time.now() + timeoutMs;
  try {
    for (;;) {
      const begun = await line.run(START, command, now());
      const [word = '', ...other] = begun.trimEnd().split('\n');
      if (word === 'done') return { outcome: 'done', note: 'was done before the last run ended' };
      if (word !== 'busy') break;
      if (around.signal.aborted || time.now() > until) throw new HostError(line.host, `still runs: ${other.join(' ')}`);
      doing(line.host, `waits until this has ended there: ${other.join(' ')}`);
      await time.pause(POLL_MS);
    }
    return await follow(line, around, until);
  } catch (error) {
    return { outcome: 'failed', failure: failureOf(line.host, error) };
  }
}

const NOT_AWAITED: WorkEnd = {
  outcome: 'left',
  note: 'nobody waits for its command any more, which may still run',
};

/** Until the command has ended and the host is up again, however often it reboots. */
async function follow(line: Line, { time, doing, said, signal, timeoutMs }: Around, until: number): Promise<WorkEnd> {
  const { host } = line;
  const listener = new Listener((text) => said(host, text));
  let position = 0;
  let bootId: string | undefined;
  for (;;) {
    const seen = await lookAt(line, position);
    if (seen === null && signal.aborted) return NOT_AWAITED;
    if (seen !== null) {
      bootId ??= seen.bootId;
      position = seen.position;
      listener.hear(seen.output);
      const judgement = judge(seen, bootId);
      const end = endOf(host, judgement, listener.last);
      if (end !== null) return end;
      doing(host, judgement.kind === 'rebooting' ? 'shuts down' : 'works');
    } else doing(host, 'does not answer: it reboots, or the way to it is cut');
    if (signal.aborted) return NOT_AWAITED;
    if (time.now() > until) throw tooLate(host, seen, timeoutMs);
    await time.pause(POLL_MS);
  }
}

function tooLate(host: string, seen: Seen | null, timeoutMs: number): HostError {
  const why = seen === null ? 'did not come back' : 'did not end';
  const hint = `${WORK_FOLDER}/output there has what it said`;
  return new HostError(host, `${why} within ${Math.round(timeoutMs / 1000)} s`, [hint]);
}

/** null: it does not answer now. Whoever refuses us will not change its mind. */
async function lookAt(line: Line, seen: number): Promise<Seen | null> {
  try {
    return parseLook(await line.run(LOOK, String(seen)));
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 7) throw error;
    return null;
  }
}

function endOf(host: string, judgement: Judgement, last: readonly string[]): WorkEnd | null {
  if (judgement.kind === 'running' || judgement.kind === 'rebooting') return null;
  const { hasRebooted } = judgement;
  if (judgement.kind === 'ended' && judgement.status === 0)
    return { outcome: 'done', note: hasRebooted ? 'has rebooted' : null };
  const why =
    judgement.kind === 'ended'
      ? `the command ended with ${judgement.status}`
      : hasRebooted
        ? 'it went down before the command had ended'
        : 'the command was killed';
  const failure = {
    host,
    kind: 'failed' as const,
    message: `${host}: ${why}${last.length > 0 ? `: ${last.at(-1)}` : ''}`,
  };
  return { outcome: 'failed', failure: { ...failure, hints: [`${WORK_FOLDER}/output there has what it said`] } };
}

/** Whole lines of what comes in pieces. */
class Listener {
  last: readonly string[] = [];
  #rest = '';
  readonly #tell: (line: string) => void;

  constructor(tell: (line: string) => void) {
    this.#tell = tell;
  }

  hear(text: string): void {
    const lines = (this.#rest + text).split('\n');
    this.#rest = lines.pop() ?? '';
    const said = lines.filter((line) => line.trim() !== '');
    for (const line of said) this.#tell(line);
    this.last = [...this.last, ...said].slice(-LAST_LINES);
  }
}
