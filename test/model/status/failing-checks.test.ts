import { expect, it } from 'vitest';
import type { CheckState } from '../../../src/model/status/agent-state.ts';
import { buildFailingCheckRows } from '../../../src/model/status/failing-checks.ts';
import { agentState } from '../../controller/host/facts/agent-state-fixture.ts';

const SINCE = Date.UTC(2026, 10, 21, 11, 0, 0);
const check = (realserver: string, change: Partial<CheckState> = {}): CheckState => ({
  service: 'http',
  realserver,
  check: `tcp ${realserver}:80`,
  verdict: 'up',
  since: SINCE,
  lastError: null,
  latencyMs: null,
  ...change,
});
const refused = { verdict: 'down', lastError: 'connection refused' } as const;

it('lists each failing check with its directors and the earliest failure time', () => {
  const views = [
    { director: 'lb1', state: agentState({ checks: [check('web1', refused), check('web2', refused), check('web3')] }) },
    { director: 'lb2', state: agentState({ checks: [check('web1', { ...refused, since: SINCE - 2_000 })] }) },
    { director: 'lb3', state: null },
  ];
  expect(buildFailingCheckRows(views).slice(1)).toEqual([
    ['web1', 'http', 'all directors', '2026-11-21 10:59:58', 'tcp web1:80', 'connection refused'],
    ['web2', 'http', 'lb1', '2026-11-21 11:00:00', 'tcp web2:80', 'connection refused'],
  ]);
});
