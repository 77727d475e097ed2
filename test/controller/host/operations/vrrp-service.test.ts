import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import {
  findVrrpRestartReason,
  listVrrpUnitWarnings,
} from '../../../../src/controller/host/operations/vrrp-service.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { agentState, instanceState } from '../facts/agent-state-fixture.ts';
import { CONTEXT, convergedFacts, runningAgent } from './host-facts-fixture.ts';

const changeSetting = (unit) => unit.replace('ProtectSystem=strict', 'ProtectSystem=full');
const changeCommandLine = (unit) => unit.replace(' --in-turn', '');
const unchanged = (unit) => unit;

function decide({
  cluster = 'dr',
  roles = ['MASTER'],
  edit = changeSetting,
  stale = false,
  release = 'bb',
  alive = true,
}) {
  const desired = buildDesiredHosts(loadExampleTopology(cluster)).find(({ director }) => director)!;
  const converged = convergedFacts(desired);
  const unit = converged.files[MANAGED_PATHS.vrrpUnit]!;
  const vrrp = { ...agentState().vrrp, alive, release, instances: roles?.map((state) => instanceState({ state })) };
  const facts = {
    ...converged,
    files: { ...converged.files, [MANAGED_PATHS.vrrpUnit]: { ...unit, content: edit(unit.content) } },
    units: { ...converged.units, 'lvs-vrrp.service': { active: true, enabled: false, stale } },
    agent: runningAgent({ state: roles && agentState({ vrrp }) }),
  };
  return {
    verb: findVrrpRestartReason(desired, facts, CONTEXT)?.verb ?? null,
    warnings: messagesOf(listVrrpUnitWarnings(desired, facts, CONTEXT)),
  };
}

describe('a changed lvs-vrrp.service', () => {
  it.each([
    ['on a MASTER', {}, null],
    ['on the MASTER of one of two instances', { roles: ['BACKUP', 'MASTER'] }, null],
    ['if the role is unknown', { roles: null }, null],
    ['after the file was written', { edit: unchanged, stale: true }, null],
    ['on a MASTER, which loads a new release', { release: 'aa' }, 'reload'],
  ])('waits with a warning %s', (_when, situation, verb) => {
    expect(decide(situation)).toEqual({ verb, warnings: [expect.stringContaining('keeps its old systemd settings')] });
  });

  it.each([
    ['on a BACKUP', { roles: ['BACKUP', 'FAULT'] }],
    ['on a former MASTER', { roles: ['BACKUP'], edit: unchanged, stale: true }],
    ['on the only director', { cluster: 'one-director' }],
    ['if the process does not respond', { alive: false }],
    ['if the command line changes', { edit: changeCommandLine }],
  ])('is restarted %s', (_when, situation) => {
    expect(decide(situation)).toEqual({ verb: 'restart', warnings: [] });
  });
});

it('leaves an unchanged lvs-vrrp.service on a MASTER alone', () => {
  expect(decide({ edit: unchanged })).toEqual({ verb: null, warnings: [] });
});
