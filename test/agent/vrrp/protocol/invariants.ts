/** Invariants that must hold for a router after every event, mainly that each state runs exactly its own timers. */
import type { Instance } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import type { Router } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import { nextDeadlineMs } from './router-queries.ts';

/** Describes the first violated invariant, or returns undefined. */
export function findBrokenInvariant(router: Router): string | undefined {
  for (const [name, instance] of Object.entries(router.instances)) {
    const broken = RULES.find(({ holds }) => !holds(instance));
    if (broken !== undefined) return `${name}: ${broken.rule}: ${JSON.stringify({ ...instance, setup: undefined })}`;
  }
  const groups = Map.groupBy(Object.values(router.instances), ({ setup }) => setup.syncGroup);
  for (const [group, members] of groups) {
    const masters = members.filter(isMaster);
    const staying = masters.filter(({ handingOver }) => handingOver === null).length;
    if (group !== null && staying > 0 && masters.length < members.length)
      return `only some members of sync group ${group} are MASTER`;
  }
  return undefined;
}

const isMaster = ({ state }: Instance): boolean => state === 'MASTER';
const isBackup = ({ state }: Instance): boolean => state === 'BACKUP';

const isLeaving = ({ handingOver }: Instance): boolean => handingOver !== null && handingOver.towards !== 'BACKUP';

const RULES: readonly { readonly rule: string; readonly holds: (instance: Instance) => boolean }[] = [
  {
    rule: 'all MASTER timers run in MASTER, and none in other states',
    holds: (instance) =>
      [instance.advertAtMs, instance.addressRefreshAtMs, instance.lastAdvertMs].every(
        (atMs) => (atMs !== null) === isMaster(instance),
      ) &&
      (isMaster(instance) || (instance.announceAtMs.length === 0 && instance.announceRefreshAtMs === null)),
  },
  {
    rule: 'only a BACKUP runs the master_down timer or waits for its sync group, and it does exactly one of the two',
    holds: (instance) =>
      isBackup(instance)
        ? (instance.masterDownAtMs !== null) !== instance.wantsMaster &&
          (!instance.wantsMaster || instance.setup.syncGroup !== null)
        : instance.masterDownAtMs === null && !instance.wantsMaster,
  },
  { rule: 'a MASTER holds its addresses', holds: (instance) => !isMaster(instance) || instance.holdsAddresses },
  {
    rule: 'a running instance has faults if and only if it is in FAULT, except during a hand-over',
    holds: (instance) =>
      instance.state === 'INIT' || instance.faults.length > 0 === (instance.state === 'FAULT') || isLeaving(instance),
  },
  {
    rule: 'only a MASTER hands over, a MASTER is never a lame duck, and only a BACKUP waits for a relay',
    holds: (instance) =>
      (instance.handingOver === null || isMaster(instance)) &&
      (instance.lameDuck === null || !isMaster(instance)) &&
      (instance.relay === null || isBackup(instance)),
  },
  {
    rule: 'a MASTER knows no other MASTER and has not yielded',
    holds: (instance) => !isMaster(instance) || (instance.master === null && !instance.yielded),
  },
  {
    rule: 'announcement times are in ascending order',
    holds: ({ announceAtMs }) => announceAtMs.every((atMs, index) => atMs >= (announceAtMs[index - 1] ?? atMs)),
  },
  {
    rule: 'every time is a finite number or null',
    holds: (instance) =>
      Object.entries(instance).every(([key, value]) => !key.endsWith('Ms') || [value].flat().every(isTime)),
  },
];

function isTime(value: unknown): boolean {
  return value === null || Number.isFinite(value);
}

/** Whether no timer is set although an instance in BACKUP or MASTER needs one. */
export function isStuckWithoutTimer(router: Router, nowMs: number): boolean {
  const waits = Object.values(router.instances).some(
    (instance) => isMaster(instance) || (isBackup(instance) && !instance.wantsMaster),
  );
  return waits && nextDeadlineMs(router, nowMs) === null;
}
