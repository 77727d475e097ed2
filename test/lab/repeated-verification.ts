/** Tests that the cluster verification raises no false alarm on a healthy cluster under load. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { findingSchema } from '../../src/model/status/finding-schema.ts';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { lvsctl } from './cluster-commands.ts';

const ROUNDS = 2;
const REQUEST_TIMEOUT_MS = 5_000;
/** The lab's machines have no default route, so the path of clients on other networks cannot be verified. */
const UNVERIFIABLE_IN_LAB = 'path.no_off_segment_route';

/** Copies a topology without its `dns` section, whose names `doctor` would look up outside the lab. */
async function copyWithoutDns(topology: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-verification-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, 'topology.yaml');
  await writeFile(path, (await readFile(topology, 'utf8')).replace(/^dns:\n(?: .*\n)+/m, ''));
  return path;
}

async function readStatus(lab: Lab, topology: string) {
  return statusDocument.parse(JSON.parse((await lvsctl(lab, ['status', topology, '--json'])).stdout));
}

/** A NAT realserver of the previous topology drains for two minutes, and `doctor` warns about it until then. */
async function waitForEndOfRemovals(lab: Lab, topology: string): Promise<void> {
  await eventually(
    async () => (await readStatus(lab, topology)).directors.flatMap(({ state }) => state?.ipvs.leaving ?? []),
    (leaving) => leaving.length === 0,
    180_000,
  );
}

/**
 * An apply may hand a VIP over. The old MASTER is then a lame duck, and cannot probe through the VIP. It stays one while
 * its table has entries for the VIP, including synced ones, so call this before any traffic is sent.
 */
export async function waitForEndOfHandOver(lab: Lab, topology: string): Promise<void> {
  await eventually(
    () => readStatus(lab, topology),
    ({ directors }) =>
      directors.every(({ state }) => state?.vrrp.instances.every(({ lameDuckUntil }) => lameDuckUntil === undefined)),
    60_000,
  );
}

/**
 * Runs `doctor` repeatedly while clients send requests to the URLs. No request may fail, and the verification may report
 * nothing. A skipped probe is a finding too, so a verification that tests nothing does not pass.
 */
export async function expectVerifiedUnderLoad(lab: Lab, topology: string, urls: readonly string[]): Promise<void> {
  const path = await copyWithoutDns(topology);
  await waitForEndOfHandOver(lab, path);
  await waitForEndOfRemovals(lab, path);
  const plan = { intervalMs: 50, timeoutMs: REQUEST_TIMEOUT_MS, freshSource: true };
  const loads = urls.map((url) => startRequests(lab, url, plan));
  try {
    await Promise.all(loads.map((load) => load.until(({ succeeded }) => succeeded > 20, 30_000)));
    for (let round = 1; round <= ROUNDS; round++) {
      const { stdout, stderr } = await lvsctl(lab, ['doctor', path, '--json']);
      expect(stdout, stderr).not.toBe('');
      const findings = findingSchema.array().parse(JSON.parse(stdout).verification);
      const unexpected = findings.filter(({ code }) => code !== UNVERIFIABLE_IN_LAB);
      expect(unexpected, `verification ${round} of ${ROUNDS}: ${JSON.stringify(unexpected)}`).toEqual([]);
    }
  } finally {
    for (const { causes } of await Promise.all(loads.map((load) => load.stop()))) expect.soft(causes).toEqual({});
  }
}
