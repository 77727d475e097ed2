/** A playbook's run as people read it, in Ansible's shape and with the time; and as events, one JSON object a line. */

import { printable } from '../../output/escape-control.ts';
import type { Output } from '../../output/output.ts';
import { createProgress, isLive } from '../../output/progress.ts';
import { logRun } from '../../output/run-log.ts';
import type { Style } from '../../output/style.ts';
import type { Difference, ModuleResult } from '../../playbook/definition/module.ts';
import type { PlayEvent, Status } from '../../playbook/run/play-events.ts';
import type { PlayEnd } from '../../playbook/run/run-playbook.ts';
import { type HostsProgress, hostsProgress } from '../../tui/hosts-progress.ts';

const WIDTH = 80;

export interface Told {
  tell(event: PlayEvent): void;
  /** For people only, above the live lines. */
  note(text: string): void;
  end(): void;
}

/** The first line of the stream says what follows; a field is never taken away or given another meaning within a version. */
export const STREAM_VERSION = { type: 'version', stream: 'lvsctl play', version: 1 };

export function tellPlay(output: Output, diff: boolean, now: () => Date = () => new Date()): Told {
  output.event(STREAM_VERSION);
  let live: HostsProgress | undefined;
  const progress = createProgress(output, {
    live: (one) => {
      live = hostsProgress(one, { stays: false });
      return live;
    },
  });
  const taskOf = new Map<string, string>();
  const resume = (): void => {
    // What goes through a pipe (tee) reaches the terminal later, and would be wiped in their place.
    if (process.stdout.isTTY) live?.resume((host) => taskOf.has(host));
  };
  // Live lines stand on stderr, below what stdout says: they are wiped before each.
  const say = (text: string): void => {
    progress.pause();
    output.text(text);
    resume();
  };
  const note = (text: string): void => {
    progress.pause();
    output.note(text);
    resume();
  };
  const clock = (): string => now().toISOString().slice(11, 19);
  const results = (event: Result): void => {
    for (const line of resultLines(event, output, diff)) say(`${output.style.dim(clock())} ${line}`);
    resume();
  };
  return {
    note,
    tell(event) {
      track(taskOf, event);
      if (event.type === 'at') {
        // Elsewhere each task's results say it, once they are there.
        if (isLive(output)) progress.doing(event.host, event.task);
        else logRun({ host: event.host, what: event.task, finish: null });
        return;
      }
      output.event({ ...event, time: now().toISOString() });
      if (event.type === 'result') results(event);
      else if (event.type === 'doing') progress.doing(event.host, event.what);
      else if (event.type === 'note') note(event.text);
      else say(`\n${heading(titleOf(event))}`);
    },
    end: () => progress.end(),
  };
}

/** Keeps which task each host is at. A result may be told when its host is at a later task already. */
function track(taskOf: Map<string, string>, event: PlayEvent): void {
  if (event.type === 'play') taskOf.clear();
  if (event.type === 'at') taskOf.set(event.host, event.task);
  if (event.type === 'result' && event.item === undefined && taskOf.get(event.host) === event.task)
    taskOf.delete(event.host);
}

/** Tells `lvsctl top` how each host has fared. Who was interrupted has no end, and is shown as broken off. */
export function logEnds({ hosts, ended }: PlayEnd): void {
  const early = ended === 'done' ? '' : '; the playbook was ended early';
  for (const { host, outcome, failure, counts } of hosts) {
    const what = `ok=${counts.ok} changed=${counts.changed}${early}`;
    if (outcome !== 'done') logRun({ host, what: failure ?? outcome, finish: 'bad' });
    else if (ended !== 'stopped') logRun({ host, what, finish: counts.changed > 0 ? 'changed' : 'good' });
  }
}

function titleOf(event: Extract<PlayEvent, { readonly type: 'play' | 'task' }>): string {
  const kind = event.type === 'play' ? 'PLAY' : event.handler ? 'RUNNING HANDLER' : 'TASK';
  return `${kind} [${printable(event.name)}]`;
}

function heading(text: string): string {
  return `${text} `.padEnd(WIDTH, '*');
}

const WORDS: Readonly<Record<Status, string>> = {
  ok: 'ok',
  changed: 'changed',
  skipped: 'skipping',
  failed: 'fatal',
  ignored: 'fatal',
  unreachable: 'fatal',
};

type Result = Extract<PlayEvent, { readonly type: 'result' }>;

function resultLines({ host, status, item, result }: Result, { style, verbosity }: Output, diff: boolean): string[] {
  // The items of a loop have had their lines.
  if (item === undefined && result !== null && 'results' in result && status !== 'skipped')
    return status === 'ignored' ? ['...ignoring'] : [];
  const colour = colourOf(status, style);
  const word = item !== undefined && status === 'failed' ? 'failed' : WORDS[status];
  const name = `${word}: [${host}]`;
  const which = item === undefined ? '' : ` => (item=${printable(item)})`;
  const said =
    result === null
      ? status === 'ok' || status === 'skipped'
        ? ''
        : ' (hidden: no_log)'
      : saidOf(status, result, verbosity);
  const lines = [colour(`${name}${which}${said}`)];
  if (diff && result?.diff !== undefined) lines.push(...differenceLines(result.diff, style));
  if (status === 'ignored') lines.push('...ignoring');
  return lines;
}

function colourOf(status: Status, style: Style): (text: string) => string {
  if (status === 'failed' || status === 'unreachable' || status === 'ignored') return style.bad;
  return status === 'changed' ? style.changed : status === 'skipped' ? style.dim : style.good;
}

function saidOf(status: Status, result: ModuleResult, verbosity: number): string {
  if (['failed', 'ignored', 'unreachable'].includes(status)) {
    const label = status === 'unreachable' ? 'UNREACHABLE!' : 'FAILED!';
    const words = [result.msg, result.stderr, result.stderr ? '' : result.stdout].filter(
      (one) => one !== undefined && one !== '',
    );
    return `: ${label} => ${printable(words.map(shownText).join('\n  '))}`;
  }
  if (result.shown !== undefined) return ` => ${printable(shownText(result.shown))}`;
  if (result.msg === 'would run') return ' (would run)';
  return verbosity > 0 ? ` => ${printable(JSON.stringify(result))}` : '';
}

function shownText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value, null, 2);
}

/** What is left of both texts without the lines that they begin and end with alike. */
function differenceLines({ before, after, name = '' }: Difference, style: Style): string[] {
  const [old, now] = [before, after].map((text) => text.replace(/\n$/, '').split('\n')) as [string[], string[]];
  let start = 0;
  while (start < Math.min(old.length, now.length) && old[start] === now[start]) start += 1;
  let end = 0;
  while (end < Math.min(old.length, now.length) - start && old.at(-1 - end) === now.at(-1 - end)) end += 1;
  const part = (lines: readonly string[]) => lines.slice(start, lines.length - end).map(printable);
  return [
    `--- before: ${name}`,
    `+++ after: ${name}`,
    `@@ line ${start + 1} @@`,
    ...(before === '' ? [] : part(old).map((line) => style.removed(`-${line}`))),
    ...part(now).map((line) => style.added(`+${line}`)),
  ];
}
