/**
 * Manages a root shell on the remote host that stays open as long as the SSH connection. The shell runs scripts one at
 * a time and prints marker lines to delimit their output. The markers contain a random value, so ordinary output cannot
 * be mistaken for a marker.
 */
import { randomBytes } from 'node:crypto';
import { INPUT_LIMITS } from '../../../model/input-limits.ts';
import { PRELUDE } from '../shell/prelude.ts';
import { renderScript } from '../shell/render-script.ts';
import { Transcript } from '../shell/script-output-collector.ts';
import type { ScriptResult, Step } from '../shell/script-step-types.ts';
import type { RunOptions } from './connection.ts';
import { type LaunchedProgram, launchShell } from './launch-program.ts';
import { createConnectionFailure } from './open-tcp-or-proxy.ts';
import type { Session } from './session.ts';
import { waitFor } from './wait-for-event.ts';

export interface RootShell {
  run(steps: readonly Step[], options: RunOptions): Promise<ScriptResult>;
  end(): void;
}

const SCRIPT_TIMEOUT_MS = 120_000;

/** Returns the time limit of a script whose caller sets none. */
export function getDefaultTimeoutMs(steps: readonly Step[]): number {
  return steps
    .flatMap((step) => ('commands' in step ? step.commands : []))
    .reduce((sum, command) => sum + (command.kind === 'run' ? (command.extraTimeMs ?? 0) : 0), SCRIPT_TIMEOUT_MS);
}

export function createRootShell(session: Session): RootShell {
  let started: LaunchedProgram | undefined;
  let broken: Error | undefined;
  let queue: Promise<unknown> = Promise.resolve();

  const runNow = async (steps: readonly Step[], options: RunOptions): Promise<ScriptResult> => {
    if (broken) throw broken;
    const nonce = randomBytes(16).toString('hex');
    const script = Buffer.from(renderScript(steps, nonce));
    const stdoutBytes = options.cutsOutput ? INPUT_LIMITS.commandOutputBytes : INPUT_LIMITS.hostOutputBytes;
    const transcript = new Transcript(steps, nonce, { stdoutBytes });
    try {
      const shell = started ?? (await begin(script, options));
      if (started) shell.channel.write(script);
      started = shell;
      await readUntilDone(session, shell, transcript, { timeoutMs: getDefaultTimeoutMs(steps), ...options });
    } catch (error) {
      broken = error instanceof Error ? error : new Error(String(error));
      started?.channel.destroy();
      throw error;
    }
    const step = transcript.oversizedStep;
    if (step === null || options.cutsOutput) return transcript.result();
    throw createConnectionFailure(session.host, 'command', { kind: 'output-too-large', step, limitBytes: stdoutBytes });
  };
  const begin = (script: Buffer, { signal, timeoutMs = SCRIPT_TIMEOUT_MS }: RunOptions): Promise<LaunchedProgram> =>
    launchShell(session, Buffer.concat([Buffer.from(PRELUDE), script]), { signal, timeoutMs });

  return {
    run(steps, options) {
      const result = queue.then(() => runNow(steps, options));
      queue = result.catch(() => {});
      return result;
    },
    end() {
      started?.channel.end();
    },
  };
}

/** Reads the shell's output until the script's end marker has arrived on both stdout and stderr. */
function readUntilDone(
  session: Session,
  shell: LaunchedProgram,
  transcript: Transcript,
  { signal, timeoutMs, onStep }: RunOptions & { readonly timeoutMs: number },
): Promise<void> {
  return waitFor<void>(
    { signal, timeoutMs },
    (reason) => createConnectionFailure(session.host, 'command', reason),
    (resolve, reject) => {
      let index = 0;
      const onChunk = (stream: 'stdout' | 'stderr', chunk: Buffer): void => {
        for (const result of transcript.push(stream, chunk)) {
          onStep?.(result, index);
          index += 1;
        }
        if (transcript.done) resolve();
      };
      const unsubscribe = subscribe(shell, onChunk, reject);
      void shell.exit.then(({ exitCode }) => {
        const { step, stderr } = transcript.interrupted();
        reject(
          session.lost ??
            createConnectionFailure(session.host, 'command', {
              kind: 'shell-ended',
              step,
              exitCode,
              stderr: stderr.trim(),
            }),
        );
      });
      return unsubscribe;
    },
  );
}

function subscribe(
  shell: LaunchedProgram,
  onChunk: (stream: 'stdout' | 'stderr', chunk: Buffer) => void,
  reject: (error: unknown) => void,
): () => void {
  const { channel } = shell;
  // If the caller's callback throws, fail the script instead of crashing the process.
  const guarded = (stream: 'stdout' | 'stderr') => (chunk: Buffer) => {
    try {
      onChunk(stream, chunk);
    } catch (error) {
      reject(error);
    }
  };
  const onOut = guarded('stdout');
  const onErr = guarded('stderr');
  onErr(shell.takeEarlyStderr());
  channel.on('data', onOut);
  channel.stderr.on('data', onErr);
  channel.resume();
  return () => {
    channel.off('data', onOut);
    channel.stderr.off('data', onErr);
    // Keep reading between scripts, so that output from a background process cannot fill the SSH channel window.
    channel.resume();
  };
}
