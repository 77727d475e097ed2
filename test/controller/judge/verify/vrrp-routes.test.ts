import { expect, it } from 'vitest';
import { verifyState } from '../../../../src/controller/judge/verify/state-verification.ts';
import { judgeVerification } from '../../../../src/controller/judge/verify/verdict.ts';
import { loadConfig, view } from './director-views.ts';

const config = loadConfig();
const ROUTE = '198.51.100.0/24 via 10.7.0.1';

function verify(error: string | null) {
  const views = [
    view('lb1', { instance: { routes: { [ROUTE]: { isPresent: error === null, error } } } }),
    view('lb2', { instance: { routes: { [ROUTE]: { isPresent: false, error: null } } } }),
  ];
  return judgeVerification(config, { findings: verifyState(config, views), views });
}

it('passes if only the MASTER has a route', () => {
  expect(verify(null)).toEqual({ passed: true, findings: [] });
});

it('fails if the MASTER cannot add a route', () => {
  const error = `cannot add route ${ROUTE}: ENETUNREACH`;
  expect(verify(error)).toMatchObject({
    passed: false,
    findings: [{ code: 'state.route_missing', director: 'lb1', message: expect.stringContaining(error) }],
  });
});
