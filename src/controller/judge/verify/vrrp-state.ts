/** Verifies that a VRRP instance has exactly one MASTER, and that its BACKUPs hear that MASTER. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import { listInstanceIds, listRouterIds } from '../../../model/config/vrrp-router-ids.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { InstanceState } from '../../../model/status/agent-state.ts';
import { type DirectorView, isRead, type ReadDirector } from '../../../model/status/director-view.ts';
import { formatSplitBrainAlarm, type Master } from '../../../model/status/split-brain.ts';
import { listRouteErrors } from '../../../model/status/vrrp-route-status.ts';
import { lacksTrackedRole } from '../../../model/status/vrrp-tracker-status.ts';
import { findUnknownMasters } from './unknown-masters.ts';

export const ALLOW_VRRP_HINT =
  'allow VRRP (IP protocol 112, or 51 with AH) between the directors, in their firewalls and in the network; a cloud firewall without a rule for this protocol must not filter that path';

/** One director's report of the instance, in any role. */
type Member = Master;
type Election = Pick<InstanceConfig, 'name' | 'foreignPeers'>;

export function verifyInstance(config: InstanceConfig, views: readonly DirectorView[]): Finding[] {
  const speakers = views
    .filter(isRead)
    .filter((view) => config.speakers.some(({ director }) => director === view.director));
  const members = speakers.flatMap((view) => findMember(config, view));
  const missing = speakers.filter(({ director }) => !members.some((member) => member.director === director));
  const masters = findMasters(members);
  const notRunning = missing.flatMap((view) => describeMissingMember(config.name, view));
  const isApplied = members.length > 0 || notRunning.some(({ severity }) => severity === 'failure');
  const isAllRead = speakers.length === config.speakers.length;
  return [
    ...(isApplied ? verifyMasterCount(config, members, masters, isAllRead) : []),
    ...notRunning,
    ...members.flatMap((member) => findUnknownMasters(config.name, member)),
    ...members.flatMap((member) => verifyMember(config.name, member, masters)),
  ];
}

/** Reports the election of an instance that the directors run but the topology lacks, as before an apply. */
export function verifyUnlistedInstances({ instances }: Config, views: readonly DirectorView[]): Finding[] {
  const names = new Set(instances.map(({ name }) => name));
  const ids = new Set(instances.flatMap(listInstanceIds));
  const running = views
    .filter(isRead)
    .flatMap(({ director, state }) =>
      state.vrrp.instances
        .filter((instance) => !names.has(instance.name) && !listRouterIds(instance).some((id) => ids.has(id)))
        .map((instance) => ({ director, at: state.at, instance })),
    );
  return [...Map.groupBy(running, ({ instance }) => instance.name)].flatMap(([name, members]) =>
    verifyMasterCount({ name, foreignPeers: [] }, members, findMasters(members), true).map(({ message }) =>
      createFinding('state.unlisted_instance', { instance: name }, message),
    ),
  );
}

/**
 * Finds the running instance by its name or, if it was renamed, by its VIPs. An instance that shares only the name is
 * another virtual router, which an apply is about to replace.
 */
function findMember(config: InstanceConfig, { director, state }: ReadDirector): Member[] {
  if (!state.vrrp.alive) return [];
  const { instances } = state.vrrp;
  const { name, vrid, vips } = config;
  const sharesVip = (running: InstanceState): boolean =>
    listInstanceIds(config).some((id) => listRouterIds(running).includes(id));
  const sharesElection = (running: InstanceState): boolean =>
    running.vrid === vrid && running.vips.some(isIpv6) === vips.some(({ address }) => isIpv6(address));
  const instance =
    instances.find((running) => running.name === name && (sharesVip(running) || sharesElection(running))) ??
    instances.find(sharesVip);
  return instance === undefined ? [] : [{ director, at: state.at, instance }];
}

function isIpv6(address: string): boolean {
  return address.includes(':');
}

