/**
 * What the hosts are doing: on a terminal one live line for each that is busy, repainted in place, with what is finished
 * moved up above them; elsewhere a plain line with the time for each event.
 */

import { escapeControlChars } from './escape-control.ts';
import { LiveLines } from './live-lines.ts';
import type { Output } from './output.ts';
import { logRun } from './run-log.ts';

export type FinishStatus = 'good' | 'changed' | 'bad' | 'attention';

export interface Progress {
  /** A host begins something, or goes on to the next thing. */
  doing(host: string, what: string): void;
  /** A host has come to an end. */
  done(host: string, what: string, finish: FinishStatus): void;
  /** A line of its own above the live ones. */
  line(text: string): void;
  /** Wipes the live lines until there is news: call it before anything else prints. */
  pause(): void;
  /** Nothing is live any more; call it also on failure. */
  end(): void;
}

/** How a terminal shows it: src/controller/tui/hosts-progress.ts, or the lines here, which are gone at the end. */
export type LiveProgressFactory = (output: Output) => Progress;

export interface ProgressOptions {
  readonly live?: LiveProgressFactory | undefined;
  readonly now?: () => Date;
}

export function createProgress(output: Output, options: ProgressOptions = {}): Progress {
  const { live = createLiveProgress, now = () => new Date() } = options;
  if (output.json || output.verbosity < 0) return withRunLog(createSilentProgress(output));
  return withRunLog(isLive(output) ? live(output) : createPlainProgress(output, now));
}

/** Whether a line may be painted again and again: where it is read aloud it would be read again and again. */
export function isLive({ interactive, screen }: Output): boolean {
  return interactive && !screen.spoken;
}

/** `lvsctl top` shows what is going on in its view of runs, also what another terminal is doing. */
function withRunLog(progress: Progress): Progress {
  return {
    doing: (host, what) => {
      logRun({ host, what, finish: null });
      progress.doing(host, what);
    },
    done: (host, what, finish) => {
      logRun({ host, what, finish });
      progress.done(host, what, finish);
    },
    line: (text) => {
      logRun({ host: null, what: text, finish: null });
      progress.line(text);
    },
    pause: () => progress.pause(),
    end: () => progress.end(),
  };
}

/** Only what went wrong. */
function createSilentProgress(output: Output): Progress {
  return {
    doing: () => {},
    done: (host, what, finish) => {
      if (finish === 'bad') output.error(`${host}: ${what}`);
    },
    line: () => {},
    pause: () => {},
    end: () => {},
  };
}

function createPlainProgress(output: Output, now: () => Date): Progress {
  const print = (text: string): void => output.note(`${now().toISOString().slice(11, 19)} ${text}`);
  return {
    doing: (host, what) => print(`${host}: ${what}`),
    done: (host, what, finish) => print(`${host}: ${finish === 'bad' ? 'FAILED: ' : ''}${what}`),
    line: print,
    pause: () => {},
    end: () => {},
  };
}

function createLiveProgress(output: Output): Progress {
  const { messages, messageStyle } = output;
  const live = new LiveLines(messages);
  const busy = new Map<string, string>();
  const paint = (above: string): void => {
    const shown = [...busy].slice(0, live.room);
    const lines = shown.map(([host, what]) => `  ${host}: ${messageStyle.dim(escapeControlChars(what))}`);
    if (busy.size > shown.length) lines.push(messageStyle.dim(`  … and ${busy.size - shown.length} more`));
    live.paint(lines, above);
  };
  const mark = (finish: FinishStatus): string => {
    if (finish === 'bad') return messageStyle.bad('failed ');
    if (finish === 'attention') return messageStyle.attention('note   ');
    return finish === 'changed' ? messageStyle.changed('changed') : messageStyle.good('ok     ');
  };
  return {
    doing(host, what) {
      busy.set(host, what);
      paint('');
    },
    done(host, what, finish) {
      busy.delete(host);
      paint(`${mark(finish)} ${host}: ${escapeControlChars(what)}\n`);
    },
    line: (text) => paint(`${escapeControlChars(text)}\n`),
    pause: () => live.wipe(),
    end() {
      busy.clear();
      live.wipe();
    },
  };
}
