/**
 * Collects the data that `lvsctl doctor` needs for a diagnosis. The hosts are queried over the open SSH connections.
 * The controller's own tests are in test-from-controller.ts.
 */

import { type Address, getFamily, isInNetwork } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { Finding } from '../../../model/finding.ts';
import type { ArpQuestion } from '../../../model/status/arp-answers.ts';
import { type DirectorView, isRead } from '../../../model/status/director-view.ts';
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { listOperationDiffs } from '../../host/operations/host-changes.ts';
import { AgentClient } from '../../reach/agent-client/client.ts';
import { createDirectorAgent } from '../../reach/director-agent.ts';
import { readDirector, toDirectorView } from '../../reach/read-director.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import type { ClusterSnapshot } from '../plan/cluster-snapshot.ts';
import { buildHostContext, type HostPlan, planHosts } from '../plan/plan.ts';
import { toFinding } from '../verify/path-finding.ts';
import { verifyPaths } from '../verify/path-verification.ts';
import { verifyState } from '../verify/state-verification.ts';
import type { ClusterEvidence, ControllerLocation, HostEvidence } from './diagnostic-data.ts';
import { fetchArpAnswers, fetchRecentEvents, type HostReading, readDiagnostics } from './read-host-diagnostics.ts';
import { testFromController } from './test-from-controller.ts';
import { diagnoseUntracked } from './untracked-connections.ts';

/** @param service - the only service whose paths are verified, or null for all services */
export async function collectEvidence(
  config: Config,
  view: ClusterSnapshot,
  service: string | null,
  location: ControllerLocation,
): Promise<ClusterEvidence> {
  const { hostSnapshots, shared } = view;
  const plans = new Map(planHosts(hostSnapshots, shared).map((plan) => [plan.host, plan]));
  const [readings, verified] = await Promise.all([
    Promise.all(
      hostSnapshots.flatMap((snapshot) => {
        const plan = plans.get(snapshot.target.wanted.host);
        return plan === undefined ? [] : [collectHostEvidence(snapshot, plan, view)];
      }),
    ),
    verify(config, view, service),
  ]);
  const hosts = readings.map(({ value }) => value);
  // This comes last, because a NAT on the way may make the test connections look like served clients.
  const own = await testFromController(config, location);
  const verification = [...verified, ...[...readings, own].flatMap(({ unverified }) => unverified)];
  return { config, hosts, ...own.value, verification };
}

async function verify(config: Config, { hostSnapshots }: ClusterSnapshot, service: string | null): Promise<Finding[]> {
  const reachable = hostSnapshots.filter((snapshot) => 'facts' in snapshot);
  const views = hostSnapshots
    .filter(({ target }) => target.wanted.director !== null)
    .map(({ target: { wanted }, ...read }) =>
      'facts' in read
        ? toDirectorView(wanted.host, read.facts.agent)
        : { director: wanted.host, silence: 'it cannot be reached' },
    );
  const connections = new Map(reachable.map(({ target, connection }) => [target.wanted.host, connection]));
  const paths = await verifyPaths({
    connections,
    directors: views.filter(isRead).map(({ director }) => director),
    countsPastTraffic: true,
    ...(service === null ? {} : { services: [service] }),
  });
  // A realserver that has failed since the first read would otherwise count only as not verified.
  const isOutdated = paths.some(({ code }) => code === 'path.realserver_unhealthy');
  const readAgain = (view: DirectorView): DirectorView | Promise<DirectorView> => {
    const host = reachable.find(({ target }) => target.wanted.host === view.director);
    if (!isOutdated || host === undefined || !isRead(view)) return view;
    return readDirector(host.target, host.connection).catch(({ message }: Error) => ({
      director: view.director,
      silence: message,
    }));
  };
  const current = await Promise.all(views.map(readAgain));
  const untracked = await diagnoseUntracked(config, current, (name) => {
    const connection = connections.get(name);
    return connection && createDirectorAgent(name, connection);
  });
  const findings = [
    ...verifyState(config, current),
    ...paths,
    ...untracked,
    ...(views.length === 0 ? [NO_DIRECTOR] : []),
  ];
  return findings.filter((finding) => service === null || (finding.service ?? service) === service);
}

const NO_DIRECTOR = toFinding(null, {
  code: 'path.not_tested',
  message: 'the state and the paths of the cluster were not verified, because no director is selected',
});

async function collectHostEvidence(
  snapshot: HostSnapshot,
  plan: HostPlan,
  { config, shared }: ClusterSnapshot,
): Promise<HostReading<HostEvidence>> {
  const { wanted } = snapshot.target;
  const base = { host: wanted.host, wanted, plan };
  if (!('facts' in snapshot)) return { value: { ...base, read: null }, unverified: [] };
  const { facts, connection } = snapshot;
  const own = facts.network.addresses.map(({ address }) => address);
  const managedVips = wanted.director?.vips.map(({ address }) => address);
  // The MAC addresses of the directors and of unmanaged realservers show who answers for a VIP.
  const neighbours = managedVips && [
    ...managedVips,
    ...(config.externalVips ?? []),
    ...listUnmanagedRips(config, wanted),
    ...config.directors.flatMap(({ dips }) => dips.map(({ address }) => address)),
  ];
  const vips = (neighbours ?? []).filter((vip) => !own.includes(vip));
  const questions = facts.agent?.state ? listArpQuestions(config, wanted, facts) : [];
  const [vitals, events, arp] = await Promise.all([
    readDiagnostics(wanted, connection, vips),
    facts.agent?.state ? fetchRecentEvents(new AgentClient(wanted.host, connection)) : { value: [], unverified: [] },
    fetchArpAnswers(createDirectorAgent(wanted.host, connection), questions),
  ]);
  const differences = plan.unmanaged ? [] : listOperationDiffs(wanted, facts, buildHostContext(facts, shared));
  const read = { facts, vitals: vitals.value, differences, events: events.value, arpAnswers: arp.value };
  return {
    value: { ...base, read },
    unverified: [...vitals.unverified, ...events.unverified, ...arp.unverified],
  };
}

/** IPv6 VIPs are left out, because a wrong answer to their probe would go to all hosts, and redirect the clients. */
function listArpQuestions(
  { externalVips = [] }: Config,
  { director }: DesiredHost,
  { network }: HostFacts,
): ArpQuestion[] {
  if (director === null) return [];
  const external = externalVips.flatMap((address) => {
    const local = network.addresses.find(
      (own) => own.device !== 'lo' && isInNetwork(address, own.address, own.prefixLength),
    );
    return local === undefined ? [] : { address, interface: local.device };
  });
  return [...director.vips, ...external].filter(({ address }) => getFamily(address) === 4);
}

function listUnmanagedRips({ realservers }: Config, { onLink }: DesiredHost): Address[] {
  return realservers.flatMap(({ unmanaged, rips }) => (unmanaged ? rips.filter((rip) => onLink.includes(rip)) : []));
}
