/**
 * A session by the system's ssh(1), for what ssh2 lacks: certificates, FIDO keys, GSSAPI, keys on smart cards. One login is shared
 * by all channels (ControlMaster), and ends by itself a little after the last of them, also when we are killed.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { channelOf } from './child-process-channel.ts';
import type { HostConnection } from './connection.ts';
import type { ConnectionFailure, Phase, Reason } from './connection-failure.ts';
import { failureOf } from './dial.ts';
import type { Session } from './session.ts';
import { type Limits, waitFor } from './wait-for.ts';

/** The connection itself has failed (ssh(1), EXIT STATUS). */
const OWN_FAILURE = 255;
const PERSIST_SECONDS = 10;
const STDERR_KEPT = 4_000;

/** @param asks whether a person is at the terminal: ssh itself asks for passphrases and PINs there */
export async function openSystemSession(host: HostConnection, asks: boolean, limits: Limits): Promise<Session> {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-ssh-'));
  const shared = ['-S', join(folder, 's')];
  const words = [...shared, '-o', `BatchMode=${asks ? 'no' : 'yes'}`, '-T', ...(host.openssh ?? [])];
  try {
    await logIn(host, ['-M', '-o', `ControlPersist=${PERSIST_SECONDS}`, ...words, 'exit 0'], limits);
  } catch (error) {
    await rm(folder, { recursive: true, force: true });
    throw error;
  }
  return sessionOf(host, words, async () => {
    await ended(spawn('ssh', ['-O', 'exit', ...words], { stdio: 'ignore' }));
    await rm(folder, { recursive: true, force: true });
  });
}

function ended(child: { once(event: 'exit' | 'error', listener: () => void): unknown }): Promise<void> {
  return new Promise((resolve) => {
    child.once('exit', resolve);
    child.once('error', resolve);
  });
}

/** The master goes to the background and keeps stderr open, so the exit of what we started counts, not its last word. */
function logIn(host: HostConnection, words: readonly string[], limits: Limits): Promise<void> {
  return waitFor<void>(
    limits,
    (why) => failureOf(host, 'connect', why),
    (resolve, reject) => {
      const child = spawn('ssh', words, { stdio: ['ignore', 'ignore', 'pipe'] });
      let said = '';
      child.stderr.setEncoding('utf8').on('data', (text: string) => {
        said = (said + text).slice(-STDERR_KEPT);
      });
      let isOver = false;
      child.once('error', (error) => reject(failureOf(host, 'connect', { kind: 'settings', why: whyNotRun(error) })));
      child.once('exit', (code) => {
        isOver = true;
        child.stderr.destroy();
        if (code === 0) resolve();
        else reject(refusal(host, said));
      });
      return () => {
        if (!isOver) child.kill();
      };
    },
  );
}

function whyNotRun(error: NodeJS.ErrnoException): string {
  return error.code === 'ENOENT' ? 'its transport is openssh, and there is no ssh here' : error.message;
}

const SIGNS: readonly (readonly [RegExp, Phase, (said: string, host: HostConnection) => Reason])[] = [
  [
    /host key verification failed|REMOTE HOST IDENTIFICATION/i,
    'hostkey',
    (said) => ({ kind: 'settings', why: lastOf(said) }),
  ],
  [
    /permission denied|too many authentication/i,
    'auth',
    (_said, { user }) => ({ kind: 'auth-refused', user, tried: ['ssh'] }),
  ],
  [/connection refused/i, 'connect', () => ({ kind: 'refused' })],
  [/no route to host|network is unreachable/i, 'connect', () => ({ kind: 'no-route' })],
  [/could not resolve/i, 'connect', () => ({ kind: 'unknown-name' })],
];

function refusal(host: HostConnection, said: string): ConnectionFailure {
  const [, phase, reason] = SIGNS.find(([pattern]) => pattern.test(said)) ?? [];
  if (phase !== undefined && reason !== undefined) return failureOf(host, phase, reason(said, host));
  return failureOf(host, 'connect', { kind: 'settings', why: lastOf(said) || 'ssh ended without a word' });
}

function lastOf(said: string): string {
  return said.trim().split(/\r?\n/).at(-1) ?? '';
}

function sessionOf(host: HostConnection, words: readonly string[], leave: () => Promise<void>): Session {
  let lost: ConnectionFailure | undefined;
  let isEnded = false;
  const listeners = new Set<(failure: ConnectionFailure) => void>();
  const lose = (said: string): void => {
    if (lost !== undefined || isEnded) return;
    lost = failureOf(host, 'lost', { kind: 'closed' }, new Error(lastOf(said)));
    for (const listener of [...listeners]) listener(lost);
  };
  return {
    host,
    async exec(command) {
      if (lost !== undefined) throw lost;
      return channelOf(spawn('ssh', [...words, command], { stdio: 'pipe' }), lose, (code, said) => {
        if (code === OWN_FAILURE) lose(said);
      });
    },
    forward: async () => {
      throw failureOf(host, 'channel', {
        kind: 'settings',
        why: 'a jump host of ssh2 cannot have the transport openssh',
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
      await leave();
    },
  };
}
