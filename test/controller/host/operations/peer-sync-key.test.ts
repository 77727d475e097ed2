import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { OperationContext } from '../../../../src/controller/host/operations/host-operation-interface.ts';
import { peerSyncKeyOperation } from '../../../../src/controller/host/operations/peer-sync-key.ts';
import { renderForDisplay, renderForShell } from '../../../../src/controller/transport/shell/render-command.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { CONTEXT, freshFacts, runningAgent } from './host-facts-fixture.ts';

const [director] = buildDesiredHosts(loadExampleTopology('dr'));
const [alone] = buildDesiredHosts(loadExampleTopology('one-director'));
const SECRET = 'k1\nsecret\n';
const file = { secret: SECRET };

function planKey(currentKey: string | null, exchange: OperationContext['exchange'], desired = director) {
  const facts = freshFacts({ agent: runningAgent({ exchangeKey: currentKey }) });
  const outcome = peerSyncKeyOperation.decide(desired!, facts, { ...CONTEXT, exchange });
  if ('nothing' in outcome) return outcome.nothing;
  const changes = outcome.changes.map(({ sign, what, why }) => `${sign} ${what} (${why})`);
  return [...changes, ...outcome.commands.map(renderForDisplay)];
}

describe('peer sync key', () => {
  it.each<[string, string | null, OperationContext['exchange'], readonly string[] | string]>([
    ['is planned if it is missing', null, { id: null, file: null }, ['+ peer sync key (missing)']],
    [
      'is written if it is missing',
      null,
      { id: 'k1', file },
      ['+ peer sync key (missing)', 'write /var/lib/lvs-agent/exchange.key (mode 0600, ***)'],
    ],
    [
      'replaces a different key and keeps a copy of it',
      'k0',
      { id: 'k1', file },
      [
        '~ peer sync key (differs from the key on the other directors)',
        'cp /var/lib/lvs-agent/exchange.key /var/lib/lvs-agent/exchange.key.former',
        'write /var/lib/lvs-agent/exchange.key (mode 0600, ***)',
      ],
    ],
    ['is unchanged if it is correct', 'k1', { id: 'k1', file }, 'the key matches the other directors'],
    [
      'is not created while a director is unreachable',
      null,
      null,
      'the key cannot be created until all directors are reachable',
    ],
  ])('%s', (_title, currentKey, exchange, expected) => {
    expect(planKey(currentKey, exchange)).toEqual(expected);
  });

  it('is not needed with a single director', () => {
    expect(planKey(null, { id: 'k1', file }, alone)).toBe('no other director');
  });

  it('is never sent as a command-line argument', () => {
    const facts = freshFacts({ agent: runningAgent({ exchangeKey: null }) });
    const outcome = peerSyncKeyOperation.decide(director!, facts, { ...CONTEXT, exchange: { id: 'k1', file } });
    const commands = 'commands' in outcome ? outcome.commands : [];
    expect(commands.map((command) => command.kind)).toEqual(['write']);
    expect(commands.map(renderForShell).join()).toContain(SECRET);
  });
});
