import { defineConfig } from 'vitest/config';
import { SEARCH_PATH } from '../vm-lab/host-packages.ts';
import { FileOrder } from './file-order.ts';
import { findUnmetNeeds } from './needs.ts';
import { enterSandbox } from './sandbox/sandbox.ts';
import { isTestFile, SOAK_ONLY } from './soak/files.ts';
import { SummaryReporter } from './summary-reporter.ts';

// This covers every way to start vitest. knip also loads this file.
if (process.env['VITEST']) enterSandbox({ allowsRealtime: process.argv.includes('realtime') });

const isSoak = process.env['LVSCTL_TEST_SOAK'] === '1';

/** A file that is named on the command line runs even if it normally belongs to the soak. */
const namedFileCount = process.argv.filter(isTestFile).length;

function listExcluded(kind: keyof typeof SOAK_ONLY): string[] {
  return isSoak || namedFileCount > 0 ? [] : SOAK_ONLY[kind].map((name) => `test/${kind}/${name}.test.ts`);
}

/** vitest's default of one second is too short on a busy machine. */
const LONG_POLL = { poll: { timeout: 20_000, interval: 20 } };

/**
 * `unit` is pure and fast. `scenarios` runs whole programs on this machine (sshd on loopback, the built bundle). `netns` needs
 * network namespaces, and most of its files need root. Only `realtime` may use real-time priority. `lab` needs the
 * User-Mode Linux lab. No project retries its tests: see test/retry.ts.
 */
const projects = {
  unit: {
    include: ['test/**/*.test.{ts,tsx}'],
    exclude: ['test/{netns,lab,realtime,scenarios}/**'],
    // in the soak, a property test has a hundred times as many cases
    testTimeout: isSoak ? 600_000 : 120_000,
    // files share a process, because loading the same modules again took most of the time
    isolate: false,
    // Node imports the files itself, because Vite turns each use of an import into a call, which slows the simulation
    experimental: { viteModuleRunner: false, nodeLoader: false },
    setupFiles: ['test/setup.ts', 'test/load-tsx.ts'],
    // the tests create many short-lived objects
    execArgv: ['--max-semi-space-size=64', '--min-semi-space-size=64'],
    // by default, vitest leaves one processor free
    maxWorkers: '100%',
    expect: LONG_POLL,
  },
  netns: {
    include: ['test/netns/**/*.test.ts'],
    exclude: listExcluded('netns'),
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // these files mostly wait for timers, each in its own namespaces, and they measure with kernel timestamps
    maxWorkers: 6,
  },
  scenarios: {
    include: ['test/scenarios/**/*.test.ts'],
    exclude: listExcluded('scenarios'),
    // about half of these programs are waiting at any time
    maxWorkers: 4,
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: LONG_POLL,
  },
  realtime: {
    include: ['test/realtime/*.test.ts'],
    testTimeout: 120_000,
    fileParallelism: false,
    expect: LONG_POLL,
  },
  lab: {
    include: ['test/lab/*.test.ts'],
    testTimeout: 300_000,
    hookTimeout: 300_000,
    // a lab file takes minutes to repeat, so its errors show whole values
    chaiConfig: { truncateThreshold: 2_000 },
    fileParallelism: false,
  },
};

const chosenSeed = process.env['LVSCTL_TEST_SEED'];
const provide = {
  seed: Number(chosenSeed ?? process.env['LVSCTL_TEST_DRAWN_SEED'] ?? Math.floor(Math.random() * 2 ** 31)),
  simulationSeed: Number(chosenSeed ?? 1),
  soak: isSoak,
};

// The tags `alone` and `manual` are for the soak (soak/files.ts), and need nothing.
const unmet = { ...(await findUnmetNeeds()), alone: [], manual: [] };
const tags = Object.entries(unmet).map(([name, reasons]) => ({ name, ...(reasons.length > 0 && { skip: true }) }));

export default defineConfig({
  root: new URL('..', import.meta.url).pathname,
  test: {
    reporters: [
      namedFileCount > 0 && namedFileCount <= 5 ? 'verbose' : 'default',
      ...(process.env['LVSCTL_TEST_REPORT'] ? [new SummaryReporter(unmet)] : []),
    ],
    sequence: { sequencer: FileOrder },
    // concurrent tests (the interoperation matrix) wait for timers, so there may be more of them than processors
    maxConcurrency: 8,
    projects: Object.entries(projects).map(([name, test]) => ({
      test: {
        name,
        setupFiles: ['test/setup.ts'],
        provide,
        tags,
        env: { PATH: SEARCH_PATH },
        ...test,
      },
    })),
  },
});
