/** An agent of any release runs beside a newer one, so its messages must still be read, and written the same way. */

import { createHmac } from 'node:crypto';
import { createConnection } from 'node:net';
import { describe, expect, it, vi } from 'vitest';
import { parseBlockRecords } from '../../src/agent/blocks/block-schema.ts';
import { parseConfigRequest } from '../../src/agent/config/config-changes.ts';
import { VrrpClient } from '../../src/agent/failover/vrrp-client.ts';
import { systemClock } from '../../src/agent/kernel/clock.ts';
import { signDatagram, verifyDatagram } from '../../src/agent/runtime/signatures.ts';
import { parseMessage } from '../../src/agent/vrrp/process/supervisor-socket.ts';
import { decodePeerMessage, encodePeerMessage } from '../../src/agent/wire/peer-message.ts';
import { isSignedBy, splitTrailer } from '../../src/agent/wire/vrrp-hmac.ts';
import { agentState } from '../../src/model/status/agent-state.ts';
import { connectionReport } from '../../src/model/status/connection-report.ts';
import { eventDocument } from '../../src/model/status/event.ts';
import { parseAgentState } from '../../src/model/status/parse-state.ts';
import { applyStreamLine } from '../../src/model/status/state-stream.ts';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import { AgentFixture } from '../agent/agent-fixture.ts';
import { openFixtures, RELEASES } from './released.ts';

const PEER_MESSAGES = {
  '0.1.0': {
    masters: ['10.77.1.100', '10.77.2.1'],
    entries: [
      { realserver: 'web3', service: 'app', weight: 7, owner: 'ops' },
      { realserver: 'web1', service: 'http', weight: null },
      { realserver: 'web2', service: 'tunnelled', weight: null },
    ],
  },
  '0.6.0': { masters: ['10.77.1.100', '10.77.2.1'], degradedVips: [], acceptsKeyedHashes: true },
  '0.17.0': { masters: ['10.77.1.100', '10.77.2.1'], degradedVips: [], relayedVips: [], offersResync: true },
  '0.27.0': { masters: ['10.77.1.100', '10.77.2.1'], offersResync: true, standings: [] },
};

const parseLines = (lines: string[]) => lines.map((line) => JSON.parse(line));

/** A message of the type `changes` has only some instances, and the counters of others. */
function toExpectedReport({ type, instances, counters }) {
  if (type === 'report') return instances;
  const toCounted = ([name, advertsSent, advertsReceived]) =>
    expect.objectContaining({ name, advertsSent, advertsReceived });
  return expect.arrayContaining([...instances, ...counters.map(toCounted)]);
}

/** Requires that a datagram is accepted, and that its message is encoded to the same bytes. */
function decodeDatagram(release: string, hex: string, folder = 'director/state') {
  const key = Buffer.from(openFixtures(release).readFixtureLines(`${folder}/exchange.key`)[1]!, 'hex');
  const message = decodePeerMessage(verifyDatagram(Buffer.from(hex, 'hex'), [key])!);
  expect(Buffer.from(signDatagram(encodePeerMessage(message), key)).toString('hex')).toBe(hex);
  return message;
}

it.each(['0.6.0', '0.17.0', '0.27.0'])(
  'reads the drains and blocks in the peer sync datagrams of release %s',
  (release) => {
    const { peerSyncOverrides, peerSyncBlocks } = openFixtures(release).readJsonFixture('wire/datagrams.json');
    expect(decodeDatagram(release, peerSyncOverrides.hex).entries).toContainEqual(
      expect.objectContaining({ realserver: 'web1', service: 'http', weight: 0, reason: 'new kernel' }),
    );
    expect(parseBlockRecords(decodeDatagram(release, peerSyncBlocks.hex).blocks!)).toContainEqual(
      expect.objectContaining({ network: '192.0.2.0/24', reason: 'scanner' }),
    );
  },
);

describe('the messages that release 0.17.0 added', () => {
  const { release, readJsonFixture } = openFixtures('0.17.0');

  it('reads relays, announcements and withdrawals in peer sync datagrams', () => {
    const { peerSyncRelay, peerSyncAnnounced, peerSyncWithdrawn } = readJsonFixture('wire/datagrams.json');
    expect(decodeDatagram(release, peerSyncRelay.hex).relayedVips).toEqual(['10.77.1.100']);
    expect(decodeDatagram(release, peerSyncAnnounced.hex, 'bgp').announcedVips).toEqual(['10.77.9.100']);
    const { announcedVips, degradedVips } = decodeDatagram(release, peerSyncWithdrawn.hex, 'bgp');
    expect([announcedVips, degradedVips]).toEqual([undefined, ['10.77.9.100']]);
  });

  it('reads the status of a cluster with a withdrawn director', () => {
    const status = statusDocument.parse(readJsonFixture('bgp/status.json'));
    expect(status).toMatchObject(readJsonFixture('bgp/status.json'));
    expect(status.directors[1].state.bgp.withdrawal.reason).toBe('new card');
  });

  it('expands the compact state', () => {
    const listChecks = (name) =>
      parseAgentState(readJsonFixture(name)).data.checks.map(({ service, realserver }) => `${service} ${realserver}`);
    expect(listChecks('api/state-compact.json')).toEqual(listChecks('api/state.json'));
    expect(listChecks('api/state-compact.json')).toHaveLength(5);
  });

  it('builds a configuration from its changes', () => {
    const next = parseConfigRequest(
      readJsonFixture('api/config-changes.json'),
      readJsonFixture('api/config-base.json'),
    );
    expect(next).toEqual(readJsonFixture('director/state/config.json'));
  });
});

