/** Runs lvsctl in the tests of large sites, whose output is too long for a failure message. */
import { resolve } from 'node:path';
import { expect } from 'vitest';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { startLongLivedConnections, startRequests } from '../../../vm-lab/traffic.ts';
import { Terminal } from '../../scenarios/terminal.ts';
import { lvsctl } from '../cluster-commands.ts';

/** Returns stdout and stderr. The time is only logged. */
export async function runLogged(lab: Lab, file: string, args: readonly string[], expectedCode = 0): Promise<string> {
  const startMs = performance.now();
  const { exitCode, stdout, stderr } = await lvsctl(lab, [...args, '-t', file]);
  const seconds = Math.round((performance.now() - startMs) / 1000);
  console.log(`lvsctl ${args.join(' ')}: exit code ${exitCode} after ${seconds} s`);
  expect(exitCode, `${stdout.slice(-3000)}\n${stderr.slice(-3000)}`).toBe(expectedCode);
  return `${stdout}\n${stderr}`;
}

/** Opens `lvsctl top`, presses the keys, and waits for the text. */
export async function expectInTop(lab: Lab, file: string, keys: readonly string[], text: RegExp): Promise<void> {
  const wait = { timeout: 90_000, interval: 1000 };
  const startMs = performance.now();
  const terminal = new Terminal();
  await terminal.open({ columns: 160, rows: 40 });
  try {
    await terminal.run(`${resolve(import.meta.dirname, '../../../bin/lvsctl')} top ${file} -i ${lab.paths.inventory}`);
    await expect.poll(() => terminal.screen(), wait).toMatch(/lb1 ● live {2}lb2 ● live/);
    for (const key of keys) await terminal.press(key);
    await expect.poll(() => terminal.screen(), wait).toMatch(text);
    console.log(`lvsctl top: shown after ${Math.round((performance.now() - startMs) / 1000)} s`);
  } finally {
    await terminal.close();
  }
}

/**
 * Sends requests during `work`, and expects no failure.
 * @param connections - how many connections to keep open too
 */
export async function withoutLoss(lab: Lab, url: string, connections: number, work: () => Promise<unknown>) {
  const requests = startRequests(lab, url, { intervalMs: 100, timeoutMs: 5000, freshSource: true });
  const held = connections > 0 ? startLongLivedConnections(lab, url, { connections, freshSource: true }) : undefined;
  try {
    await requests.until(({ succeeded }) => succeeded > 10, 30_000);
    await work();
    expect((await requests.stop()).causes).toEqual({});
    const kept = (await held?.stop())?.held.filter(({ cut }) => cut === undefined);
    expect(kept?.length ?? 0).toBe(connections);
  } finally {
    await Promise.allSettled([requests.stop(), held?.stop()]);
  }
}
