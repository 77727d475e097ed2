/** Plans a failover: which VRRP instances move between which directors, or why the failover is refused. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import type { Finding } from '../../../model/finding.ts';
import type { AgentState, InstanceState } from '../../../model/status/agent-state.ts';
import { type DirectorView, isRead, isUnread } from '../../../model/status/director-view.ts';
import { AGENT_HOLD_OWNER } from '../../../model/status/master-role-blocked-alarm.ts';
import { formatInstanceNames } from '../../judge/verify/path-finding.ts';
import { type Verification, verifyState } from '../../judge/verify/state-verification.ts';
import { findTargetObjections } from '../../judge/verify/target-objections.ts';
import { batchMoves } from './batch-moves.ts';
import { classifyConnections } from './connection-caveats.ts';
import type { FailoverMove } from './failover-move.ts';

export interface FailoverRequest {
  /**
   * The VRRP instance or instances to move. If null, the choice depends on the other fields:
   * - With `back`, all instances move.
   * - With `to`, all instances that the director named in `to` runs move.
   * - With neither field, the topology must have only one instance or sync group.
   */
  readonly instance: string | readonly string[] | null;
  readonly to: string | null;
  readonly back: boolean;
  /** Whether to accept a target that serves the clients worse than the current MASTER. */
  readonly force?: boolean;
}

export interface FailoverPlan {
  readonly moves: readonly FailoverMove[];
  /** One message for each instance whose MASTER is already the requested director. */
  readonly notes: readonly string[];
}

/** Thrown when a failover is not possible. */
export class FailoverRefusedError extends Error {
  override name = 'FailoverRefusedError';
  readonly hints: readonly string[];
  /** True if the arguments are wrong, false if the state of the cluster prevents the failover. */
  readonly isUsage: boolean;

  constructor(message: string, hints: readonly string[] = [], isUsage = false) {
    super(message);
    this.hints = hints;
    this.isUsage = isUsage;
  }
}

/** Thrown when the target of a failover would serve the clients worse than the current MASTER. */
export class UnfitTargetError extends FailoverRefusedError {
  override name = 'UnfitTargetError';

  constructor(
    { instances, from, to }: Pick<FailoverMove, 'instances' | 'from' | 'to'>,
    objections: readonly Finding[],
  ) {
    const causes = [...new Set(objections.map(({ message }) => message))].slice(0, MAX_QUOTED_OBJECTIONS);
    super(
      `failover of ${formatInstanceNames(instances)} refused, ${from} stays MASTER because ${to} cannot serve the clients: ${causes.join('; ')}`,
      [...new Set(objections.slice(0, MAX_QUOTED_OBJECTIONS).flatMap(({ hints }) => hints))],
    );
  }
}

const MAX_QUOTED_OBJECTIONS = 3;

/**
 * Decides which VRRP instances move between which directors.
 * @throws FailoverRefusedError
 */
export function planFailover(config: Config, views: readonly DirectorView[], request: FailoverRequest): FailoverPlan {
  validateFailoverRequest(config, request);
  requireAllDirectors(views);
  const instanceGroups = selectGroups(config, request);
  const findings = request.force ? [] : verifyState(config, views);
  const planned = instanceGroups.map((group) => planGroup(config, { findings, views }, group, request));
  return {
    moves: batchMoves(planned.filter((item) => typeof item !== 'string')),
    notes: planned.filter((candidate) => typeof candidate === 'string'),
  };
}

type InstanceGroup = readonly InstanceConfig[];

/** @throws FailoverRefusedError if a director is unread, because it may be MASTER */
export function requireAllDirectors(views: readonly DirectorView[]): void {
  for (const { director, silence, foreign } of views.filter(isUnread))
    throw foreign ? createUnmanagedError(director, foreign.program) : createUnresponsiveError(director, silence);
}

function createUnresponsiveError(director: string, silence: string): FailoverRefusedError {
  return new FailoverRefusedError(`failover requires all directors, but ${director} is not responding: ${silence}`, [
    'to fail over anyway, run on the MASTER: lvs-agent ctl failover INSTANCE',
  ]);
}

function createUnmanagedError(director: string, program: string): FailoverRefusedError {
  return new FailoverRefusedError(`${director} still runs ${program}, which lvsctl cannot control`, [
    `run lvsctl migrate ${director} first, or run on the MASTER: lvs-agent ctl failover INSTANCE`,
  ]);
}

