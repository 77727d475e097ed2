/**
 * A session that uses the system's ssh(1), for features that ssh2 lacks: certificates, FIDO keys, GSSAPI and smart
 * cards. All channels share one login (ControlMaster). The master exits shortly after the last channel closes, even if
 * lvsctl is killed.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createChildChannel } from './child-process-channel.ts';
import type { HostConnection } from './connection.ts';
import type { ConnectionFailure } from './connection-failure.ts';
import type { ConnectionPhase, FailureReason } from './failure-details.ts';
import { createConnectionFailure } from './open-tcp-or-proxy.ts';
import type { Session } from './session.ts';
import { type WaitLimits, waitFor } from './wait-for-event.ts';

/** ssh exits with this code if the connection itself fails (ssh(1), EXIT STATUS). */
const SSH_ERROR_EXIT_CODE = 255;
const PERSIST_SECONDS = 10;
const MAX_STDERR_CHARS = 4_000;

/**
 * Logs in to the host with the system's ssh(1) and returns the session.
 * @param isInteractive - whether ssh may prompt for passphrases and PINs on the terminal
 */
export async function openSystemSession(
  host: HostConnection,
  isInteractive: boolean,
  limits: WaitLimits,
): Promise<Session> {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-ssh-'));
  const shared = ['-S', join(folder, 's')];
  const args = [...shared, '-o', `BatchMode=${isInteractive ? 'no' : 'yes'}`, '-T', ...(host.openssh ?? [])];
  try {
    await logIn(host, ['-M', '-o', `ControlPersist=${PERSIST_SECONDS}`, ...args, 'exit 0'], limits);
  } catch (error) {
    await rm(folder, { recursive: true, force: true });
    throw error;
  }
  return createSession(host, args, async () => {
    await waitForExit(spawn('ssh', ['-O', 'exit', ...args], { stdio: 'ignore' }));
    await rm(folder, { recursive: true, force: true });
  });
}

function waitForExit(child: { once(event: 'exit' | 'error', listener: () => void): unknown }): Promise<void> {
  return new Promise((resolve) => {
    child.once('exit', resolve);
    child.once('error', resolve);
  });
}

/**
 * Runs ssh(1) to log in and start the shared connection (ControlMaster). The function waits for the `exit` event
 * instead of the end of stderr, because the master process forks into the background and keeps stderr open.
 */
function logIn(host: HostConnection, args: readonly string[], limits: WaitLimits): Promise<void> {
  return waitFor<void>(
    limits,
    (reason) => createConnectionFailure(host, 'connect', reason),
    (resolve, reject) => {
      const child = spawn('ssh', args, { stdio: ['ignore', 'ignore', 'pipe'] });
      let stderr = '';
      child.stderr.setEncoding('utf8').on('data', (text: string) => {
        stderr = (stderr + text).slice(-MAX_STDERR_CHARS);
      });
      let hasExited = false;
      child.once('error', (error) =>
        reject(createConnectionFailure(host, 'connect', { kind: 'settings', why: describeSpawnError(error) })),
      );
      child.once('exit', (code) => {
        hasExited = true;
        child.stderr.destroy();
        if (code === 0) resolve();
        else reject(classifyLoginError(host, stderr));
      });
      return () => {
        if (!hasExited) child.kill();
      };
    },
  );
}

function describeSpawnError(error: NodeJS.ErrnoException): string {
  return error.code === 'ENOENT'
    ? 'the openssh transport requires the ssh command, which is not installed on this machine'
    : error.message;
}

const SSH_ERROR_PATTERNS: readonly (readonly [
  RegExp,
  ConnectionPhase,
  (stderr: string, host: HostConnection) => FailureReason,
])[] = [
  [
    /host key verification failed|REMOTE HOST IDENTIFICATION/i,
    'hostkey',
    (stderr) => ({ kind: 'settings', why: getLastLine(stderr) }),
  ],
  [
    /permission denied|too many authentication/i,
    'auth',
    (_stderr, { user }) => ({ kind: 'auth-refused', user, tried: ['ssh'] }),
  ],
  [/connection refused/i, 'connect', () => ({ kind: 'refused' })],
  [/no route to host|network is unreachable/i, 'connect', () => ({ kind: 'no-route' })],
  [/could not resolve/i, 'connect', () => ({ kind: 'unknown-name' })],
];

function classifyLoginError(host: HostConnection, stderr: string): ConnectionFailure {
  const [, phase, reason] = SSH_ERROR_PATTERNS.find(([pattern]) => pattern.test(stderr)) ?? [];
  if (phase !== undefined && reason !== undefined) return createConnectionFailure(host, phase, reason(stderr, host));
  return createConnectionFailure(host, 'connect', {
    kind: 'settings',
    why: getLastLine(stderr) || 'ssh exited without an error message',
  });
}

function getLastLine(stderr: string): string {
  return stderr.trim().split(/\r?\n/).at(-1) ?? '';
}

function createSession(host: HostConnection, args: readonly string[], close: () => Promise<void>): Session {
  let lost: ConnectionFailure | undefined;
  let isEnded = false;
  const listeners = new Set<(failure: ConnectionFailure) => void>();
  const markLost = (stderr: string): void => {
    if (lost !== undefined || isEnded) return;
    lost = createConnectionFailure(host, 'lost', { kind: 'closed' }, new Error(getLastLine(stderr)));
    for (const listener of [...listeners]) listener(lost);
  };
  return {
    host,
    async exec(command) {
      if (lost !== undefined) throw lost;
      return createChildChannel(spawn('ssh', [...args, command], { stdio: 'pipe' }), markLost, (code, stderr) => {
        if (code === SSH_ERROR_EXIT_CODE) markLost(stderr);
      });
    },
    forward: async () => {
      throw createConnectionFailure(host, 'channel', {
        kind: 'settings',
        why: 'the jump host uses the openssh transport, but the target host uses ssh2; set the openssh transport for both',
      });
    },
    get lost() {
      return lost;
    },
    onLost(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    async end() {
      isEnded = true;
      await close();
    },
  };
}
