/**
 * Records a real election, failover and step-down, and checks that a replay through the pure state machine gives
 * identical results.
 */
// @module-tag root

import { readFileSync, statSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { configuration, instance } from '../agent/vrrp/protocol/config-fixtures.ts';
import { findFirstDifference, type Recording, readRecording } from '../agent/vrrp/protocol/replay-recording.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';

let lan: VrrpLan;
beforeEach(() => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: '10.9.0.1' });
  lan.addHost('b', { eth1: '10.9.0.2' });
});
afterEach(() => lan.close());

const read = (path: string): Recording => readRecording(readFileSync(path, 'utf8'));
const listStates = ({ steps }: Recording): string[] =>
  steps.flatMap(({ effects }) => effects).flatMap((effect) => (effect.type === 'transition' ? effect.to : []));

/** Waits until a process started with `--record` logs its recording path. `count` is 0 for the first start. */
const waitForRecordingPath = (agent: VrrpAgent, count: number): Promise<string> =>
  waitUntil('the recording path is logged', () => {
    const paths = agent.lines.flatMap((line) => /^<5>recording started path=(\S+)/.exec(line)?.[1] ?? []);
    return paths[count];
  });

describe('recordings of VRRP processes', () => {
  it('replay to the same effects and the same state', async () => {
    const config = configuration([instance({ advertIntervalMs: 250 })]);
    const a = await new VrrpAgent(lan, 'a', config).start('alone', '--record').connect();
    await a.waitForState('MASTER');
    const b = await new VrrpAgent(lan, 'b', config).start().connect();
    b.send({ type: 'record', on: true });
    const { path = null } = await waitUntil('the recording starts', () => b.recordings[0]);
    await waitUntil('the other router is detected', () => b.instance()?.master === '10.9.0.1');
    await a.signal('SIGKILL');
    await b.waitForState('MASTER');
    await a.start('alone', '--record').connect();
    await waitUntil('the other router is detected', () => a.instance()?.master === '10.9.0.2');
    b.send({ type: 'yield', instance: 'public' });
    await a.waitForState('MASTER');
    await b.waitForState('BACKUP');
    b.send({ type: 'record', on: false });
    const ended = await waitUntil('the recording ends', () => b.recordings[1]);
    await a.stopPermanently();

    expect(ended).toMatchObject({ path, error: null, bytes: statSync(path ?? '').size });
    expect(statSync(path ?? '').mode & 0o777).toBe(0o600);
    const [killed, taken, stopped] = [
      read(await waitForRecordingPath(a, 0)),
      read(path ?? ''),
      read(await waitForRecordingPath(a, 1)),
    ];
    for (const recording of [killed, taken, stopped]) expect(findFirstDifference(recording)).toBeUndefined();
    expect(killed).toMatchObject({ end: undefined });
    expect(listStates(killed)).toEqual(['BACKUP', 'MASTER']);
    expect(taken.end?.reason).toBe('asked');
    expect(listStates(taken)).toEqual(['MASTER', 'BACKUP']);
    expect(taken.steps.map(({ event }) => event.type)).toContain('yield');
    expect(stopped.end?.reason).toBe('stopped');
    expect(listStates(stopped)).toEqual(['BACKUP', 'MASTER', 'INIT']);
  });
});