/**
 * Validates the request against the topology, without contacting any host.
 * @throws FailoverRefusedError
 */
export function validateFailoverRequest(config: Config, request: FailoverRequest): void {
  validateNames(config, request);
  selectGroups(config, request);
}

function validateNames({ instances, directors, bgp }: Config, { instance, to }: FailoverRequest): void {
  const announced = bgp?.announcements.find(({ name }) => instances.length === 0 || [instance].flat().includes(name));
  if (announced !== undefined && !instances.some(({ name }) => name === announced.name)) {
    const hint = 'to take a director out, run lvsctl withdraw DIRECTOR';
    throw new FailoverRefusedError(`${announced.name} is announced by BGP, and has no MASTER to move`, [hint], true);
  }
  if (instances.length === 0) throw new FailoverRefusedError('the topology has no VRRP instance', [], true);
  const names = instances.map(({ name }) => name);
  const unknown = [instance ?? []].flat().find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new FailoverRefusedError(`unknown VRRP instance ${unknown}`, [`valid names: ${names.join(', ')}`], true);
  if (to !== null && !directors.some(({ name }) => name === to)) {
    const known = directors.map(({ name }) => name).join(', ');
    throw new FailoverRefusedError(`unknown director ${to}`, [`valid names: ${known}`], true);
  }
}

/** Groups the instances by sync group, in topology order. An instance outside any sync group is a group of one. */
function groupInstances({ instances, syncGroups }: Config): InstanceGroup[] {
  const groups = syncGroups.map(({ members }) => instances.filter(({ name }) => members.includes(name)));
  return instances.flatMap((instance) => {
    const group = groups.find((members) => members.includes(instance)) ?? [instance];
    return group[0] === instance ? [group] : [];
  });
}

export function selectGroups(config: Config, { instance, to, back }: FailoverRequest): InstanceGroup[] {
  const instanceGroups = groupInstances(config);
  const wanted = new Set([instance].flat());
  if (instance !== null) return instanceGroups.filter((group) => group.some(({ name }) => wanted.has(name)));
  if (back) return instanceGroups;
  if (to !== null) return instanceGroups.filter((group) => group.every((item) => runsInstance(item, to)));
  if (instanceGroups.length === 1) return instanceGroups;
  const names = config.instances.map(({ name }) => name).join(', ');
  throw new FailoverRefusedError(
    `there are ${instanceGroups.length} instances or sync groups: specify which one to move`,
    [`valid names: ${names}`],
    true,
  );
}

function runsInstance({ speakers }: InstanceConfig, director: string): boolean {
  return speakers.some((speaker) => speaker.director === director);
}

function canBecomeMaster(group: InstanceGroup, director: string): boolean {
  return group.some((config) => runsInstance(config, director));
}

/**
 * Plans the failover of one instance or sync group. Returns the planned move, or a note that explains why no move is
 * needed.
 */
function planGroup(
  config: Config,
  verification: Verification,
  group: InstanceGroup,
  { to, back }: FailoverRequest,
): FailoverMove | string {
  const states = new Map(verification.views.filter(isRead).map(({ director, state }) => [director, state]));
  const names = group.map(({ name }) => name);
  const from = findMaster(group, states);
  const findObjections = (director: string) =>
    findTargetObjections(config, { instances: names, from, to: director }, verification);
  const isFit = (director: string): boolean => findObjections(director).length === 0;
  const target =
    to ?? (back ? group[0]?.speakers[0]?.director : undefined) ?? chooseSuccessor(group, states, from, isFit);
  if (target === from) return `${target} is already MASTER of ${names.join(' and ')}`;
  if (!isFit(target)) throw new UnfitTargetError({ instances: names, from, to: target }, findObjections(target));
  for (const instance of group) checkSuccessor(instance, states, from, target);
  return {
    instances: names,
    from,
    to: target,
    others: [...states.keys()].filter((name) => name !== from && name !== target && canBecomeMaster(group, name)),
    ...classifyConnections(config, group),
  };
}

