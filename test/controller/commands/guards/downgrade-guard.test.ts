import { expect, it } from 'vitest';
import { applyCommand } from '../../../../src/controller/commands/apply/command.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { loadConfig } from '../../judge/verify/director-views.ts';
import { runSimulatedCommand, TOPOLOGY } from '../simulated-command.ts';

/** Runs apply without --yes, so that it ends at the confirmation if no guard stops it earlier. */
async function applyToUnreadableAgent(...flags) {
  const cluster = new SimulatedCluster();
  cluster.host('lb1').addresses.add('10.77.1.11/24 dev eth1');
  cluster.host('lb2').addresses.add('10.77.1.12/24 dev eth1');
  await cluster.apply(loadConfig(TOPOLOGY));
  Object.assign(cluster.host('lb1').state, { checks: 'moved' });
  return runSimulatedCommand(applyCommand(), async ({ name }) => cluster.host(name).connection(), ...flags);
}

it('apply refuses to replace an agent whose state is unreadable', async () => {
  await expect(applyToUnreadableAgent()).rejects.toMatchObject({
    code: 3,
    message: expect.stringContaining('nothing was changed: lvsctl cannot read the state of the agent on lb1'),
    hints: expect.arrayContaining(['to replace these agents anyway, add --allow-downgrade']),
  });
});

it('apply --allow-downgrade goes on to the confirmation', async () => {
  await expect(applyToUnreadableAgent('--allow-downgrade')).rejects.toThrow('whether to continue');
});
