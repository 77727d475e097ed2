import { describe, expect, it } from 'vitest';
import type { LongLivedConnection } from '../../../vm-lab/load/long-lived-connection-interface.ts';
import { countLostConnections } from './lost-connections.ts';

const FAULT_START_MS = 100_000;
const cut = { cause: 'reset', atMs: FAULT_START_MS };

function opened(beforeMs: number, isCut = false): LongLivedConnection {
  return { kind: 'connection', openedMs: FAULT_START_MS - beforeMs, received: 1, ...(isCut ? { cut } : {}) };
}

function download(isCut: boolean): LongLivedConnection {
  return { kind: 'download', openedMs: FAULT_START_MS - 3000, received: 1, ...(isCut ? { cut } : {}) };
}

describe('countLostConnections', () => {
  it('counts early connections, downloads, and connections opened in the last second', () => {
    const late = [opened(1500, true), opened(999), opened(500, true), opened(31), opened(20, true), opened(-40, true)];
    expect(
      countLostConnections([opened(3000, true), opened(3000), download(true), download(false)], late, FAULT_START_MS),
    ).toEqual({
      connections: 5,
      connectionsLost: 2,
      downloads: 2,
      downloadsLost: 1,
      syncedLost: 2,
    });
  });

  it('counts only the last 25 connections opened in that second', () => {
    const late = Array.from({ length: 40 }, (_, index) => opened(900 - 20 * index, index < 15));
    expect(countLostConnections([], late, FAULT_START_MS)).toMatchObject({ connections: 25, connectionsLost: 0 });
  });
});
