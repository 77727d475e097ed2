import { describe, expect, it } from 'vitest';
import { agentState as parse } from '../../../src/model/status/agent-state.ts';
import { buildVrrpRows } from '../../../src/model/status/status-tables.ts';
import { describeHmacState, formatHmacAlarms } from '../../../src/model/status/vrrp-hmac-status.ts';
import { agentState, instanceState } from '../../controller/host/facts/agent-state-fixture.ts';

const hmac = { mode: 'enforce', keyId: 9, signsWith: 9, agreed: true, settled: true, formerAt: null } as const;

describe('HMAC descriptions', () => {
  it.each([
    [null, []],
    [undefined, []],
    [hmac, ['hmac enforce, key 9']],
    [{ ...hmac, settled: false }, ['hmac enforce, key 9: the previous settings are still accepted for a short time']],
    [
      { ...hmac, signsWith: 7, agreed: false, settled: false },
      ['hmac enforce, key 9: signing with key 7 until all directors have this configuration'],
    ],
    [
      { ...hmac, signsWith: null, agreed: false, settled: false },
      ['hmac enforce, key 9: sending unsigned advertisements until all directors have this configuration'],
    ],
    [
      { ...hmac, mode: 'off' as const, keyId: null, agreed: false, settled: false },
      ['disabling hmac: signing with key 9 until all directors have this configuration'],
    ],
  ])('%o', (state, expected) => {
    expect(describeHmacState({ hmac: state })).toEqual(expected);
  });

  it('appear in the VRRP table next to the cause', () => {
    const state = agentState({
      vrrp: { alive: true, latenessMs: { last: 0, worst: 0 }, instances: [instanceState({ hmac })] },
    });
    expect(buildVrrpRows([{ director: 'lb1', state, silence: null }])[1]?.at(-1)).toBe(
      `${instanceState().cause}; hmac enforce, key 9`,
    );
  });

  it('are optional in the schema, for older agents', () => {
    for (const more of [{ hmac }, { hmac: null }, {}]) {
      const state = agentState({
        vrrp: { alive: true, latenessMs: { last: 0, worst: 0 }, instances: [instanceState(more)] },
      });
      expect(parse.parse(state).vrrp.instances[0]?.hmac).toEqual('hmac' in more ? more.hmac : undefined);
    }
  });
});

describe('rejected advertisements', () => {
  const at = 1_795_253_965_697;
  const instance = instanceState({
    dropped: { 'hmac-missing': 40, 'hmac-wrong': 2, ttl: 7 },
    lastDropped: {
      'hmac-missing': { source: '10.9.0.2', at: at - 3_000 },
      'hmac-wrong': { source: '10.9.0.2', at: at - 61_000 },
      ttl: { source: '10.9.0.7', at },
    },
  });

  it('raise an alarm with the source address for one minute', () => {
    expect(formatHmacAlarms([instance], at)).toEqual([
      'public is dropping advertisements that are not signed (40 dropped, the last from 10.9.0.2)',
    ]);
  });

  it('have a description for each reason', () => {
    for (const reason of ['missing', 'malformed', 'unknown-key', 'wrong', 'stale', 'replayed']) {
      const lastDropped = { [`hmac-${reason}`]: { source: '10.9.0.2', at } };
      expect(formatHmacAlarms([instanceState({ lastDropped })], at)).toHaveLength(1);
    }
  });
});
