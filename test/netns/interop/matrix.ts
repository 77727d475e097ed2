/** The interoperability matrix: every combination of the axes, and the reasons for excluding impossible ones. */
import type { Family } from '../../../src/model/address.ts';

export const AXES = {
  peer: ['keepalived', 'FRR'],
  version: [2, 3],
  family: [4, 6],
  transport: ['multicast', 'unicast'],
  master: ['us', 'them'],
  scenario: [
    'crash',
    'clean stop',
    'priority change',
    'preemption',
    'wrong authentication',
    'VRID clash',
    'interval mismatch',
  ],
} as const;

export interface InteropCase {
  readonly peer: 'keepalived' | 'FRR';
  readonly version: 2 | 3;
  readonly family: Family;
  readonly transport: 'multicast' | 'unicast';
  /** The side that is MASTER when the scenario begins. */
  readonly master: 'us' | 'them';
  readonly scenario: (typeof AXES)['scenario'][number];
}

/** Reasons for not running a combination. The first one that applies is reported. */
const EXCLUSIONS: readonly (readonly [reason: string, applies: (testCase: InteropCase) => boolean])[] = [
  ['version 2 carries IPv4 only (RFC 3768 section 5.3.9)', ({ version, family }) => version === 2 && family === 6],
  ['FRR supports only multicast', ({ peer, transport }) => peer === 'FRR' && transport === 'unicast'],
  [
    'version 3 has no authentication (RFC 9568 section 9)',
    ({ version, scenario }) => version === 3 && scenario === 'wrong authentication',
  ],
  [
    'FRR has no authentication (RFC 3768 section 5.3.6: removed)',
    ({ peer, scenario }) => peer === 'FRR' && scenario === 'wrong authentication',
  ],
];

const ALL_COMBINATIONS: readonly InteropCase[] = AXES.scenario.flatMap((scenario) =>
  AXES.master.flatMap((master) =>
    AXES.peer.flatMap((peer) =>
      AXES.version.flatMap((version) =>
        AXES.family.flatMap((family) =>
          AXES.transport.map((transport) => ({ peer, version, family, transport, master, scenario })),
        ),
      ),
    ),
  ),
);

function findExclusionReason(testCase: InteropCase): string | undefined {
  return EXCLUSIONS.find(([, applies]) => applies(testCase))?.[0];
}

export const INTEROP_CASES: readonly InteropCase[] = ALL_COMBINATIONS.filter(
  (testCase) => findExclusionReason(testCase) === undefined,
);

/** The combinations that are not run, each with its reason. */
export const EXCLUDED_CASES: readonly (readonly [testCase: InteropCase, reason: string])[] = ALL_COMBINATIONS.flatMap(
  (testCase) => {
    const reason = findExclusionReason(testCase);
    return reason === undefined ? [] : [[testCase, reason] as const];
  },
);

/**
 * Picks one case for each scenario and initial MASTER, rotating through the peers and protocol settings.
 * @param seed - the starting offset of the rotation
 */
export function sampleCases(seed: number): InteropCase[] {
  const kinds = AXES.scenario.flatMap((scenario) => AXES.master.map((master) => ({ scenario, master })));
  return kinds.flatMap(({ scenario, master }, index) => {
    const matching = INTEROP_CASES.filter((testCase) => testCase.scenario === scenario && testCase.master === master);
    return matching[(index + seed) % matching.length] ?? [];
  });
}

export function formatCaseName({ peer, version, family, transport, master, scenario }: InteropCase): string {
  return `${scenario}: ${master === 'us' ? `we are MASTER, ${peer} is BACKUP` : `${peer} is MASTER, we are BACKUP`} (version ${version}, IPv${family}, ${transport})`;
}
