/** Validation rules for the `bgp` section. */
import { type Address, getFamily, isLinkLocal } from '../../address.ts';
import { BGP_PASSWORD, findSessionSource, listBgpSessions } from '../bgp.ts';
import type { PathStep } from '../parser/yaml-node-tree.ts';
import { formatKeyPath } from '../problem-reporter.ts';
import { suggestName } from '../suggest-name.ts';
import { listVipAssignments } from './address-rules.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkManagedDaemon({ config: { bgp }, report }: RuleContext): void {
  if (bgp?.daemon !== 'bird') return;
  const alternative = 'or `daemon: external` if you configure the routing daemon yourself';
  if (bgp.asn === null)
    report(['bgp'], '`asn` is missing', { expected: `the AS number of the directors, ${alternative}` });
  if (bgp.peers.length === 0)
    report(['bgp', 'peers'], 'no router is listed under `peers`', { expected: `at least one router, ${alternative}` });
}

function checkExternalDaemon({ config: { bgp }, report }: RuleContext): void {
  if (bgp?.daemon !== 'external') return;
  const refuse = (isSet: boolean, ...steps: PathStep[]): void => {
    if (!isSet) return;
    const message = `\`${steps.at(-1)}\` has no effect, because lvsctl does not configure an external routing daemon`;
    report(['bgp', ...steps], message, { expected: `no \`${steps.at(-1)}\`, or \`daemon: bird\`` });
  };
  refuse(bgp.asn !== null, 'asn');
  refuse(bgp.peers.length > 0, 'peers');
  for (const { name, communities, standby, lastResort } of bgp.announcements) {
    refuse(communities.length > 0, 'announce', name, 'communities');
    refuse(standby.length > 0, 'announce', name, 'standby');
    refuse(lastResort, 'announce', name, 'last_resort');
  }
}

function checkDirectorNames({ rawTopology: { bgp, directors }, report }: RuleContext): void {
  const known = directors.map(([name]) => name);
  const check = (names: readonly string[] = [], ...steps: PathStep[]): void => {
    for (const [index, name] of names.entries()) {
      const at = ['bgp', ...steps, index];
      if (!known.includes(name))
        report(at, `unknown director '${name}'`, { expected: known.join(', '), suggestion: suggestName(name, known) });
      else if (names.indexOf(name) < index) report(at, `${name} is listed twice`);
    }
  };
  for (const [name, peer] of bgp?.peers ?? []) check(peer.directors, 'peers', name, 'directors');
  for (const [name, own] of bgp?.announce ?? []) {
    check(own.directors, 'announce', name, 'directors');
    check(own.standby, 'announce', name, 'standby');
  }
}

function checkDirectorCounts({ config: { bgp }, report }: RuleContext): void {
  for (const { name, directors, standby, minDirectors } of bgp?.announcements ?? []) {
    if (minDirectors > directors.length)
      report(['bgp', 'announce', name, 'min_directors'], `fewer than ${minDirectors} directors announce ${name}`, {
        expected: `at most ${directors.length}`,
      });
    if (directors.every((director) => standby.includes(director)))
      report(['bgp', 'announce', name, 'standby'], 'all directors are in `standby`, so all of them would get traffic', {
        expected: 'at least one director that is not in `standby`',
      });
  }
}

