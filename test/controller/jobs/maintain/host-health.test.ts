import { expect, it } from 'vitest';
import { findHostProblem, toHealthSubject } from '../../../../src/controller/jobs/maintain/host-health.ts';
import type { CheckState } from '../../../../src/model/status/agent-state.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';

const CONFIG = loadExampleTopology('dr');
const FROM = new Map([['lb1', 100_000]]);

/** Returns the health problem of web1 according to lb1, `ms` after the first poll. */
function problemAfter(ms: number, checks: readonly Partial<CheckState>[], instance = {}): string | null {
  const check = {
    service: 'http',
    realserver: 'web1',
    check: 'http /index.html',
    verdict: 'up',
    since: 0,
    lastError: null,
  };
  const state = agentState({
    vrrp: { ...agentState().vrrp, instances: [instanceState(instance)] },
    at: 100_000 + ms,
    checks: checks.map((item) => ({ ...check, ...item }) as CheckState),
  });
  return findHostProblem(CONFIG, [{ director: 'lb1', state, silence: null }], toHealthSubject(CONFIG, 'web1'), FROM);
}

it('treats a realserver as healthy only if its checks passed after the wait began', () => {
  expect(problemAfter(0, [{}])).toBe('lb1 has no new check result yet');
  expect(problemAfter(8_000, [{}])).toBeNull();
  expect(problemAfter(500, [{ since: 100_400 }])).toBeNull();
  expect(problemAfter(8_000, [{ verdict: 'down' }])).toBe('check http /index.html is down on lb1');
  expect(problemAfter(8_000, [])).toBe('lb1 has not started checking it yet');
});

it('takes the time of the last run from an agent that reports it', () => {
  expect(problemAfter(500, [{ ranAt: 100_100 }])).toBeNull();
  expect(problemAfter(60_000, [{ ranAt: 99_900 }])).toBe('lb1 has no new check result yet');
  expect(problemAfter(60_000, [{ ranAt: null }])).toBe('lb1 has no new check result yet');
});

it('does not wait for the probes that a lame duck skips', () => {
  expect(problemAfter(8_000, [{ ranAt: 99_900 }], { state: 'BACKUP', lameDuckUntil: 900_000 })).toBeNull();
});

it('expects from each director only the checks of its own variant of a service', () => {
  const config = loadExampleTopology('per-director');
  const ask = (host: string, lb2Checks: readonly string[]) => {
    const views = Object.entries({ lb1: ['web1'], lb2: lb2Checks }).map(([director, realservers]) => {
      const passed = { service: 'http', verdict: 'up', since: 0, ranAt: 100_000, lastError: null };
      const checks = realservers.map((realserver) => ({ ...passed, realserver }) as CheckState);
      return { director, state: agentState({ director, at: 100_000, checks }), silence: null };
    });
    return findHostProblem(config, views, toHealthSubject(config, host), new Map());
  };
  expect([ask('web1', ['web2']), ask('web2', ['web2'])]).toEqual([null, null]);
  expect(ask('web2', [])).toBe('lb2 has not started checking it yet');
});
