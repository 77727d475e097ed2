/**
 * The order of the lab's test files: always the same, so that a run can be repeated, and so that files that share a state
 * follow each other (each apply that finds another topology first waits until the former one's connections are forgotten).
 * A file that is not here comes last. The other kinds keep vitest's own order.
 */
import { basename } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/**
 * Each row begins on machines as they come and needs nothing of another row: `npm run test:soak` gives every row a lab of its own,
 * several at a time. The longest rows stand first.
 */
const ROWS: readonly (readonly string[])[] = [
  ['maintain'],
  ['trust'],
  ['machines', 'faults', 'lifetime', 'kernel-ipvs', 'agent', 'reconcile', 'drain', 'schedulers', 'failover'],
  ['playbooks'],
  ['topologies'],
  ['apply-faults', 'doctor', 'top'],
  ['pinned', 'virtual-mac', 'upgrade'],
  ['ansible'],
  ['handover'],
  ['via-vip'],
  ['tunnels', 'connection-table'],
  ['ipv6'],
  ['migrate'],
  ['hostile', 'hostile-apply'],
  ['policy'],
  ['sync'],
  ['sctp'],
  ['udp'],
];

/** One case of every kind, for `npm test`. The others apply further topologies, send the agent again or reboot machines. */
const ALWAYS = [
  'machines',
  'faults',
  'kernel-ipvs',
  'agent',
  'reconcile',
  'drain',
  'schedulers',
  'failover',
  'hostile',
];

const LAB_ORDER = ROWS.flat();

export const SOAK_ONLY: readonly string[] = LAB_ORDER.filter((name) => !ALWAYS.includes(name));

/** The rows of these test files, by their names without `.test.ts`; a file that stands in none is a row by itself. */
export function rowsOf(names: readonly string[]): string[][] {
  const known = ROWS.map((row) => row.filter((name) => names.includes(name)));
  const others = names.filter((name) => !LAB_ORDER.includes(name)).map((name) => [name]);
  return [...known, ...others].filter((row) => row.length > 0);
}

export class LabOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return [...sorted.filter((file) => !isLab(file)), ...sorted.filter(isLab).sort((a, b) => placeOf(a) - placeOf(b))];
  }
}

function isLab({ project }: TestSpecification): boolean {
  return project.name === 'lab';
}

function placeOf({ moduleId }: TestSpecification): number {
  const place = LAB_ORDER.indexOf(basename(moduleId, '.test.ts'));
  return place < 0 ? LAB_ORDER.length : place;
}