/** A VIP has one owner, and is not the address of a host or a router. */
function checkVipOwners({ config, report }: RuleContext): void {
  const { bgp, directors, realservers, externalVips = [] } = config;
  if (bgp === undefined) return;
  const owners = new Map<Address, readonly PathStep[]>([
    ...listVipAssignments(config).map(({ vip, steps }) => [vip.address, steps] as const),
    ...externalVips.map((vip, index) => [vip, ['external_vips', index]] as const),
  ]);
  const hosts = new Map<Address, string>([
    ...directors.flatMap(({ name, dips }) => dips.map(({ address }) => [address, `director ${name}`] as const)),
    ...realservers.flatMap(({ name, rips }) => rips.map((rip) => [rip, `realserver ${name}`] as const)),
    ...bgp.peers.map(({ name, address }) => [address, `BGP router ${name}`] as const),
  ]);
  const entries = bgp.announcements.flatMap(({ name, vips }) =>
    vips.map((vip, index) => ({ vip, steps: ['bgp', 'announce', name, 'vips', index] })),
  );
  for (const { vip, steps } of entries) {
    const [owner, host] = [owners.get(vip), hosts.get(vip)];
    if (owner !== undefined)
      report(steps, `${vip} is already listed in ${formatKeyPath(owner)}, and a VIP can have only one owner`, {
        expected: 'the address in only one of the two places',
      });
    else if (host !== undefined) report(steps, `${vip} cannot be a VIP: it is the address of ${host}`);
    else if (isLinkLocal(vip)) report(steps, `${vip} cannot be announced, because it is a link-local address`);
    owners.set(vip, owner ?? steps);
  }
}

function checkPeers({ config: { bgp, directors }, report }: RuleContext): void {
  if (bgp?.daemon !== 'bird') return;
  for (const [index, peer] of bgp.peers.entries()) {
    const { name, address, password } = peer;
    const at = (key: string): PathStep[] => ['bgp', 'peers', name, key];
    const twin = bgp.peers
      .slice(0, index)
      .find((other) => other.address === address && other.directors.some((one) => peer.directors.includes(one)));
    const director = directors.find(({ dips }) => dips.some((dip) => dip.address === address));
    if (director !== undefined) report(at('address'), `${address} is the address of director ${director.name}`);
    if (twin !== undefined) report(at('address'), `${address} is already the address of the router ${twin.name}`);
    if (isLinkLocal(address))
      report(at('address'), 'a link-local router is not supported', { expected: 'a global address of the router' });
    if (password?.source === 'literal' && !BGP_PASSWORD.pattern.test(password.value))
      report(at('password'), 'BIRD cannot use this password', { expected: BGP_PASSWORD.format });
  }
}

function checkSessionSources({ config: { bgp, directors }, report }: RuleContext): void {
  for (const peer of bgp?.daemon === 'bird' ? bgp.peers : []) {
    const unable = directors.filter((one) => peer.directors.includes(one.name) && !findSessionSource(one, peer));
    if (unable.length === 0) continue;
    const [key, place] = peer.interface === null ? ['address', ''] : ['interface', ` on ${peer.interface}`];
    const message = `the session needs an IPv${getFamily(peer.address)} \`dip\`${place}, which is missing on ${unable.map(({ name }) => name).join(', ')}`;
    report(['bgp', 'peers', peer.name, key], message, { expected: 'such a `dip` on each director' });
  }
}

function checkEveryVipHasSession({ config, report }: RuleContext): void {
  const { bgp } = config;
  if (bgp?.daemon !== 'bird' || bgp.peers.length === 0) return;
  for (const { name, vips, directors } of bgp.announcements) {
    for (const family of new Set(vips.map(getFamily))) {
      const hasSession = (director: string): boolean =>
        listBgpSessions(config, director).some(({ peer }) => getFamily(peer.address) === family);
      const unable = config.directors.filter((one) => directors.includes(one.name) && !hasSession(one.name));
      if (unable.length === 0) continue;
      const index = vips.findIndex((vip) => getFamily(vip) === family);
      const message = `${unable.map((one) => one.name).join(', ')} cannot announce ${vips[index]} without an IPv${family} session`;
      report(['bgp', 'announce', name, 'vips', index], message, {
        expected: `an IPv${family} router under \`peers\` for each director of the announcement`,
      });
    }
  }
}

export const BGP_RULES: readonly Rule[] = [
  { requires: ['bgp'], check: checkManagedDaemon },
  { requires: [], check: checkExternalDaemon },
  { requires: ['directors'], check: checkDirectorNames },
  { requires: ['directors'], check: checkDirectorCounts },
  { requires: [], check: checkVipOwners },
  { requires: ['directors'], check: checkPeers },
  { requires: ['directors'], check: checkSessionSources },
  { requires: ['directors', 'bgp'], check: checkEveryVipHasSession },
];