describe('the messages that release 0.27.0 added', () => {
  const { release, readJsonFixture } = openFixtures('0.27.0');

  it.each([
    ['peerSyncTrial', { isOnTrial: true, generation: 1 }],
    ['peerSyncUnheard', { isRecipientUnheard: true }],
    [
      'peerSyncStandings',
      { standings: ['10.77.1.100', '10.77.2.1'].map((vip) => ({ vip, failing: 1, empty: 1, isUnready: true })) },
    ],
  ])('reads the datagram %s', (name, expected) => {
    expect(decodeDatagram(release, readJsonFixture('wire/datagrams.json')[name].hex)).toMatchObject(expected);
  });

  it.each(['trial/state.json', 'trial/state-undone.json'])('reads %s without losing a field', (name) => {
    expect(agentState.parse(readJsonFixture(name))).toMatchObject(readJsonFixture(name));
  });

  it('expands the compact state, with its roles', () => {
    const listVerdicts = (name) => parseAgentState(readJsonFixture(name)).data.checks.map(({ verdict }) => verdict);
    expect(listVerdicts('api/state-compact.json')).toEqual(listVerdicts('api/state.json'));
    expect(listVerdicts('api/state-compact.json')).toContain('no-role');
  });
});

describe.each(RELEASES)('between directors of release $release', ({ release, readJsonFixture }) => {
  const { peerSync, signedAdvertisement } = readJsonFixture('wire/datagrams.json');

  it('verifies, decodes and reproduces a peer sync datagram', () => {
    const expected = { cluster: 'compat', director: 'lb1', ...PEER_MESSAGES[release] };
    expect(decodeDatagram(release, peerSync.hex)).toMatchObject(expected);
  });

  it('accepts the HMAC trailer of an advertisement', () => {
    const key = Uint8Array.from({ length: 32 }, (_, index) => index);
    const { message, trailer } = splitTrailer(Buffer.from(signedAdvertisement.hex, 'hex'), 4);
    const signed = { message, trailer: trailer!, source: signedAdvertisement.source };
    const hmac = (secret: Uint8Array, bytes: Uint8Array) => createHmac('sha256', secret).update(bytes).digest();
    expect(isSignedBy(key, signed, hmac)).toBe(true);
    expect(isSignedBy(key.toReversed(), signed, hmac)).toBe(false);
  });
});

describe.each(RELEASES)(
  'between the supervisor and the VRRP process of $release',
  ({ readFixture, readFixtureLines }) => {
    it("accepts each of the supervisor's messages", () => {
      const lines = readFixtureLines('wire/to-vrrp.jsonl');
      expect(lines.map(parseMessage)).toMatchObject(lines.map((line) => JSON.parse(line)));
    });

    it("dispatches the VRRP process's reports, transitions and relay requests", async () => {
      const sent = parseLines(readFixtureLines('wire/from-vrrp.jsonl'));
      const listSent = (type: string) => sent.filter((message) => message.type === type);
      const [onReport, onTransition, onRelay] = [vi.fn(), vi.fn(), vi.fn()];
      const fixture = new AgentFixture();
      const vrrp = await fixture.startVrrp();
      const client = new VrrpClient({
        connectVrrp: () => createConnection(fixture.vrrpSocket),
        clock: systemClock,
        onConnect: () => {},
        onReport,
        onTransition,
        onRelay,
        onFirstReport: () => {},
        onHandOver: () => {},
        onAlive: () => {},
      });
      try {
        client.start();
        await expect.poll(() => vrrp.connections).toBe(1);
        vrrp.sendText(readFixture('wire/from-vrrp.jsonl'));
        await expect
          .poll(() => onReport.mock.calls.flat())
          .toEqual(sent.filter(({ instances }) => instances).map(toExpectedReport));
        await expect.poll(() => onTransition.mock.calls.flat()).toEqual(listSent('transition'));
        await expect.poll(() => onRelay.mock.calls.flat()).toEqual(listSent('relay'));
      } finally {
        client.stop();
        await fixture.end();
      }
    });
  },
);

describe.each(RELEASES)('between the agent and the controller of $release', ({ readFixtureLines, readJsonFixture }) => {
  it.each([
    ['api/state.json', agentState],
    ['api/connections.json', connectionReport],
    ['cli/status.json', statusDocument],
  ])('reads %s without losing a field', (name, schema) => {
    expect(schema.parse(readJsonFixture(name))).toMatchObject(readJsonFixture(name));
  });

  it('reads events', () => {
    const events = parseLines(readFixtureLines('cli/events.ndjson'));
    expect(events.map((event) => eventDocument.parse(event))).toEqual(events);
  });

  it('follows the state stream', () => {
    const [first, ...patches] = parseLines(readFixtureLines('api/state-stream.ndjson'));
    const state = patches.reduce((before, line) => applyStreamLine(before, line), applyStreamLine(null, first));
    expect(state.director).toBe('lb2');
    expect(state.at).toBeGreaterThan(first.state.at);
  });
});
