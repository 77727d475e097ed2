/** Interactive prompts. They use stderr, so that stdout carries only data. */
import { createInterface } from 'node:readline/promises';
import type { Output } from './output.ts';
import { LiveLines } from './redrawable-terminal-lines.ts';

/** Whether stdin and stderr are terminals, so that the operator can answer a prompt. */
export function canPrompt(output: Output): boolean {
  return output.interactive && process.stdin.isTTY === true;
}

/**
 * Asks a yes/no question. Returns true only if the answer is `y` or `yes`. End of input counts as no.
 * @throws AbortError on Ctrl-C
 */
export async function confirm(question: string, signal?: AbortSignal): Promise<boolean> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const closed = new AbortController();
  lines.once('close', () => closed.abort());
  const interrupted = new Promise<never>((_resolve, reject) => {
    lines.once('SIGINT', () => reject(new DOMException('interrupted', 'AbortError')));
  });
  try {
    const combinedSignal = signal ? AbortSignal.any([signal, closed.signal]) : closed.signal;
    const answer = await Promise.race([
      lines.question(`${question} [y/N] `, { signal: combinedSignal }).catch((error: unknown) => {
        if (signal?.aborted) throw error;
        return '';
      }),
      interrupted,
    ]);
    return /^y(es)?$/i.test(answer.trim());
  } finally {
    lines.close();
  }
}

/** The subset of the process.stdin interface that is needed to read key presses. */
export interface KeyInput {
  setRawMode(raw: boolean): unknown;
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  off(event: 'data', listener: (chunk: Buffer) => void): unknown;
  ref?(): unknown;
  resume(): unknown;
  pause(): unknown;
}

/** Gives up the screen and the keyboard while `work` runs. */
type ReleaseTerminal = (work: () => Promise<void>) => Promise<void>;

let promptQueue: Promise<unknown> = Promise.resolve();
let releaseTerminal: ReleaseTerminal = LiveLines.hideDuring;

/**
 * Registers a full-screen UI, which would otherwise draw over a prompt and take the secret for key commands.
 * @returns the function that ends the registration
 */
export function shareTerminalWithPrompts(release: ReleaseTerminal): () => void {
  releaseTerminal = release;
  return () => {
    releaseTerminal = LiveLines.hideDuring;
  };
}

/** Resolves when no prompt is open or waiting. */
export async function waitForPrompts(): Promise<void> {
  for (let seen: Promise<unknown> | undefined; seen !== promptQueue; await seen) seen = promptQueue;
}

/**
 * Prompts for a secret without echoing it. Concurrent prompts are queued. Enter or Ctrl-D ends the input. Returns null
 * if the input is empty.
 * @throws AbortError on Ctrl-C
 */
export function promptSecret(
  question: string,
  input: KeyInput = process.stdin,
  show: (text: string) => unknown = (text) => process.stderr.write(text),
): Promise<string | null> {
  return runOnTerminal(() => readSecret(question, input, show));
}

/** Gives `work` the screen and the keyboard, after the earlier callers. */
export function runOnTerminal(work: () => Promise<string | null>): Promise<string | null> {
  const answer = promptQueue.then(async () => {
    let result: string | null = null;
    await releaseTerminal(async () => {
      result = await work();
    });
    return result;
  });
  promptQueue = answer.catch(() => {});
  return answer;
}

function readSecret(question: string, input: KeyInput, show: (text: string) => unknown): Promise<string | null> {
  return new Promise((resolve, reject) => {
    const decoder = new TextDecoder();
    let line: InputLine = { typed: [] };
    const onKeys = (chunk: Buffer | string): void => {
      // Ink sets an encoding on the input, which then delivers strings.
      for (const key of typeof chunk === 'string' ? chunk : decoder.decode(chunk, { stream: true }))
        line = applyKey(line, key);
      if (line.end === undefined) return;
      input.off('data', onKeys);
      input.setRawMode(false);
      input.pause();
      show('\n');
      if (line.end === 'interrupted') reject(new DOMException('interrupted', 'AbortError'));
      else resolve(line.typed.join('') || null);
    };
    // Turn off the echo first, because a password manager answers as soon as it sees the question.
    input.setRawMode(true);
    show(question);
    // Ink leaves the input unreferenced, and it must keep lvsctl running.
    input.ref?.();
    input.on('data', onKeys);
    input.resume();
  });
}

interface InputLine {
  readonly typed: readonly string[];
  readonly end?: 'entered' | 'interrupted';
}

/** Key presses are ignored after the input has ended. */
function applyKey(line: InputLine, key: string): InputLine {
  if (line.end !== undefined) return line;
  switch (key) {
    case '\u0003': // ^C
      return { typed: [], end: 'interrupted' };
    case '\u0004': // ^D
    case '\r':
    case '\n':
      return { ...line, end: 'entered' };
    case '\u0008':
    case '\u007f':
      return { typed: line.typed.slice(0, -1) };
    default:
      return { typed: [...line.typed, key] };
  }
}
