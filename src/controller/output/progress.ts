/**
 * Shows the progress of each host. On a terminal, each busy host has a live line, which is redrawn in place. Finished
 * steps are printed above the live lines. Without a terminal, each event is printed as a plain line with a timestamp.
 */

import { getSystem } from '../system.ts';
import { logRun } from './command-progress-log.ts';
import { escapeControlChars } from './escape-control-characters.ts';
import type { Output } from './output.ts';
import { LiveLines } from './redrawable-terminal-lines.ts';

export type FinishStatus = 'good' | 'changed' | 'bad' | 'attention';

export interface Progress {
  doing(host: string, what: string): void;
  done(host: string, what: string, finish: FinishStatus): void;
  /** Prints a permanent line above the progress lines, which are redrawn in place. */
  line(text: string): void;
  /** Erases the progress lines until the next update. Call this method before printing anything else. */
  pause(): void;
  /** Ends the progress display. Call this method even if the command fails. */
  end(): void;
}

/** Replaces the default display of a terminal, which erases its lines when it ends. */
export type LiveProgressFactory = (output: Output) => Progress;

export interface ProgressOptions {
  readonly live?: LiveProgressFactory | undefined;
  readonly now?: () => Date;
}

export function createProgress(output: Output, options: ProgressOptions = {}): Progress {
  const { live = createLiveProgress, now = () => new Date(getSystem().wall()) } = options;
  if (output.json || output.verbosity < 0) return withRunLog(createSilentProgress(output));
  return withRunLog(isLive(output) ? live(output) : createPlainProgress(output, now));
}

/** Whether lines may be redrawn in place. Always false with a screen reader, which would read every redraw aloud. */
export function isLive({ interactive, screen }: Output): boolean {
  return interactive && !screen.screenReader;
}

/** Also writes each update to the run log, from which `lvsctl top` shows it in another terminal. */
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

/** Creates a progress display that prints only failures. */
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