function findMaster(group: InstanceGroup, states: ReadonlyMap<string, AgentState>): string {
  const masters = group.map(({ name }) =>
    [...states].filter(([, state]) => findInstance(state, name)?.state === 'MASTER').map(([director]) => director),
  );
  for (const [index, found] of masters.entries()) {
    const name = group[index]?.name ?? '';
    if (found.length === 0)
      throw new FailoverRefusedError(`no director is MASTER of ${name}, so there is nothing to hand over`);
    if (found.length > 1)
      throw new FailoverRefusedError(`${name} has ${found.length} MASTERs: ${found.join(' and ')}`, [
        "they do not receive each other's advertisements; check the network between them",
      ]);
  }
  const [master, ...more] = new Set(masters.flat());
  if (master === undefined || more.length > 0) {
    const names = group.map(({ name }) => name).join(' and ');
    throw new FailoverRefusedError(`${names} are in one sync group but currently have different MASTERs`, [
      'try again in a moment',
    ]);
  }
  return master;
}

/**
 * Chooses the next MASTER: the BACKUP with the highest priority among those that can take over. If no BACKUP can take
 * over, returns the BACKUP with the highest priority, so that the caller can report what blocks that director.
 */
function chooseSuccessor(
  group: InstanceGroup,
  states: ReadonlyMap<string, AgentState>,
  from: string,
  isFit: (director: string) => boolean,
): string {
  const [first] = group;
  const candidates = (first?.speakers ?? [])
    .map(({ director }) => director)
    .filter((director) => director !== from)
    .toSorted((a, b) => getPriority(states, b, first?.name) - getPriority(states, a, first?.name));
  const isEligible = (director: string): boolean =>
    isFit(director) && group.every((config) => findTakeoverBlocker(config, states, from, director) === null);
  const best = candidates.find(isEligible) ?? candidates[0];
  if (best === undefined) throw new FailoverRefusedError(`no other director runs ${first?.name}`);
  return best;
}

function checkSuccessor(
  instance: InstanceConfig,
  states: ReadonlyMap<string, AgentState>,
  from: string,
  to: string,
): void {
  const why = findTakeoverBlocker(instance, states, from, to);
  if (why !== null)
    throw new FailoverRefusedError(
      `${to} cannot become MASTER of ${instance.name}: ${why}`,
      buildHoldHints(states.get(to), to, instance.name),
    );
}

/**
 * Returns a hint on how to let a director become MASTER again, if a user or command has forced it to stay BACKUP (a
 * "hold"). No hint is given for a hold that the agent placed itself.
 */
function buildHoldHints(state: AgentState | undefined, director: string, name: string): string[] {
  const held = (state?.holds ?? []).filter(
    ({ instance, owner }) => (instance === null || instance === name) && owner !== AGENT_HOLD_OWNER,
  );
  return held.length === 0
    ? []
    : [`to end the hold of ${held.map(({ owner }) => owner).join(' and ')}, run on ${director}: lvs-agent ctl release`];
}

/** Returns why director `to` cannot become MASTER of the instance, or null if it can. */
function findTakeoverBlocker(
  instance: InstanceConfig,
  states: ReadonlyMap<string, AgentState>,
  from: string,
  to: string,
): string | null {
  const [old, state] = [states.get(from), states.get(to)];
  if (!runsInstance(instance, to)) return 'it is not a member of this instance';
  if (old === undefined || state === undefined) return 'its agent is not responding';
  if (!old.vrrp.alive) return `the VRRP process on ${from} is not responding`;
  if (!state.vrrp.alive) return 'its VRRP process is not responding';
  if (state.config.generation !== old.config.generation || state.config.hash !== old.config.hash)
    return `its configuration (generation ${state.config.generation}) differs from that of ${from} (generation ${old.config.generation}); run lvsctl apply first`;
  if (!state.ipvs.inSync) return `its IPVS table is not up to date${state.ipvs.error ? `: ${state.ipvs.error}` : ''}`;
  const found = findInstance(state, instance.name);
  if (found === undefined) return 'its agent does not report this instance';
  if (found.state !== 'BACKUP') return `its state is ${found.state} (${found.cause})`;
  return found.waitingFor === null ? null : `it is waiting for ${found.waitingFor}`;
}

function getPriority(states: ReadonlyMap<string, AgentState>, director: string, name = ''): number {
  const state = states.get(director);
  return (state === undefined ? undefined : findInstance(state, name)?.priority) ?? 0;
}

function findInstance(state: AgentState, name: string): InstanceState | undefined {
  return state.vrrp.instances.find((instance) => instance.name === name);
}
