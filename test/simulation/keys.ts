/**
 * Lists the keys of the topology with the values that the simulation gives them. Both come from the declarations, so a
 * new key needs an entry here only if its example does not fit the site, or if the simulation cannot model it.
 */
import { parse } from 'yaml';
import { parseDuration } from '../../src/model/config/duration.ts';
import { topology } from '../../src/model/config/schema/topology.ts';
import { MACHINES, ROLE_PORT } from './site.ts';

/** A pattern also covers the keys below the one that it matches. */
export const UNMODELLED = [
  [
    /^(cluster|extends|include|inventory|firewall|dns|metrics)$|(^|\.)(ssh|sysctl)$|^realservers\.\*\.(gateway|masquerade|managed)$/,
    'The supervisor and the VRRP process do not read it.',
  ],
  [
    /^directors$|^external_vips$|^bgp\.(daemon|asn|peers)$|^(vrrp|bgp\.announce)\.\*\.(vips|extra_vips|interface|source|peers)$|^sync\.interface$|\.members$/,
    'It describes the network, which topology.ts writes to match the site.',
  ],
  [/^vrrp\.\*\.(virtual_mac|routes)$/, 'The network has no MAC addresses and no routing tables.'],
  [
    /^vrrp\.\*\.(hmac|authentication)$|\.(env|password)$/,
    'Its secret is resolved by the controller, which is not simulated.',
  ],
  [/^groups\.\*\.\w+$/, 'The hosts of an inventory are ordinary realservers once the topology is read.'],
  [/\.shares$/, 'The promises assume one factor for all weights of a service. shares.test.ts has stories of its own.'],
  [/^sync\.transport$/, 'The network has no tunnels.'],
  [/(^|\.)retry_refused$|^masquerade$|^sync\.conntrackd$/, 'The network has no packets of clients.'],
  [/sorry\.checks\.draining_status$/, 'It is never valid.'],
  [/^alerts$/, 'The site has no mail server and no webhook.'],
  [/checks\.(connect|from)$/, 'A simulated probe always goes from the director to the realserver.'],
  [
    /\.reverse$|\.track\.processes\.(quorum|args|args_match)$/,
    'Each director runs exactly one proxy, without arguments.',
  ],
  [/\.fwmark\.(external|family)$/, 'No other program marks packets.'],
  [/^ipvs\.on_start$/, '`flush` breaks the promises about restarts on purpose.'],
];

const listDirectors = (tree) => Object.keys(tree.directors);

/** Replaces the examples that do not fit the site, and adds the short forms of mappings. The first match counts. */
const VALUES = [
  [/^groups$/, ({ tree }) => [{ all: Object.keys(tree.realservers) }]],
  [/^self_drain$/, () => [true, false]],
  [/\.return_within$/, () => ['3m']],
  [/\.vrid$/, () => [61, 62]],
  [/\.advert_interval$/, () => ['500ms', '2s']],
  [/\.prefer$/, ({ tree, shuffle }) => [shuffle(listDirectors(tree))]],
  [
    /\.priority$/,
    ({ tree, shuffle }) => [Object.fromEntries(shuffle(listDirectors(tree)).map((name, at) => [name, 100 + at]))],
  ],
  [
    /announce\.\*\.(directors|standby)$/,
    ({ tree, shuffle }) => [1, 2].map((count) => shuffle(listDirectors(tree)).slice(0, count)),
  ],
  [/\.track\.interfaces\.name$/, () => ['eth1', 'eth2']],
  [/\.track\.services\.name$/, ({ tree }) => Object.keys(tree.services ?? {})],
  [/\.track\.(scripts|processes)\.name$/, () => ['proxy', 'helper']],
  [/announce\.\*\.track\.scripts$/, () => [['proxy']]],
  [
    /\.listen$/,
    ({ old: [first] }) =>
      [`${first}/udp`, `${first}0`, `${first}00-${first.split(':').at(-1)}99`].map((more) => [first, more]),
  ],
  [/\.fwmark$/, () => ['auto']],
  [/\.ftp$/, () => [true, false]],
  [/\.persistence$/, () => ['6m']],
  [/\.fail_open$/, () => [true, false]],
  [/\.sorry$/, () => ['local']],
  [/\.sorry\.address$/, () => [...MACHINES.sorry, ...MACHINES.sorry, ...MACHINES.web3]],
  [/\.realservers\.name$/, ({ tree }) => Object.keys(tree.realservers)],
  [/realservers(\.\*)?\.weight$/, () => [0, 1, 2, 3, 10, 100]],
  [/\.quorum\.weight$/, () => [1, 2, 3]],
  [/\.on_fail\.after$/, () => ['0s', '10s']],
  [/checks\.(udp|send)$/, () => ['PING']],
  [/checks\.expires_within$/, () => ['14d']],
  [/checks\.tcp$/, () => [80, ROLE_PORT]],
];

/** Settings beside a key without which it is invalid. */
const COMPANIONS = [
  [/\.preempt_delay$/, { preempt: true }],
  [/\.multicast_group$/, { transport: 'multicast' }],
  [/\.priority$/, { prefer: undefined }],
  [/\.prefer$/, { priority: undefined }],
  [/\.track\.\w+\.weight$/, { on_fail: undefined }],
  [/\.notify\.retries$/, { master: ['/announce'] }],
  [/checks\.send$/, { expect: '32' }],
  [/\.lower_threshold$/, { upper_threshold: 5_000 }],
];

/** A longer time would only make the episode longer. */
const LONGEST = '10s';

/**
 * Each key as `{path, name, field, parent, required}`. `parent` is the key or the `*` above it, and `required` has the
 * required keys of its mapping. A key that several mappings share is listed for each of them.
 */
export const KEYS = listKeys(topology, undefined);

function listKeys(parser, parent) {
  const own = parser.children.map(({ step: name, field, parser: inner }) => {
    const path = parent === undefined ? name : `${parent.path}.${name}`;
    return { key: name === '' ? parent : { path, name, field, parent }, inner, isKey: field !== null };
  });
  const required = own.filter(({ key, isKey }) => isKey && key.field.presence === 'required').map(({ key }) => key);
  return own.flatMap(({ key, inner, isKey }) => {
    const below = listKeys(inner, key);
    return isKey ? [Object.assign(key, { required, hasKeys: below.length > 0 }), ...below] : below;
  });
}

const lookUp = (table, { path }) => table.find(([pattern]) => pattern.test(path))?.[1];

/** Returns why the simulation leaves a key out, or undefined. */
export function findExclusion(key) {
  return key && (lookUp(UNMODELLED, key) ?? findExclusion(key.parent));
}

/** A mapping gets its value from the keys in it. Other edits set the keys that hold `per_director` and addresses. */
export function isSettable(key) {
  const hasValue = lookUp(VALUES, key) !== undefined || !key.hasKeys;
  return hasValue && findExclusion(key) === undefined && !/\.(per_director|rip)$/.test(key.path);
}

export const getCompanions = (key) => lookUp(COMPANIONS, key);

/** @param context - `{tree, old, shuffle}` */
export function listValues(key, context) {
  const { parser, example } = key.field;
  const shortened = parseDuration(example) > parseDuration(LONGEST) ? LONGEST : example;
  return lookUp(VALUES, key)?.(context) ?? parser.choices ?? [parse(shortened)];
}
