/**
 * `npm run simulate -- SEED [EPISODES] [--log] [--all]` plays the random stories of the seeds from SEED on, and prints
 * the first one that breaks a promise, shrunk. `--log` adds what the agents have logged, and `--all` prints all
 * such stories without shrinking them.
 */
import { parseArgs } from 'node:util';
import * as fc from 'fast-check';
import { anyStory, playStory } from './story.ts';

const options = { log: { type: 'boolean' }, all: { type: 'boolean' } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true, strict: false });
const [first, count = 1] = positionals.map(Number);
const hasNumbers = [first, count].every(Number.isSafeInteger) && count > 0 && positionals.length <= 2;
if (!hasNumbers || Object.keys(values).some((name) => !(name in options))) {
  console.error('usage: npm run simulate -- SEED [EPISODES] [--log] [--all]');
  process.exit(5);
}

const withCommands = new Set();

/** Returns the shortest story that fast-check finds for the same promise, or undefined if this one breaks none. */
async function search(seed) {
  let promise: number | undefined;
  const property = fc.property(anyStory, async (story) => {
    const { broken, cluster } = await playStory(story);
    if (cluster.isProvisioned) withCommands.add(seed);
    promise ??= broken?.promise;
    return broken === undefined || broken.promise !== promise;
  });
  const details = Promise.withResolvers();
  const plugins = [fc.unbiased(), () => ({ onAllRunsComplete: details.resolve })];
  await fc.assert(property, { seed, numRuns: 1, endOnFailure: values.all, noDefaultPlugins: true, plugins });
  return (await details.promise).counterexample?.[0];
}

let [seed, failures] = [first, 0];
process.on('uncaughtExceptionMonitor', () => console.log(`seed ${seed} has crashed a program`));
for (; seed < first + count && (failures === 0 || values.all); seed++) {
  const story = await search(seed);
  if (story === undefined) continue;
  failures++;
  const { cluster, text } = await playStory(story);
  console.log(
    [...(values.log ? cluster.lines : []), text, `To replay it: npm run simulate -- ${seed} --log\n`].join('\n'),
  );
}
console.log(`${seed - first} episodes, ${withCommands.size} with commands, ${failures} failed`);
process.exitCode = failures === 0 ? 0 : 1;
