import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  createRecordingSerializer,
  type RecordingLine,
} from '../../../../src/agent/vrrp/protocol/event-recording-format.ts';
import { newRouter } from '../../../../src/agent/vrrp/protocol/router.ts';
import type { RouterEvent } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import { address, instanceSetup } from './config-fixtures.ts';
import { play, recordingToCase } from './conformance-case.ts';
import { findFirstDifference, readRecording } from './replay-recording.ts';
import { stepRouter } from './step-router.ts';

const [FIRST, SECOND] = ['s3cret-1', 'other-pw'];
const configured = (password: string | null, found = {}): RouterEvent => {
  const setups = [instanceSetup({ version: 2, password })];
  return { type: 'config', setups, found };
};
const up: RouterEvent = {
  type: 'interfaces',
  interfaces: { eth1: { up: true, addresses: [address('10.9.0.2')] } },
};

/** Returns a recording of a MASTER whose password changes to `then`. */
function recorded(then: string | null): string {
  const write = createRecordingSerializer();
  let router = newRouter(0);
  const lines: RecordingLine[] = [{ type: 'start', format: 1, atMs: 0, router }];
  const events: (readonly [number, RouterEvent])[] = [
    [0, up],
    [0, configured(FIRST, { public: 'fresh' })],
    [1000, { type: 'time' }],
    [1500.125, configured(then)],
    [2000, { type: 'time' }],
    [2100, { type: 'yield', instance: 'public' }],
  ];
  for (const [atMs, event] of events) {
    const stepped = stepRouter(router, event, atMs);
    router = stepped.router;
    lines.push({ type: 'step', atMs, event, effects: stepped.effects });
  }
  lines.push({ type: 'end', atMs: 2100, reason: 'asked', router });
  return lines.map(write).join('');
}

describe('a recording', () => {
  it.each([FIRST, SECOND, null])('contains no password and still replays (password changed to %s)', (then) => {
    const text = recorded(then);
    expect(text).not.toContain(FIRST);
    expect(text).not.toContain(SECOND);
    expect(findFirstDifference(readRecording(text))).toBeUndefined();
  });

  it('uses a different mask for each password, so that a password change is preserved', () => {
    const masks = (text: string): Set<string> => new Set(text.match(/masked-\d/g));
    expect(masks(recorded(FIRST)).size).toBe(1);
    expect(masks(recorded(SECOND)).size).toBe(2);
  });

  it('fails to replay if it was altered, and is read up to the last complete line if truncated', () => {
    const text = recorded(SECOND);
    expect(findFirstDifference(readRecording(text.replace('"atMs":1000,', '"atMs":999,')))).toMatchObject({ step: 2 });
    expect(findFirstDifference(readRecording(text.replace('"advertsSent":4', '"advertsSent":5')))).toBeDefined();
    const broken = readRecording(text.slice(0, -20));
    expect(broken).toMatchObject({ end: undefined, steps: { length: 6 } });
    expect(findFirstDifference(broken)).toBeUndefined();
    expect(() => readRecording('{"type":"step"}\n')).toThrow('not a recording');
  });

  it('made by an older release, with the old wording of causes and faults, still replays', () => {
    const text = readFileSync(`${import.meta.dirname}/legacy-recording.jsonl`, 'utf8');
    expect(text).toContain('given away on request');
    expect(findFirstDifference(readRecording(text))).toBeUndefined();
  });

  it('can be converted to a conformance case', () => {
    const one = recordingToCase(readRecording(recorded(SECOND)), 'x', { rfc: 'none', asks: 'X.', ours: 'X.' });
    expect(JSON.parse(JSON.stringify(play(one)))).toEqual(one.outputs);
    expect(one.outputs.at(-1)?.state).toMatchObject({ public: { state: 'MASTER', handingOver: { yielded: true } } });
  });
});
