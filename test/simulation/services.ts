/** Reads a director's configuration in terms of the site: which machines should get which clients. */
import { buildProbePlan } from '../../src/agent/checks/health/probes-from-config.ts';
import { getWeightScale } from '../../src/model/config/scheduler-traits.ts';
import { groupByWriter } from '../../src/model/config/shared-writers.ts';
import { getDestinationLabel } from '../../src/model/destination-label.ts';
import { memoize } from '../../src/model/memoize.ts';
import { serviceKey } from '../../src/model/table/ipvs.ts';
import { GATEWAY, hasTypo, REPORTED_WEIGHT, toMachine } from './site.ts';

/** Lists the instances and announcements that have clients, each with its first VIP. */
export function listGroups({ instances, bgp }) {
  return [
    ...instances.map(({ vips, extraVips, speakers, track }) => ({
      addresses: [...vips, ...extraVips].map(({ address }) => address),
      directors: speakers.map(({ director }) => director),
      track,
    })),
    ...(bgp?.announcements ?? []).map(({ vips, directors, track }) => ({ addresses: vips, directors, track })),
  ].flatMap((group) => (group.addresses[0] === GATEWAY ? [] : { ...group, vip: group.addresses[0] }));
}

/** @param stored - with the director's own values */
export const readConfig = memoize(({ config, self }) => {
  const groups = listGroups(config);
  const { destinations } = buildProbePlan(config, self);
  const services = config.services.map((service) => readService(service, groups, destinations));
  const tracks = [...config.instances, ...config.syncGroups, ...(config.bgp?.announcements ?? [])].map(
    ({ track = {} }) => track,
  );
  const trackers = tracks.flatMap(({ scripts = [], processes = [], services = [] }) => [
    ...scripts,
    ...processes,
    ...services,
  ]);
  const tracked = tracks.flatMap(({ scripts = [] }) => scripts.map((own) => own.name ?? own));
  const scripts = config.scripts.filter(({ name }) => tracked.includes(name));
  return {
    services,
    /** The services with `one_writer`, grouped by the writer that they share. */
    databases: groupByWriter(config.services).map((group) => services.filter((own) => group.includes(own.config))),
    byVip: Map.groupBy(services, ({ vip }) => vip),
    /** The first VIPs that the director may serve. */
    vips: groups.filter(({ directors }) => directors.includes(self)).map(({ vip }) => vip),
    withdraws: config.bgp?.announcements[0].onQuorumLoss === 'withdraw',
    hasTrackerTypo: hasTypo([trackers, scripts]),
    /** The failure of a tracker with a weight only changes the priority. */
    hasWeights: [...trackers, ...scripts].some(({ weight }) => weight),
    hasCheckTypo: services.some(({ members }) => members.some((member) => member.hasTypo)),
    /** Whether a tracker causes FAULT or another priority, so that the roles follow it and not the promises. */
    hasStrictTracker: config.bgp === undefined && trackers.some(({ onFail }) => onFail === undefined),
  };
});

function readService(config, groups, destinations) {
  const { name, listen, mark, sorry, realservers, perDirector: _variants, ...settings } = config;
  const toMember = (realserver) => {
    const { address, checks = [] } = realserver;
    const typos = checks.filter(hasTypo);
    return {
      name: realserver.name,
      label: getDestinationLabel(config, realserver),
      address,
      machine: toMachine(address),
      weight: checks.some(({ setsWeight }) => setsWeight) ? REPORTED_WEIGHT : (realserver.weight ?? 1),
      isStandby: realserver.standby === true,
      /** Whether an ordinary check, and whether a role check, asks the machine. A `file` check does not. */
      isChecked: checks.some(({ role, kind }) => !role && kind !== 'file'),
      hasRole: checks.some(({ role, kind }) => role && kind !== 'file'),
      hasTypo: typos.length > 0,
      /** The mode and the VIP with which requests arrive, and whether a check takes that path. */
      path: [config.mode, listen[0].address],
      isCheckedViaVip: checks.some(({ target }) => target?.via === 'vip'),
      probes: destinations
        .filter((own) => own.service === name && own.realserver === realserver.name)
        .flatMap(({ probes }) => probes),
    };
  };
  const used = realservers.filter(({ unused }) => !unused);
  const family = listen[0].address.includes(':') ? 6 : 4;
  const ids = mark === null ? listen.map((own) => ({ kind: 'address', ...own })) : [{ kind: 'mark', mark, family }];
  const unnamed = used.map((own) => JSON.stringify({ ...own, name: '' }));
  return {
    config,
    /** The first listener, which no edit changes. */
    id: `port ${listen[0].port}${family === 6 ? ' over IPv6' : ''}`,
    vip: groups.find(({ addresses }) => addresses.includes(listen[0].address)).vip,
    kernelKeys: ids.map(serviceKey),
    scale: getWeightScale(config),
    members: used.map(toMember),
    sorry: sorry && {
      ...toMember({ address: family === 4 ? '127.0.0.1' : '::1', ...sorry, name: 'sorry server' }),
      weight: 1,
    },
    /** The same for any names, and for any order of the realservers. */
    meaning: JSON.stringify([listen, mark, sorry, settings, unnamed.toSorted()]),
  };
}

/** Returns the longest times of the checks and the tracked scripts of a configuration, on any director. */
export function measureChecks({ services, scripts }) {
  const withVariants = (items) => items.flatMap((item) => [item, ...Object.values(item.perDirector ?? {})]);
  const timings = withVariants(services)
    .flatMap(({ realservers, sorry }) => [...realservers, sorry].flatMap((own) => own?.checks ?? []))
    .map(({ timing }) => timing);
  const times = [
    ...timings.flatMap(({ intervalMs, timeoutMs, retries, retryDelayMs, rise, warmupMs }) => [
      Math.max(intervalMs, warmupMs) + (1 + retries) * timeoutMs + retries * retryDelayMs,
      rise * intervalMs + timeoutMs,
    ]),
    ...withVariants(scripts).map(
      ({ intervalMs, timeoutMs, rise, fall }) => Math.max(rise, fall) * Math.max(intervalMs, timeoutMs) + timeoutMs,
    ),
  ];
  return Math.max(3_000, ...times);
}
