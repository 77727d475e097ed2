/** Starts a program on a host, optionally as root, and waits until the program itself is running, not just sudo. */
import { randomBytes } from 'node:crypto';
import {
  buildBecomeCommand,
  buildReadyEcho,
  buildShellCommand,
  formatPromptMarker,
  formatReadyMarker,
  parseBecomeError,
} from './become.ts';
import type { ConnectionFailure } from './connection-failure.ts';
import { createConnectionFailure } from './open-tcp-or-proxy.ts';
import type { Channel, Session } from './session.ts';
import { type WaitLimits, waitFor } from './wait-for-event.ts';

export interface ProgramExit {
  /** The program's exit code, or null if the program was killed or the connection was lost. */
  readonly exitCode: number | null;
}

export interface LaunchedProgram {
  /**
   * The program's stdin and stdout. The channel is paused. The marker line that announces the program's start has
   * already been read from it.
   */
  readonly channel: Channel;
  /** Resolves when the program exits or the connection is lost. */
  readonly exit: Promise<ProgramExit>;
  /** Returns the most recent stderr output. */
  readonly stderr: () => string;
  /**
   * Returns the stderr output that has arrived so far. Call it when attaching a stderr handler. The program may have
   * written to stderr before lvsctl saw on stdout that it had started, and that output would otherwise be lost.
   */
  readonly takeEarlyStderr: () => Buffer;
}

export interface LaunchOptions extends WaitLimits {
  readonly asRoot: boolean;
}

const MAX_STDERR_BYTES = 8192;
const MAX_EARLY_STDERR_BYTES = 1024 * 1024;
const MAX_LOGIN_OUTPUT_BYTES = 256 * 1024;

export async function launch(
  session: Session,
  argv: readonly string[],
  options: LaunchOptions,
): Promise<LaunchedProgram> {
  const token = randomBytes(8).toString('hex');
  const { host } = session;
  const run = () => start(session, buildBecomeCommand(host, argv, token, options.asRoot), token, undefined, options);
  return options.asRoot && host.becomePassword !== null && host.guardBecome ? host.guardBecome(run) : run();
}

/**
 * Starts a root shell and sends `input` to it. If no password is needed, the input is sent without waiting for the
 * shell to report that it is ready. This saves a round trip.
 */
export async function launchShell(session: Session, input: Buffer, limits: WaitLimits): Promise<LaunchedProgram> {
  const { host } = session;
  if (host.become !== 'none' && host.becomePassword !== null) {
    const launched = await launch(session, ['/bin/sh'], { ...limits, asRoot: true });
    launched.channel.write(input);
    return launched;
  }
  const token = randomBytes(8).toString('hex');
  const first = Buffer.concat([Buffer.from(buildReadyEcho(token)), input]);
  return start(session, buildShellCommand(host), token, first, limits);
}

async function start(
  session: Session,
  line: string,
  token: string,
  first: Buffer | undefined,
  limits: WaitLimits,
): Promise<LaunchedProgram> {
  const channel = await session.exec(line, limits);
  const exit = waitForExit(channel, session);
  const { stderr, takeEarlyStderr } = captureStderr(channel);
  if (first) channel.write(first);
  try {
    await waitForReadyMarker(session, channel, token, exit, stderr, limits);
  } catch (error) {
    channel.destroy();
    channel.resume();
    throw error;
  }
  return { channel, exit, stderr, takeEarlyStderr };
}

function waitForReadyMarker(
  session: Session,
  channel: Channel,
  token: string,
  exit: Promise<ProgramExit>,
  stderr: () => string,
  limits: WaitLimits,
): Promise<void> {
  const { host } = session;
  const mark = Buffer.from(`${formatReadyMarker(token)}\n`);
  let received = Buffer.alloc(0);
  let answeredPrompts = 0;
  return waitFor<void>(
    limits,
    (reason) => createConnectionFailure(host, 'become', reason),
    (resolve, reject) => {
      const onData = (chunk: Buffer): void => {
        received = Buffer.concat([received, chunk]);
        const at = received.indexOf(mark);
        if (at !== -1) {
          channel.off('data', onData);
          channel.pause();
          const rest = received.subarray(at + mark.length);
          if (rest.length > 0) channel.unshift(rest);
          resolve();
        } else if (received.length > MAX_LOGIN_OUTPUT_BYTES) received = received.subarray(-mark.length);
      };
      const onStderr = (): void => {
        const promptCount = stderr().split(formatPromptMarker(token)).length - 1;
        if (promptCount <= answeredPrompts) return;
        answeredPrompts = promptCount;
        if (promptCount > 1) reject(createConnectionFailure(host, 'become', { kind: 'become-password-refused' }));
        else channel.write(`${host.becomePassword}\n`);
      };
      channel.on('data', onData);
      channel.stderr.on('data', onStderr);
      // The exit status can arrive before the last stderr output, so `exit` resolves only when the channel closes.
      void exit.then(({ exitCode }) => reject(session.lost ?? createStartFailure(session, exitCode, stderr())));
      return () => {
        channel.off('data', onData);
        channel.stderr.off('data', onStderr);
      };
    },
  );
}

function createStartFailure(session: Session, exitCode: number | null, stderr: string): ConnectionFailure {
  const refusal = parseBecomeError(stderr);
  const { become, becomePasswordError } = session.host;
  if (refusal?.kind === 'become-password' && becomePasswordError !== undefined) {
    const why = `${become} requires a password: ${becomePasswordError}`;
    return createConnectionFailure(session.host, 'become', { kind: 'settings', why });
  }
  if (refusal) return createConnectionFailure(session.host, 'become', refusal);
  return createConnectionFailure(session.host, 'command', {
    kind: 'shell-ended',
    step: null,
    exitCode,
    stderr: stderr.trim(),
  });
}

/**
 * Waits until the remote program has exited. Uses the SSH channel's `close` event, which also carries the exit status.
 * The `exit` event is unreliable: it can arrive together with sshd's reply to the exec request, before an event handler
 * is attached.
 */
function waitForExit(channel: Channel, session: Session): Promise<ProgramExit> {
  return new Promise((resolve) => {
    const unsubscribe = session.onLost(() => resolve({ exitCode: null }));
    channel.on('close', (code: unknown) => {
      unsubscribe();
      resolve({ exitCode: typeof code === 'number' ? code : null });
    });
    if (session.lost) resolve({ exitCode: null });
  });
}

function captureStderr(channel: Channel): Pick<LaunchedProgram, 'stderr' | 'takeEarlyStderr'> {
  let tail = Buffer.alloc(0);
  let early: Buffer[] | undefined = [];
  let earlyBytes = 0;
  channel.stderr.on('data', (chunk: Buffer) => {
    tail = Buffer.concat([tail, chunk]).subarray(-MAX_STDERR_BYTES);
    if (early === undefined || earlyBytes > MAX_EARLY_STDERR_BYTES) return;
    early.push(chunk);
    earlyBytes += chunk.length;
  });
  return {
    stderr: () => tail.toString('utf8'),
    takeEarlyStderr: () => {
      const taken = Buffer.concat(early ?? []);
      early = undefined;
      return taken;
    },
  };
}
