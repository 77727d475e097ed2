import { describe, expect, it } from 'vitest';
import {
  buildDrainDocument,
  buildUndrainDocument,
  listDirectorProblems,
  printUndrainResult,
  reportDrainResult,
} from '../../../../src/controller/commands/drain/render.ts';
import { finishCommand } from '../../../../src/controller/output/command-result.ts';
import { createOutput } from '../../../../src/controller/output/output.ts';
import type { DirectorFailure } from '../../../../src/controller/reach/director-broadcast.ts';
import { createHostFailure } from '../../../../src/controller/reach/host-failure.ts';
import type { RealserverDrainResult } from '../../../../src/controller/steps/drain/drain.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';

function captureOutput(print: (output: ReturnType<typeof createOutput>) => void) {
  const streams = { out: '', err: '' };
  const sink = (name: 'out' | 'err') => ({ write: (text: string) => (streams[name] += text), on: () => {} });
  print(createOutput({}, { out: sink('out'), err: sink('err'), env: { NO_COLOR: '1' } }));
  return streams;
}

const printDrainResult = (output, ...args) => finishCommand(output, reportDrainResult(output, ...args), {});
const printDirectorFailures = (output, ...args) => finishCommand(output, listDirectorProblems(...args), {});

const LEFT = [
  { director: 'lb1', active: 2, inactive: 3, persistent: 0 },
  { director: 'lb2', active: 0, inactive: 0, persistent: 0 },
];
const createDrainResult = (outcome: RealserverDrainResult['outcome']): RealserverDrainResult => ({
  realserver: 'web1',
  services: ['http'],
  outcome,
  seconds: 12.3,
  left: LEFT,
  ...(outcome === 'drained' ? { connections: null, clients: [] } : { connections: 2, clients: ['192.0.2.7:50000'] }),
});

describe('drain output', () => {
  it.each<[RealserverDrainResult['outcome'], 'out' | 'err', string]>([
    [
      'drained',
      'out',
      'web1 is drained and gets no new connections; remaining connections: 2 active, 3 inactive on lb1; none on lb2\n',
    ],
    ['empty', 'out', 'web1 is drained and empty after 12.3 s\n'],
    [
      'timeout',
      'err',
      'error: web1 is not empty after 10 min and stays drained; remaining: 2 connections (192.0.2.7:50000, …)\n',
    ],
    ['interrupted', 'err', 'error: web1 stays drained; remaining: 2 connections (192.0.2.7:50000, …)\n'],
    ['timeout', 'err', '--on-timeout continue'],
    ['continued', 'out', 'web1 is drained, with 2 connections (192.0.2.7:50000, …) left after 10 min\n'],
    ['ended', 'err', 'error: web1 is no longer drained: the drain was removed or has expired; '],
  ])('reports the outcome %s', (outcome, stream, text) => {
    expect(
      captureOutput((output) => printDrainResult(output, createDrainResult(outcome), 600_000, []))[stream],
    ).toContain(text);
  });

  it.each<RealserverDrainResult['outcome']>(['drained', 'timeout', 'interrupted'])(
    'suggests how to wait or undrain after the outcome %s',
    (outcome) => {
      const { err } = captureOutput((output) => printDrainResult(output, createDrainResult(outcome), 600_000, []));
      expect(err).toMatch(
        /hint: to .*, run lvsctl drain web1 --wait; to return it to service, run lvsctl undrain web1\n$/,
      );
    },
  );
});

it('repeats --service and -t in the suggested commands', () => {
  const where = ['--service', 'http', '-t', 'my shop.yaml'];
  const { err } = captureOutput((output) => printDrainResult(output, createDrainResult('timeout'), 600_000, [], where));
  expect(err).toContain("hint: to keep waiting, run lvsctl drain web1 --service http -t 'my shop.yaml' --wait;");
  expect(err).toContain("lvsctl undrain web1 --service http -t 'my shop.yaml'\n");
});

it('claims nothing if no director has confirmed the drain', () => {
  expect(
    captureOutput((output) => printDrainResult(output, createDrainResult('unknown'), 600_000, ['lb1', 'lb2'])),
  ).toEqual({
    out: '',
    err: 'warning: no director can tell whether web1 is drained\n',
  });
});

it('warns that a director that missed the drain may still send traffic', () => {
  const drained = { ...createDrainResult('drained'), outcome: 'unknown', left: LEFT.slice(1) };
  expect(captureOutput((output) => printDrainResult(output, drained, null, ['lb1'])).out).toBe(
    'web1 is drained on lb2, but may still get new connections from lb1; remaining connections: none on lb2\n',
  );
});

describe('a failed director', () => {
  const failure = (knows: boolean): DirectorFailure => ({
    ...createHostFailure('lb2', 'no route'),
    kind: 'unreachable',
    knows,
  });
  const lb1 = (key: string | null) => agentState({ exchange: { key, peers: [] } });

  it.each<[string, string | null, boolean, string]>([
    [
      'gets the drain from a peer',
      'ab',
      false,
      'error: lb2 has NOT acknowledged the drain: lb2: no route\nhint: if lb2 is down, it will get the drain from lb1 before it can become MASTER; otherwise fix the error and run this command again\n',
    ],
    [
      'needs the command repeated if there is no peer sync key',
      null,
      false,
      'error: lb2 has NOT acknowledged the drain: lb2: no route\nhint: run this command again when lb2 is available, or run on lb2: lvs-agent ctl drain REALSERVER\n',
    ],
    ['gets no hint if it confirmed the drain before it failed', 'ab', true, 'error: lb2: no route\n'],
  ])('%s', (_what, key, knows, text) => {
    expect(captureOutput((output) => printDirectorFailures(output, [failure(knows)], [lb1(key)])).err).toBe(text);
  });

  it('appears in the JSON document next to the successful directors', () => {
    expect(
      buildDrainDocument('shop', [lb1('ab')], {
        realservers: [createDrainResult('empty')],
        failures: [failure(false)],
      }),
    ).toEqual({
      schema: 1,
      cluster: 'shop',
      realservers: [createDrainResult('empty')],
      directors: [
        { director: 'lb1', outcome: 'done', message: null, knows: true },
        { director: 'lb2', outcome: 'unreachable', message: 'lb2: no route', knows: false },
      ],
    });
  });
});

describe('undrain output', () => {
  it('shows the restored weights, and warns about services where the weight is still 0', () => {
    const { out, err } = captureOutput((output) =>
      printUndrainResult(output, { realserver: 'web1', weights: { http: 3, https: 0 } }),
    );
    expect(out).toBe('web1 is no longer drained: weight 3 in http\n');
    expect(err).toBe('warning: web1 still has weight 0 in https: see its health checks in lvsctl status\n');
  });

  it('lists every requested realserver in the JSON document', () => {
    const idle = [{ realserver: 'web2', services: ['http'], isWhole: true }];
    const result = { realservers: [{ realserver: 'web1', weights: { http: 3 } }], failures: [] };
    expect(buildUndrainDocument('shop', [agentState()], result, idle)).toMatchObject({
      realservers: [
        { realserver: 'web1', wasDrained: true, weights: { http: 3 } },
        { realserver: 'web2', wasDrained: false },
      ],
      directors: [{ director: 'lb1', outcome: 'done' }],
    });
  });
});
