/** Runs every case in conformance/. LVSCTL_TEST_REWRITE=1 saves the actual outputs as the expected ones. */
import { describe, expect, it } from 'vitest';
import type { HmacDropReason } from '../../../../src/agent/vrrp/protocol/hmac-verification.ts';
import type { DropReason } from '../../../../src/agent/vrrp/protocol/packet-validation.ts';
import { play, readCases, rewrite } from './conformance-case.ts';

const CASES = readCases();

describe('conformance', () => {
  it.each(CASES.map((testCase) => [testCase.name, testCase] as const))('%s', (_name, testCase) => {
    const outputs = play(testCase);
    if (process.env['LVSCTL_TEST_REWRITE'] === '1') rewrite(testCase, outputs);
    else expect(outputs).toEqual(testCase.outputs);
  });

  it.each(CASES.map((testCase) => [testCase.name, testCase.setup] as const))(
    '%s cites its source',
    (_name, { rfc, asks, ours }) => {
      expect(rfc).toMatch(/^RFC (9568|5798|3768|2338|5227|4862) section \d+(\.\d+)*(, erratum \d+)?$|^none$/);
      expect(asks).toMatch(/^[A-Z].*\.$/);
      if (rfc === 'none') expect(ours).toMatch(/\.$/);
    },
  );
});

/**
 * The type forces a new drop reason to be listed here, and so to get a case. HMAC reasons need keys and clocks and are
 * tested separately.
 */
const REASONS: Readonly<Record<Exclude<DropReason, HmacDropReason>, true>> = {
  truncated: true,
  version: true,
  type: true,
  'no-addresses': true,
  length: true,
  interval: true,
  checksum: true,
  ttl: true,
  transport: true,
  'own-source': true,
  'unknown-source': true,
  'authentication-type': true,
  password: true,
  'version-mismatch': true,
  'interval-mismatch': true,
};

const TRANSITIONS = [
  'INIT -> BACKUP',
  'INIT -> MASTER',
  'INIT -> FAULT',
  'BACKUP -> INIT',
  'BACKUP -> MASTER',
  'BACKUP -> FAULT',
  'MASTER -> INIT',
  'MASTER -> BACKUP',
  'MASTER -> FAULT',
  'FAULT -> INIT',
  'FAULT -> BACKUP',
];

describe('the conformance cases', () => {
  const outputs = CASES.flatMap((testCase) => testCase.outputs);
  it('cover every drop reason', () => {
    const seen = outputs.flatMap(({ packet }) => packet?.replace(/^(dropped|foreign): /, '') ?? []);
    expect(Object.keys(REASONS).filter((reason) => !seen.includes(reason))).toEqual([]);
  });

  it('cover every state transition', () => {
    const seen = outputs.flatMap(({ effects }) => effects.map(String));
    expect(TRANSITIONS.filter((move) => !seen.includes(move))).toEqual([]);
  });
});
