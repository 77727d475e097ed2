/**
 * Builds the bundles and native components once, before the namespace tests start in parallel. The tests run the bundles,
 * as directors do. Loading the source takes several times as long, at real-time priority, and would starve other tests.
 */
import { execa } from 'execa';

export async function setup() {
  await execa(process.execPath, [`${import.meta.dirname}/../../bin/build.ts`], { timeout: 300_000 });
}
