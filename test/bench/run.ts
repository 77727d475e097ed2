/**
 * `npm run bench -- NAME`. Most benchmarks measure lvsctl and a comparable tool in the same run, because ratios vary
 * less between machines than absolute times.
 */

import { ensureHostPackages } from '../../vm-lab/host-packages.ts';
import { DEFAULT_SETTINGS } from '../../vm-lab/lab-settings.ts';
import { prepareHost } from '../../vm-lab/lifecycle.ts';
import { collectObstacles } from '../../vm-lab/prerequisites.ts';
import { PRINTED_PROGRESS } from '../../vm-lab/progress.ts';
import { RELEASED_COMMITS } from '../compatibility/released.ts';
import { TEST_PACKAGES } from '../needs.ts';
import { enterSandbox, isInSandbox } from '../sandbox/sandbox.ts';
import { BENCHMARKS } from './benchmarks.ts';
import { selectRelease } from './subject.ts';

const NAMES = Object.keys(BENCHMARKS);
const WITH_RELEASE = NAMES.filter((name) => BENCHMARKS[name].takesRelease);

const [name = '', ...words] = process.argv.slice(2);
if (!NAMES.includes(name)) {
  console.error(`usage: npm run bench -- NAME [--smallest], where NAME is one of: ${NAMES.join(', ')}`);
  process.exit(5);
}
const { load, smallest, packages } = BENCHMARKS[name];
if (!isInSandbox()) {
  // A benchmark that needs no lab also runs on a machine that cannot have one.
  const prepare = async () => {
    await ensureHostPackages(PRINTED_PROGRESS, { ...TEST_PACKAGES, ...packages });
    await prepareHost(DEFAULT_SETTINGS, [], PRINTED_PROGRESS);
  };
  for (const { message, hints } of await collectObstacles([prepare()])) console.error([message, ...hints].join('\n  '));
  enterSandbox({ allowsRealtime: true });
}
const args = words.flatMap((word) => (word === '--smallest' ? smallest.split(' ') : word));
if (args.includes('--release')) {
  const [, release = ''] = args.splice(args.indexOf('--release'), 2);
  if (!(WITH_RELEASE.includes(name) && Object.hasOwn(RELEASED_COMMITS, release))) {
    console.error(`--release takes ${Object.keys(RELEASED_COMMITS).join(' or ')}, with: ${WITH_RELEASE.join(', ')}`);
    process.exit(5);
  }
  await selectRelease(release as keyof typeof RELEASED_COMMITS);
}
const bench = await load();
await bench(args);
