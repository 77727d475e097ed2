/** Tests the checks that run on the director itself: script and file. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { createProbeFactory } from '../../../../src/agent/checks/probes/probe-factory.ts';
import type { RunScript, ScriptOutcome } from '../../../../src/agent/checks/probes/script.ts';
import type { CheckConfig } from '../../../../src/model/config/health-check.ts';
import { FakeProbeSockets } from '../../kernel/fakes/fake-probe-sockets.ts';
import { FakeTcpConnector } from '../../kernel/fakes/fake-tcp-connector.ts';
import { buildCheck, buildSpec } from './probe-builders.ts';

const runProbe = (check: CheckConfig, runScript: RunScript) =>
  createProbeFactory({ sockets: new FakeProbeSockets(), streams: new FakeTcpConnector(), runScript })(
    buildSpec(check, 0, '192.0.2.21'),
  )(new AbortController().signal);

describe('script', () => {
  const check = (setsWeight: boolean) =>
    buildCheck({ kind: 'script', run: ['/bin/check', '-v'], user: 'nobody', setsWeight });
  const ended = (exitCode: number | null): RunScript => {
    const end: ScriptOutcome = { exitCode, problem: exitCode === 0 ? undefined : `/bin/check ended with ${exitCode}` };
    return () => Promise.resolve(end);
  };

  it.each<[number | null, boolean, object]>([
    [0, false, { ok: true }],
    [1, false, { ok: false, error: '/bin/check ended with 1' }],
    [2, false, { ok: false, error: '/bin/check ended with 2' }],
    [255, false, { ok: false }],
    [null, false, { ok: false }],
    [0, true, { ok: true }],
    [1, true, { ok: false, error: '/bin/check ended with 1' }],
    [2, true, { ok: true, weight: 0 }],
    [3, true, { ok: true, weight: 1 }],
    [255, true, { ok: true, weight: 253 }],
    [null, true, { ok: false }],
  ])('with exit code %j and sets_weight %j gives %j', async (exitCode, setsWeight, result) => {
    expect(await runProbe(check(setsWeight), ended(exitCode))).toMatchObject(result);
  });

  it.each([1, 2, null])('takes only exit code 1 for a denial (%j)', async (exitCode) => {
    expect('isDenial' in (await runProbe(check(false), ended(exitCode)))).toBe(exitCode === 1);
  });

  it('sets no weight for exit code 0', async () => {
    expect(await runProbe(check(true), ended(0))).not.toHaveProperty('weight');
  });

  it('runs with the configured user and timeout, and gets the realserver address', async () => {
    const seen: unknown[] = [];
    await runProbe(check(false), (script) => {
      seen.push(script);
      return Promise.resolve({ exitCode: 0, problem: undefined });
    });
    expect(seen).toEqual([
      { run: ['/bin/check', '-v'], user: 'nobody', timeoutMs: 2_000, environment: { LVS_ADDRESS: '192.0.2.21' } },
    ]);
  });
});

describe('file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'file-check-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'up');
  const probeFile = (item: string) =>
    runProbe(buildCheck({ kind: 'file', path: item }), () => Promise.reject(new Error('no script should run')));

  it('is up while the file exists', async () => {
    expect(await probeFile(path)).toMatchObject({ ok: false, error: `${path} does not exist` });
    writeFileSync(path, '');
    expect(await probeFile(path)).toMatchObject({ ok: true });
    rmSync(path);
    expect(await probeFile(path)).toMatchObject({ ok: false });
  });

  it('is down if the path cannot be accessed', async () => {
    expect(await probeFile(`${folder}/none/up`)).toMatchObject({
      ok: false,
      error: `${folder}/none/up does not exist`,
    });
    const long = `${folder}/${'x'.repeat(300)}`;
    expect(await probeFile(long)).toMatchObject({
      ok: false,
      error: expect.stringMatching(/^cannot access \S+: ENAMETOO/),
    });
  });

  it('handles many concurrent probes of one path', async () => {
    writeFileSync(path, '');
    const results = await Promise.all(Array.from({ length: 50 }, () => probeFile(path)));
    expect(results.every(({ ok }) => ok)).toBe(true);
  });
});