/** In a planned failover, the old MASTER serves until the new one advertises. Only the new one counts then. */
function findMasters(members: readonly Member[]): Member[] {
  const all = members.filter(({ instance }) => instance.state === 'MASTER');
  const staying = all.filter(({ instance }) => instance.handingOver === undefined);
  return staying.length > 0 ? staying : all;
}

function describeMissingMember(instance: string, { director, state }: ReadDirector): Finding[] {
  const subject = { director, instance };
  if (state.vrrp.alive) {
    const message = `${director} does not run VRRP instance ${instance} yet`;
    return [createFinding('state.not_applied', subject, message, ['run lvsctl apply'])];
  }
  const message = `the VRRP process of ${director} is not responding, so it cannot be MASTER of ${instance}`;
  return [createFinding('state.vrrp_not_running', subject, message, [`on ${director}: journalctl -u lvs-vrrp`])];
}

function verifyMasterCount(
  config: Election,
  members: readonly Member[],
  masters: readonly Member[],
  isAllRead: boolean,
): Finding[] {
  const subject = { instance: config.name };
  if (masters.length > 1)
    return [createFinding('state.multiple_masters', subject, formatSplitBrainAlarm(config.name, masters))];
  const [master] = masters;
  if (master !== undefined) return findUnmanagedRival(config, master);
  // The MASTER may be an unmanaged peer, or a director that could not be read.
  const [outsider] = members.flatMap((member) => findOutsider(member, members) ?? []);
  if (outsider !== undefined)
    return members
      .filter((member) => member.instance.state === 'BACKUP' && !hearsMaster(member))
      .map((member) => describeDeafMember(config.name, member, outsider, outsider));
  const roles = members
    .map(
      ({ director, instance }) =>
        `${director} ${lacksTrackedRole(instance) ? 'does not have the role' : `is ${instance.state}`}`,
    )
    .join(', ');
  const isListening = members.some(({ instance }) => instance.state === 'BACKUP');
  if (!isListening && (!isAllRead || config.foreignPeers.length > 0)) {
    const message = `the MASTER of ${config.name} is unknown, because not all of its routers were read`;
    return [createFinding('state.master_unknown', subject, message)];
  }
  const message = `${config.name} has no MASTER, so no director answers for its VIPs${roles === '' ? '' : ` (${roles})`}`;
  return [createFinding('state.no_master', subject, message, ['lvsctl status shows what each director waits for'])];
}

/** Returns the address of the MASTER that a BACKUP hears, unless that is a member which has since given up the role. */
function findOutsider(member: Member, members: readonly Member[]): string | undefined {
  const { state, master, lastAdvert } = member.instance;
  const heard = state === 'BACKUP' && hearsMaster(member) ? (master ?? lastAdvert?.source) : undefined;
  return members.some(({ instance }) => instance.source === heard) ? undefined : heard;
}

/** Only a MASTER advertises. An unmanaged peer that still does so long after our takeover is a second MASTER. */
function findUnmanagedRival({ name, foreignPeers }: Election, master: Member): Finding[] {
  const { lastAdvert, since, advertIntervalMs } = master.instance;
  if (lastAdvert == null || !foreignPeers.some((peer) => peer === lastAdvert.source)) return [];
  if (!hasRecentAdvert(master) || lastAdvert.at - since < 4 * advertIntervalMs) return [];
  const message = `${name} has 2 MASTERs: ${master.director} and the unmanaged router ${lastAdvert.source}`;
  return [createFinding('state.multiple_masters', { instance: name }, message, [ALLOW_VRRP_HINT])];
}

