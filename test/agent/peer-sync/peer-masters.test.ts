/** Tests whether a peer counts as MASTER, and for how long after its last claim. */
import { describe, expect, it } from 'vitest';
import { PeerMasters } from '../../../src/agent/peer-sync/peer-masters.ts';
import type { Peer } from '../../../src/agent/peer-sync/peer-state.ts';
import { parseAddress } from '../../../src/model/address.ts';
import { ADDRESSES } from './directors-fixture.ts';

const VIPS = ['10.77.1.100', '10.77.1.101'];

/** Builds a peer that claimed `masters` at `atMs`. If `atMs` is null, the peer has never sent a message. */
function peer(director: string, atMs: number | null, masters: readonly string[] = []): Peer {
  const address = parseAddress(ADDRESSES[director] ?? '10.77.1.13')!;
  const rest = { hash: '', digest: '', generation: 1, startedAt: 1, counter: 1, sentAt: 1, degradedVips: null };
  return { director, address, lastRejection: null, lastMessage: atMs === null ? null : { ...rest, atMs, masters } };
}

function getStatus(messages: readonly Peer[], peers: readonly Peer[], nowMs: number) {
  const peerMasters = new PeerMasters();
  for (const message of messages) peerMasters.update(message);
  return peerMasters.getStatus(VIPS, peers, nowMs);
}

describe('a peer', () => {
  const [master, backup] = [peer('lb2', 0, ['10.77.1.101']), peer('lb2', 0)];

  it('counts as MASTER if it claims one of the VIPs', () => {
    expect(getStatus([master], [master], 100)).toBe('served');
    expect(getStatus([peer('lb2', 0, ['10.77.1.200'])], [master], 11_000)).toBe('not served');
  });

  it('still counts as MASTER for ten seconds, because its supervisor may be restarting', () => {
    const restarted = peer('lb2', 2_000);
    expect(getStatus([master, restarted], [restarted], 9_999)).toBe('served');
    expect(getStatus([master, restarted], [restarted], 10_000)).toBe('not served');
  });

  it('has an unknown status for ten seconds after its first message', () => {
    expect(getStatus([backup], [backup], 9_999)).toBe('unknown');
    expect(getStatus([backup], [backup], 10_000)).toBe('not served');
  });

  it('may be MASTER if it has never sent a message, whatever the other peers report', () => {
    const mute = peer('lb3', null);
    expect(getStatus([], [mute], 1_000_000)).toBe('unknown');
    expect(getStatus([backup], [backup, mute], 1_000_000)).toBe('unknown');
    expect(getStatus([], [], 1_000_000)).toBe('unknown');
  });

  it('no longer counts as MASTER when its messages stop', () => {
    expect(getStatus([master], [master], 10_000)).toBe('not served');
  });
});
