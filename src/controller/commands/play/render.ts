/** Output of a playbook run: Ansible-style text with timestamps, or NDJSON events with --json. */

import { logRun } from '../../output/command-progress-log.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import type { Output } from '../../output/output.ts';
import { createProgress, isLive } from '../../output/progress.ts';
import type { Style } from '../../output/style.ts';
import type { FileDiff, ModuleResult } from '../../playbook/definition/module-result.ts';
import { WOULD_RUN } from '../../playbook/host-scripts/run-command.ts';
import type { PlayEvent, TaskStatus } from '../../playbook/run/play-events.ts';
import type { PlaybookOutcome } from '../../playbook/run/run-playbook.ts';
import { createHostsProgress, type HostsProgress } from '../../tui/host-progress-table.ts';

const WIDTH = 80;

export interface PlayReporter {
  report(event: PlayEvent): void;
  /** Prints a message above the live progress lines. Not part of the JSON event stream. */
  note(text: string): void;
  end(): void;
}

/** The first line of the JSON stream. Within a version, no field is removed or changes its meaning. */
export const STREAM_VERSION = { type: 'version', stream: 'lvsctl play', version: 1 };

export function createPlayReporter(output: Output, diff: boolean, now: () => Date = () => new Date()): PlayReporter {
  output.event(STREAM_VERSION);
  let live: HostsProgress | undefined;
  const progress = createProgress(output, {
    live: (liveOutput) => {
      live = createHostsProgress(liveOutput, { keepsLines: false });
      return live;
    },
  });
  const currentTasks = new Map<string, string>();
  const resume = (): void => {
    // Redraw the progress lines only if stdout is a terminal. Text that passes through a pipe (`| tee`) reaches the
    // terminal late and may appear below the progress lines. The next redraw would then erase that text.
    if (process.stdout.isTTY) live?.resume((host) => currentTasks.has(host));
  };
  // The progress lines are on stderr, below the text on stdout. Erase them before each write to stdout.
  const print = (text: string): void => {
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
  const printResult = (event: ResultEvent): void => {
    for (const line of formatResult(event, output, diff)) print(`${output.style.dim(clock())} ${line}`);
    resume();
  };
  return {
    note,
    report(event) {
      trackCurrentTask(currentTasks, event);
      if (event.type === 'at') {
        // If there are no live progress lines, do not print the start of a task, because its result line is enough.
        if (isLive(output)) progress.doing(event.host, event.task);
        else logRun({ host: event.host, what: event.task, finish: null });
        return;
      }
      output.event({ ...event, time: now().toISOString() });
      if (event.type === 'result') printResult(event);
      else if (event.type === 'doing') progress.doing(event.host, event.what);
      else if (event.type === 'note') note(event.text);
      else print(`\n${formatHeading(formatTitle(event))}`);
    },
    end: () => progress.end(),
  };
}

/** Tracks each host's current task. A result may arrive after its host has started a later task. */
function trackCurrentTask(currentTasks: Map<string, string>, event: PlayEvent): void {
  if (event.type === 'play') currentTasks.clear();
  if (event.type === 'at') currentTasks.set(event.host, event.task);
  if (event.type === 'result' && event.item === undefined && currentTasks.get(event.host) === event.task)
    currentTasks.delete(event.host);
}

/** After an interrupt only failures are written, and `lvsctl top` shows the other hosts as aborted. */
export function logHostResults({ hosts, ended }: PlaybookOutcome): void {
  const early = ended === 'done' ? '' : '; the playbook ended early';
  for (const { host, outcome, failure, counts } of hosts) {
    const what = `ok=${counts.ok} changed=${counts.changed}${early}`;
    if (outcome !== 'done') logRun({ host, what: failure ?? outcome, finish: 'bad' });
    else if (ended !== 'stopped') logRun({ host, what, finish: counts.changed > 0 ? 'changed' : 'good' });
  }
}

function formatTitle(event: Extract<PlayEvent, { readonly type: 'play' | 'task' }>): string {
  const kind = event.type === 'play' ? 'PLAY' : event.handler ? 'RUNNING HANDLER' : 'TASK';
  return `${kind} [${escapeControlChars(event.name)}]`;
}

function formatHeading(text: string): string {
  return `${text} `.padEnd(WIDTH, '*');
}

const STATUS_LABELS: Readonly<Record<TaskStatus, string>> = {
  ok: 'ok',
  changed: 'changed',
  skipped: 'skipping',
  failed: 'fatal',
  ignored: 'fatal',
  unreachable: 'fatal',
};

type ResultEvent = Extract<PlayEvent, { readonly type: 'result' }>;

function formatResult(
  { host, status, item, result }: ResultEvent,
  { style, verbosity }: Output,
  diff: boolean,
): string[] {
  // Do not print the combined result of a loop, because each item has already printed its own line.
  if (item === undefined && result !== null && 'results' in result && status !== 'skipped')
    return status === 'ignored' ? ['...ignoring'] : [];
  const colour = getStatusColor(status, style);
  const word = item !== undefined && status === 'failed' ? 'failed' : STATUS_LABELS[status];
  const name = `${word}: [${host}]`;
  const itemLabel = item === undefined ? '' : ` => (item=${escapeControlChars(item)})`;
  const details =
    result === null
      ? status === 'ok' || status === 'skipped'
        ? ''
        : ' (hidden: no_log)'
      : formatResultDetails(status, result, verbosity);
  const lines = [colour(`${name}${itemLabel}${details}`)];
  if (diff && result?.diff !== undefined) lines.push(...formatDifference(result.diff, style));
  if (status === 'ignored') lines.push('...ignoring');
  return lines;
}

function getStatusColor(status: TaskStatus, style: Style): (text: string) => string {
  if (status === 'failed' || status === 'unreachable' || status === 'ignored') return style.bad;
  return status === 'changed' ? style.changed : status === 'skipped' ? style.dim : style.good;
}

function formatResultDetails(status: TaskStatus, result: ModuleResult, verbosity: number): string {
  if (['failed', 'ignored', 'unreachable'].includes(status)) {
    const label = status === 'unreachable' ? 'UNREACHABLE!' : 'FAILED!';
    const messages = [result.msg, result.stderr, result.stderr ? '' : result.stdout].filter(
      (candidate) => candidate !== undefined && candidate !== '',
    );
    return `: ${label} => ${escapeControlChars(messages.map(formatValue).join('\n  '))}`;
  }
  if (result.shown !== undefined) return ` => ${escapeControlChars(formatValue(result.shown))}`;
  if (result.msg === WOULD_RUN) return ' (would run)';
  return verbosity > 0 ? ` => ${escapeControlChars(JSON.stringify(result))}` : '';
}

function formatValue(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value, null, 2);
}

/** Leaves out the lines at the start and at the end that both texts have. */
function formatDifference({ before, after, name = '' }: FileDiff, style: Style): string[] {
  const [old, now] = [before, after].map((text) => text.replace(/\n$/, '').split('\n')) as [string[], string[]];
  let start = 0;
  while (start < Math.min(old.length, now.length) && old[start] === now[start]) start += 1;
  let end = 0;
  while (end < Math.min(old.length, now.length) - start && old.at(-1 - end) === now.at(-1 - end)) end += 1;
  const part = (lines: readonly string[]) => lines.slice(start, lines.length - end).map(escapeControlChars);
  return [
    `--- before: ${name}`,
    `+++ after: ${name}`,
    `@@ line ${start + 1} @@`,
    ...(before === '' ? [] : part(old).map((line) => style.removed(`-${line}`))),
    ...part(now).map((line) => style.added(`+${line}`)),
  ];
}
