/** Steps for the tests that interrupt an apply while a director has the configuration on trial. */
import { expect } from 'vitest';
import { lvsctl, sh } from './cluster-commands.ts';
import { startLvsctl } from './lvsctl-process.ts';
import { readState } from './resync/steps.ts';

const PROMISED_MS = 60_000;

/** Starts an apply, and waits until it verifies its first director. */
export async function applyToCanary(lab, path) {
  const running = startLvsctl(lab, ['apply', path, '--yes']);
  await running.waitForStderr(/ lb\d: verifying the director/);
  return running;
}

export async function killAtCanary(lab, path) {
  const running = await applyToCanary(lab, path);
  running.kill();
  await running.ended;
}

/** Leaves the cluster as if the killed apply had died between two directors. */
export async function confirmOn(lab, director) {
  const { hash } = (await readState(lab, director)).config;
  const request = `curl -sf --unix-socket /run/lvs-agent/control.sock -d '{"hash":"${hash}"}' http://a/v1/trial/confirm`;
  await sh(lab, director, request);
}

export function listWeights({ ipvs }) {
  return ipvs.services.flatMap(({ destinations }) => destinations.map(({ weight }) => weight));
}

/** Kills an apply of `bad` when the BACKUP has it. That director must be a working BACKUP again within a minute. */
export async function expectBackupReturns(lab, { good, bad, master, backup }) {
  const before = await readState(lab, backup);
  await killAtCanary(lab, bad);
  const killedMs = performance.now();
  await expect.poll(async () => listWeights(await readState(lab, backup)), { timeout: 30_000 }).toContain(0);
  const { stdout: during } = await lvsctl(lab, ['status', good]);
  expect(during).toContain(`! ${backup}: generation ${before.config.generation + 1} is on trial`);
  expect(during).not.toContain('outdated');
  expect((await readState(lab, master)).holds).toEqual([]);
  const readWeights = async () => {
    const state = await readState(lab, backup);
    return state.undoneTrial && listWeights(state);
  };
  const timeout = killedMs + PROMISED_MS - performance.now();
  await expect.poll(readWeights, { timeout, interval: 500 }).toEqual(listWeights(before));
  console.log(`${backup} had its weights again ${Math.round(performance.now() - killedMs)} ms after the kill`);
  expect(await readState(lab, backup)).toMatchObject({ config: before.config, undoneTrial: { cause: 'expired' } });
}
