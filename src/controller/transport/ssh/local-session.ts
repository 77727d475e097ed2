/** A session with this machine itself: its programs are started here. */
import { spawn } from 'node:child_process';
import { createChildChannel } from './child-process-channel.ts';
import type { HostConnection } from './connection.ts';
import type { ConnectionFailure } from './connection-failure.ts';
import { createConnectionFailure } from './dial.ts';
import type { Session } from './session.ts';

export function openLocalSession(host: HostConnection): Session {
  let lost: ConnectionFailure | undefined;
  const listeners = new Set<(failure: ConnectionFailure) => void>();
  const markLost = (why: string): void => {
    lost ??= createConnectionFailure(host, 'channel', { kind: 'settings', why });
    for (const listener of [...listeners]) listener(lost);
  };
  return {
    host,
    // In a session of its own: ^C is for lvsctl, which lets end what has begun.
    exec: async (command) =>
      createChildChannel(spawn('/bin/sh', ['-c', command], { stdio: 'pipe', detached: true }), markLost),
    forward: async () => {
      throw createConnectionFailure(host, 'channel', { kind: 'settings', why: 'this machine is no jump host' });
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
