/**
 * A seeded sequence of operator actions under steady traffic. After every command, whether it succeeded or was refused,
 * a client on another network must reach exactly the expected realservers, and one host must answer ARP for each VIP.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import { eventually } from '../wait.ts';
import { findArpResponders, findVipOwners } from './cluster-commands.ts';
import { enableFarClients, startFarRequests } from './far-client.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';
import {
  type ClusterModel,
  INITIAL_CLUSTER,
  listServingRealservers,
  listVips,
  MAIN_VIP,
  renderTopology,
  type TopologyModel,
} from './operator/cluster-model.ts';
import { type PlannedAction, planActions } from './operator/plan-actions.ts';

const lab = labForTests();
const ACTIONS = await planActions(12, inject('seed'));
const REQUEST_TIMEOUT_MS = 5_000;
/** A killed run holds the cluster lock until its shells on the directors have ended. */
const LOCK_WAIT = ['--lock-wait', '60s'];

let folder = '';
let hasFailed = false;
const generations = new Map<string, number>();

const topologyFile = () => join(folder, 'topology.yaml');
const start = (args: string[]) => startLvsctl(lab(), [...args, '-t', topologyFile()], join(folder, 'inventory.yaml'));

function requestFromFarClient(vip: string, plan = {}) {
  return startFarRequests(lab(), `http://${vip}/`, { timeoutMs: REQUEST_TIMEOUT_MS, ...plan });
}

async function recordGeneration(topology: TopologyModel) {
  const { directors } = JSON.parse((await start(['status', '--json']).ended).stdout);
  generations.set(renderTopology(topology), directors[0].state.config.generation);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-random-'));
  const inventory = await readFile(lab().paths.inventory, 'utf8');
  await writeFile(join(folder, 'inventory.yaml'), inventory.replace(/^( +web\d)(: .*)$/gm, '$1$2\n$1-new$2'));
  await enableFarClients(lab());
  await writeFile(topologyFile(), renderTopology(INITIAL_CLUSTER.topology));
  const { exitCode, stderr } = await start(['apply', '--yes']).ended;
  expect(exitCode, stderr).toBe(0);
  await recordGeneration(INITIAL_CLUSTER.topology);
}, 600_000);

afterAll(() => rm(folder, { recursive: true, force: true }));

async function buildCommand({ operation }: PlannedAction) {
  switch (operation.type) {
    case 'apply':
      await writeFile(topologyFile(), renderTopology(operation.topology));
      return ['apply', '--yes', ...LOCK_WAIT];
    case 'rollback': {
      const generation = String(generations.get(renderTopology(operation.topology)));
      return ['rollback', generation, '--yes', '--allow-removals', '1', ...LOCK_WAIT];
    }
    case 'failover': {
      const [master] = await findVipOwners(lab(), MAIN_VIP);
      return ['failover', '--to', master === 'lb1' ? 'lb2' : 'lb1', '--yes', '--no-wait'];
    }
    default:
      return [operation.type, operation.realserver];
  }
}

async function runCommand(action: PlannedAction) {
  const { operation, killAfterMs, after } = action;
  const command = await buildCommand(action);
  if (killAfterMs !== null) {
    const first = start(command);
    await Promise.race([first.ended, pause(killAfterMs)]);
    first.kill();
    await first.ended;
  }
  const { exitCode, stdout, stderr } = await start(command).ended;
  expect(exitCode, stdout + stderr).toBe(operation.mustBeRefused ? 3 : 0);
  // after a refusal or a rollback, the operator makes the file match the cluster again
  await writeFile(topologyFile(), renderTopology(after.topology));
  if (after.topology !== action.before.topology) await recordGeneration(after.topology);
}

/** A reboot is no lvsctl command, so the cluster gets time to recover by itself. */
async function rebootAndRecover({ operation, after }: PlannedAction) {
  await reboot(lab(), operation.machine);
  const isRecovered = ({ state }) =>
    state?.vrrp.instances.every((instance) => ['MASTER', 'BACKUP'].includes(instance.state)) &&
    state.checks.length > 0 &&
    state.checks.every(({ verdict }) => verdict === 'up');
  await eventually(
    async () => JSON.parse((await start(['status', '--json']).ended).stdout).directors,
    (directors) => directors.every(isRecovered),
    90_000,
  );
  await eventually(
    () => findAnsweringMachines(after, MAIN_VIP),
    (machines) => machines.join() === listServingMachines(after).join(),
    30_000,
  );
}

function listServingMachines(cluster: ClusterModel) {
  return listServingRealservers(cluster)
    .map(({ machine }) => machine)
    .sort();
}

/** Returns the machines that answered, and the causes of any failed requests. */
async function findAnsweringMachines(cluster: ClusterModel, vip: string) {
  // the steady traffic takes some of the scheduler's turns, so one round of the weights is not enough
  const count = 8 * listServingRealservers(cluster).reduce((sum, { weight }) => sum + weight, 0);
  const { servers, causes } = await requestFromFarClient(vip, { count, intervalMs: 10 }).report;
  return [...Object.keys(servers), ...Object.keys(causes)].sort();
}

async function expectServed(cluster: ClusterModel) {
  for (const { vip } of cluster.topology.services)
    expect(await findAnsweringMachines(cluster, vip), `requests for ${vip}`).toEqual(listServingMachines(cluster));
  await Promise.all(
    listVips(cluster.topology).map(async (vip) =>
      expect(await findArpResponders(lab(), vip), `ARP responders for ${vip}`).toHaveLength(1),
    ),
  );
}

/** A reboot, a change of the mode and a failover in NAT may each cost the requests that are in flight. */
function mayLoseRequests({ kind, before, after }: PlannedAction) {
  const { mode } = before.topology;
  return kind === 'reboot' || mode !== after.topology.mode || (kind === 'failover' && mode === 'nat');
}

for (const [index, action] of ACTIONS.entries()) {
  const killed = action.killAfterMs === null ? '' : `, killed after ${action.killAfterMs} ms and run again`;
  it(`serves the expected realservers after action ${index + 1}: ${action.title}${killed}`, async ({ skip }) => {
    skip(hasFailed, 'the cluster no longer matches the model after an earlier failure');
    const traffic = requestFromFarClient(MAIN_VIP, { intervalMs: 100 });
    try {
      await traffic.until(({ succeeded }) => succeeded > 0, 30_000);
      await (action.kind === 'reboot' ? rebootAndRecover(action) : runCommand(action));
      await expectServed(action.after);
    } catch (error) {
      hasFailed = true;
      throw error;
    } finally {
      const { causes } = await traffic.stop();
      if (!mayLoseRequests(action)) expect.soft(causes, 'failed requests during the action').toEqual({});
    }
  });
}
