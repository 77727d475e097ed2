/** Tests the location, permissions and size limits of recordings, and that they replay. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Recorder } from '../../../../src/agent/vrrp/process/event-recorder.ts';
import { RecordingControl } from '../../../../src/agent/vrrp/process/event-recording-control.ts';
import { newRouter } from '../../../../src/agent/vrrp/protocol/router.ts';
import { configuration, instance } from '../protocol/config-fixtures.ts';
import { findFirstDifference, readRecording } from '../protocol/replay-recording.ts';
import { type Host, Segment } from './simulated-segment.ts';

let state: string;
const lines: string[] = [];
const log = (level: string, message: string, fields?: object): void => {
  lines.push(`${level} ${message} ${JSON.stringify(fields)}`);
};
const WALL_MS = Date.UTC(2026, 10, 21, 11, 0, 58, 123);

beforeEach(() => {
  state = mkdtempSync(join(tmpdir(), 'recorder-'));
  lines.length = 0;
});
afterEach(() => rmSync(state, { recursive: true }));

const folder = (): string => join(state, 'recordings');
const createRecordingControl = (host: Host, wallMs = WALL_MS): RecordingControl =>
  new RecordingControl(host.loop, () => ({ folder: folder(), log, wallMs }));
const read = (path: string | null): ReturnType<typeof readRecording> => readRecording(readFileSync(path ?? '', 'utf8'));

function createPair(): { segment: Segment; a: Host; b: Host } {
  const segment = new Segment();
  const pass = { pass: { source: 'literal', value: 's3cret' } } as const;
  const config = configuration([instance({ version: 2, authentication: pass })]);
  return { segment, a: segment.host('a', '10.9.0.1', config), b: segment.host('b', '10.9.0.2', config) };
}

describe('a recording of the loop', () => {
  it('can be started and stopped on a running loop, and replays', async () => {
    const { segment, b } = createPair();
    segment.clock.advance(5000);
    const recording = createRecordingControl(b);
    const { path, error } = recording.start();
    expect([path, error]).toEqual([join(folder(), '2026-11-21T11-00-58-123Z.jsonl'), null]);
    segment.lan.cut.add('a');
    segment.clock.advance(10_000);
    segment.lan.cut.delete('a');
    segment.clock.advance(3000);
    const ended = await recording.end('asked');
    expect(ended).toMatchObject({ path, error: null, bytes: statSync(path ?? '').size });
    segment.clock.advance(5000);
    const recorded = read(path);
    expect(findFirstDifference(recorded)).toBeUndefined();
    expect(recorded.end).toMatchObject({ reason: 'asked', router: { instances: { public: { state: 'BACKUP' } } } });
    const effects = recorded.steps.flatMap((step) => step.effects);
    expect(effects.flatMap((effect) => (effect.type === 'transition' ? effect.to : []))).toEqual(['MASTER', 'BACKUP']);
    expect(readFileSync(path ?? '', 'utf8')).not.toContain('s3cret');
  });

  it('is readable only by its owner', async () => {
    const recording = createRecordingControl(createPair().a);
    const { path } = recording.start();
    await recording.end('stopped');
    expect([statSync(folder()).mode & 0o777, statSync(path ?? '').mode & 0o777]).toEqual([0o700, 0o600]);
  });

  it('reports an error if one is already running, none is running, or the file cannot be created', async () => {
    const { a } = createPair();
    const recording = createRecordingControl(a);
    expect(await recording.end('asked')).toMatchObject({ path: null, error: 'no recording is running' });
    const { path } = recording.start();
    expect(recording.start()).toMatchObject({ path, error: 'a recording is already running' });
    await recording.end('asked');
    expect(recording.start().error).toMatch(/EEXIST/); // An existing file is never overwritten.
    writeFileSync(join(state, 'file'), '');
    const nowhere = new RecordingControl(a.loop, () => ({ folder: join(state, 'file/x'), log, wallMs: WALL_MS }));
    expect(nowhere.start().error).toMatch(/ENOTDIR/);
  });

  it('keeps the newest eight files and leaves other files alone', async () => {
    mkdirSync(folder());
    for (const name of ['notes.txt', '2026.jsonl']) writeFileSync(join(folder(), name), '');
    for (let count = 0; count < 10; count++) {
      const recording = createRecordingControl(createPair().a, WALL_MS + count);
      recording.start();
      await recording.end('asked');
    }
    const names = readdirSync(folder());
    expect(names.length).toBe(2 + 8);
    expect(names).toEqual(expect.arrayContaining(['notes.txt', '2026.jsonl', '2026-11-21T11-00-58-132Z.jsonl']));
    expect(names).not.toContain('2026-11-21T11-00-58-124Z.jsonl');
  });
});

describe('Recorder', () => {
  const router = newRouter(0);
  const createRecorder = (longestBytes?: number): Recorder => {
    const bound = longestBytes === undefined ? {} : { longestBytes };
    return new Recorder({ folder: folder(), log, wallMs: WALL_MS, ...bound }, router, 0);
  };
  const fill = (recorder: Recorder, count: number): void => {
    for (let step = 0; step < count; step++) recorder.step({ type: 'time' }, [], step, () => router);
  };

  it('stops when it reaches the size limit', async () => {
    const recorder = createRecorder(10_000);
    fill(recorder, 1000);
    expect(recorder.isEnded).toBe(true);
    await recorder.end('asked', 1, router);
    const { end, steps } = read(recorder.path);
    expect([end?.reason, findFirstDifference(read(recorder.path))]).toEqual(['full', undefined]);
    expect(statSync(recorder.path).size).toBeLessThan(11_000);
    expect(end?.atMs).toBe(steps.at(-1)?.atMs);
    expect(lines).toEqual([expect.stringContaining('"reason":"full"')]);
  });

  it('stops instead of blocking or buffering without limit when the disk is slow', async () => {
    const recorder = createRecorder();
    fill(recorder, 200_000); // Synchronous, so the stream cannot write in between.
    expect(recorder.isEnded).toBe(true);
    expect(recorder.bytes).toBeLessThan(2 * 1024 * 1024);
    await recorder.end('asked', 1, router);
    expect(read(recorder.path).end?.reason).toBe('behind');
  });
});
