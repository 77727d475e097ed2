/** A session with this machine itself: its programs are started here. */
import { spawn } from 'node:child_process';
import { channelOf } from './child-process-channel.ts';
import type { HostConnection } from './connection.ts';
import type { ConnectionFailure } from './connection-failure.ts';
import { failureOf } from './dial.ts';
import type { Session } from './session.ts';

export function openLocalSession(host: HostConnection): Session {
  let lost: ConnectionFailure | undefined;
  const listeners = new Set<(failure: ConnectionFailure) => void>();
  const lose = (why: string): void => {
    lost ??= failureOf(host, 'channel', { kind: 'settings', why });
    for (const listener of [...listeners]) listener(lost);
  };
  return {
    host,
    // In a session of its own: ^C is for lvsctl, which lets end what has begun.
    exec: async (command) => channelOf(spawn('/bin/sh', ['-c', command], { stdio: 'pipe', detached: true }), lose),
    forward: async () => {
      throw failureOf(host, 'channel', { kind: 'settings', why: 'this machine is no jump host' });
    },
    get lost() {
      return lost;
    },
    onLost(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    end: async () => {},
  };
}
