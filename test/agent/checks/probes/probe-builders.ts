/** Builds checks and probes for tests, with defaults for everything that a test does not set. */

import type { ProbeSpec } from '../../../../src/agent/checks/health/probes-from-config.ts';
import { createProbeFactory, type Probe } from '../../../../src/agent/checks/probes/probe-factory.ts';
import type { HttpExpectation } from '../../../../src/model/config/checks/http.ts';
import type { CheckTiming } from '../../../../src/model/config/checks/shared-keys.ts';
import type { CheckConfig } from '../../../../src/model/config/health-check.ts';
import { FakeProbeSockets } from '../../kernel/fakes/fake-probe-sockets.ts';
import { FakeTcpConnector } from '../../kernel/fakes/fake-tcp-connector.ts';

export const TIMING: CheckTiming = {
  intervalMs: 5_000,
  timeoutMs: 2_000,
  retries: 2,
  retryDelayMs: 1_000,
  rise: 2,
  warmupMs: 5_000,
};

const TARGET = { address: null, port: null, from: null, mark: null, via: 'rip' } as const;

const EXPECTATION: HttpExpectation = {
  path: '/',
  host: null,
  method: 'GET',
  headers: {},
  status: [[200, 299]],
  md5: null,
  sha256: null,
  body: null,
};

export function buildCheck(
  check: { kind: CheckConfig['kind']; readonly [option: string]: unknown },
  timing: Partial<CheckTiming> = {},
): CheckConfig {
  const expectation = check.kind === 'http' || check.kind === 'https' ? EXPECTATION : {};
  const tls = check.kind === 'https' ? { sni: null, verify: true, expiresWithinMs: null } : {};
  return { ...expectation, ...tls, ...check, timing: { ...TIMING, ...timing }, target: TARGET } as CheckConfig;
}

export function buildSpec(check: CheckConfig, port: number, address = '127.0.0.1'): ProbeSpec {
  return { key: 'k', check, address, port, timing: check.timing };
}

/** Creates probes for tests that need neither datagrams nor scripts. */
export const createTestProbe: (spec: ProbeSpec) => Probe = createProbeFactory({
  streams: new FakeTcpConnector(),
  sockets: new FakeProbeSockets(),
  runScript: () => Promise.resolve({ exitCode: null, problem: 'there are no scripts here' }),
});
