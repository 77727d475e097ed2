/** Tests what the verification and `lvsctl doctor` say about blocks. */
import { expect, it } from 'vitest';
import { diagnoseBlocks } from '../../../../src/controller/judge/diagnose/client-rules.ts';
import { verifyBlocks } from '../../../../src/controller/judge/verify/block-state.ts';
import { storedConfig, webTopology } from '../../../agent/stored-config-fixture.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';

const { config } = storedConfig(webTopology({ ports: [1, 2] }));

/** @param networks - null for an agent that cannot block clients */
function view(director: string, networks: readonly string[] | null, error: string | null = null) {
  const entries = (networks ?? []).map((network) => ({ network, owner: 'ann', reason: null, since: 1, until: null }));
  const blocks = { entries, inSync: error === null, error, writeError: null };
  return { director, silence: null, state: agentState({ director, ...(networks === null ? {} : { blocks }) }) };
}

it.each([
  ['an ordinary block', [view('lb1', ['203.0.113.7']), view('lb2', ['203.0.113.7'])], []],
  ['an old agent without any block', [view('lb1', []), view('lb2', null)], []],
  ['an old agent beside a block', [view('lb1', ['203.0.113.7']), view('lb2', null)], ['state.blocks_unsupported lb2']],
  ['rules that cannot be removed', [view('lb1', [], 'nft timed out')], ['state.block_rules_failed lb1']],
  ['a block that contains a realserver', [view('lb1', ['127.0.0.0/24'])], ['state.block_too_wide null']],
])('judges %s', (_title, views, expected) => {
  expect(verifyBlocks(config, views).map(({ code, director }) => `${code} ${director}`)).toEqual(expected);
});

it('doctor names a block as a possible cause if its own connection gets no answer', () => {
  const hosts = [{ read: { facts: { agent: view('lb1', ['203.0.113.7']) } } }];
  const diagnose = (error: string | null) => diagnoseBlocks({ hosts, answers: [{ error }] } as never);
  expect(diagnose(null)).toMatchObject([{ severity: 'warning', message: expect.not.stringContaining('this machine') }]);
  expect(diagnose('timed out')).toMatchObject([
    { evidence: 'blocked: 203.0.113.7', message: expect.stringContaining('this machine') },
  ]);
});