export function verifyMember(name: string, member: Member, masters: readonly Member[]): Finding[] {
  const { director, instance } = member;
  const { state, cause, owners = [], probingVips = [] } = instance;
  const subject = { director, instance: name };
  const [master] = masters;
  // A starting director that does not hear the MASTER detects an address conflict with it, and goes to FAULT.
  const isListening = state === 'BACKUP' || (state === 'FAULT' && owners.length > 0 && probingVips.length === 0);
  if (isListening && master !== undefined && !hearsMaster(member))
    return [describeDeafMember(name, member, master.director, master.instance.source)];
  if (owners.length > 0) {
    const uses = owners.map(
      ({ address, mac }) => `${address} is in use by ${mac ?? 'a host with an unknown MAC address'}`,
    );
    const message = `${director} cannot take a VIP of ${name}: ${uses.join(', ')}`;
    const hint =
      'remove the address from the host with that MAC address and from its network configuration, or choose another VIP; the director retries every few seconds';
    return [createFinding('state.address_conflict', subject, message, [hint])];
  }
  if (state === 'FAULT')
    return [
      createFinding(
        'state.fault',
        subject,
        `${name} is in FAULT on ${director}: ${cause}`,
        suggestRole(member, master),
      ),
    ];
  if (state !== 'MASTER' && state !== 'BACKUP')
    return [createFinding('state.vrrp_not_running', subject, `${name} is in state ${state} on ${director}: ${cause}`)];
  return [...listMissingRoutes(name, member), ...listPendingResults(name, member)];
}

function suggestRole({ instance }: Member, master: Member | undefined): string[] {
  const script = instance.trackers.find(
    ({ kind, isDown, weight, role }) => kind === 'script' && isDown && weight === 0 && !role,
  );
  if (script === undefined || master === undefined) return [];
  return [`if script ${script.name} asks for a role, such as database primary, add \`role: true\` to its tracker`];
}

function listMissingRoutes(name: string, { director, instance }: Member): Finding[] {
  const hint = `correct vrrp.${name}.routes; the gateway and the source address must be valid on the MASTER`;
  return listRouteErrors(instance).map((error) =>
    createFinding('state.route_missing', { director, instance: name }, `${director}, the MASTER of ${name}, ${error}`, [
      hint,
    ]),
  );
}

/** Reports the tests whose result may still put the instance into FAULT or keep it from using a VIP. */
function listPendingResults(name: string, { director, instance }: Member): Finding[] {
  const { state, waitingFor, trackers, probingVips = [] } = instance;
  const subject = { director, instance: name };
  const pending = trackers.filter(
    ({ kind, state }) => (kind === 'script' || kind === 'process') && state === 'unknown',
  );
  return [
    ...pending.map((tracker) =>
      createFinding(
        'state.tracker_pending',
        subject,
        `${tracker.kind} ${tracker.name} has no result yet on ${director}`,
      ),
    ),
    ...probingVips.map((vip) =>
      createFinding('state.vip_pending', subject, `${director} is still testing whether another host uses ${vip}`),
    ),
    ...(state === 'BACKUP' && waitingFor !== null && !lacksTrackedRole(instance)
      ? [
          createFinding(
            'state.takeover_pending',
            subject,
            `${director} is waiting for ${waitingFor} before it may become MASTER of ${name}`,
          ),
        ]
      : []),
  ];
}

function describeDeafMember(name: string, member: Member, master: string, address: string | undefined): Finding {
  const { director, instance } = member;
  const dropped = Object.entries(instance.lastDropped ?? {})
    .filter(([, { source, at }]) => source === address && isRecent(member, at))
    .map(([reason]) => reason);
  const [problem, hint] =
    dropped.length > 0
      ? [`drops the VRRP advertisements (${dropped.join(', ')})`, 'compare their configurations with lvsctl plan']
      : ['receives no VRRP advertisements (IP protocol 112)', ALLOW_VRRP_HINT];
  const message = `${director} ${problem} from ${master}, the MASTER of ${name}`;
  return createFinding('state.master_not_heard', { director, instance: name }, message, [hint]);
}

/** A BACKUP that is about to preempt receives advertisements without accepting their sender as MASTER. */
function hearsMaster(member: Member): boolean {
  return member.instance.master !== null || hasRecentAdvert(member);
}

function hasRecentAdvert(member: Member): boolean {
  const { lastAdvert } = member.instance;
  return lastAdvert != null && lastAdvert.priority > 0 && isRecent(member, lastAdvert.at);
}

/** A packet counts as recent for the master-down interval, plus one second for the age of the report. */
function isRecent({ at, instance }: Member, packetAt: number): boolean {
  return at - packetAt <= 4 * instance.advertIntervalMs + 1_000;
}
