/** Makes random, valid edits to a topology. The same edits build a cluster and change it later. */
import * as fc from 'fast-check';
import { storedConfig } from '../agent/stored-config-fixture.ts';
import { getCompanions, isSettable, KEYS, listValues } from './keys.ts';
import { createRandom } from './random.ts';
import { CLOSED_PORT, MACHINES, NOBODY, TYPO, toMachine } from './site.ts';

/** How often an edit is drawn again if the topology is invalid with it. */
const ATTEMPTS = 3;

const listServices = (tree) => Object.values(tree.services ?? {});
const mapKeys = (object, rename) => Object.fromEntries(Object.entries(object).map(([key, own]) => [rename(key), own]));

/** Gives the names to other realservers, also in the services. */
function renameRealservers(tree, names) {
  const rename = (name) => names[name] ?? name;
  tree.realservers = mapKeys(tree.realservers, rename);
  for (const entry of listEntryOwners(tree).flatMap(({ realservers }) => realservers)) entry.name = rename(entry.name);
  if (tree.groups) tree.groups.all = tree.groups.all.map(rename);
}

function listEntryOwners(tree) {
  return listServices(tree)
    .flatMap((service) => [service, ...Object.values(service.per_director ?? {})])
    .filter(({ realservers }) => realservers);
}

function removeRealserver(tree, name) {
  delete tree.realservers[name];
  delete tree.groups;
  for (const own of listEntryOwners(tree)) own.realservers = own.realservers.filter((entry) => entry.name !== name);
}

/** Returns the addresses of a machine that the topology does not use, in the families of a realserver. */
function pickSpare(tree, { pick }, { rip }) {
  const used = Object.values(tree.realservers).map((own) => toMachine(own.rip[0]));
  const spare = pick(Object.keys(MACHINES).filter((name) => name !== 'sorry' && !used.includes(name)));
  return MACHINES[spare]?.slice(0, rip.length) ?? rip;
}

/** The edits that set no single key. Each one changes the tree, and returns what it has done. */
const RESHAPES = {
  'reorder the hosts'(tree, { shuffle }) {
    for (const section of ['directors', 'realservers', 'services'].filter((name) => tree[name]))
      tree[section] = Object.fromEntries(shuffle(Object.entries(tree[section])));
    for (const service of listServices(tree)) service.realservers = shuffle(service.realservers);
    const lists = listServices(tree).map(({ realservers }) => realservers.map(({ name }) => name).join(' '));
    return `the order is ${lists.join(', and ')}`;
  },
  'rename a realserver'(tree, { pick }) {
    const names = Object.keys(tree.realservers);
    const [one, other] = [pick(names), pick(names)];
    renameRealservers(tree, one === other ? { [one]: `a-${one}` } : { [one]: other, [other]: one });
    return one === other ? `${one} is called a-${one}` : `${one} and ${other} swap their names`;
  },
  'reuse a name'(tree, { shuffle }) {
    const [one, other] = shuffle(Object.keys(tree.realservers));
    removeRealserver(tree, one);
    renameRealservers(tree, { [other]: one });
    return `${one} is removed, and ${other} gets its name`;
  },
  'rename the rest'(tree) {
    const rename = (name) => `${name}2`;
    if (tree.services) tree.services = mapKeys(tree.services, rename);
    if (tree.vrrp) tree.vrrp = mapKeys(tree.vrrp, rename);
    if (tree.bgp) tree.bgp.announce = mapKeys(tree.bgp.announce, rename);
    for (const group of Object.values(tree.sync_groups ?? {})) group.members = group.members.map(rename);
    return 'the services and the instances get new names';
  },
  'change an address'(tree, random) {
    const [name, realserver] = random.pick(Object.entries(tree.realservers));
    realserver.rip = pickSpare(tree, random, realserver);
    return `${name} is the machine ${toMachine(realserver.rip[0])}`;
  },
  'add a realserver'(tree, random) {
    const [model] = Object.values(tree.realservers);
    const rip = pickSpare(tree, random, model);
    const [name, [service, { realservers }]] = [toMachine(rip[0]), random.pick(Object.entries(tree.services))];
    tree.realservers[name] ??= { ...model, rip };
    realservers.splice(random.below(realservers.length + 1), 0, { name });
    return `${name} joins ${service}`;
  },
  'remove a realserver'(tree, { pick }) {
    const name = pick(Object.keys(tree.realservers));
    removeRealserver(tree, name);
    return `${name} is removed`;
  },
  'add or remove a service'(tree, { pick }) {
    const [name, service] = pick(Object.entries(tree.services));
    if (tree.services.more) delete tree.services.more;
    else tree.services.more = { ...structuredClone(service), listen: [service.listen[0].replace(/\d+$/, '82')] };
    return tree.services.more ? `a copy of ${name} listens on port 82` : 'the service on port 82 is removed';
  },
};

const SETTABLE = KEYS.filter(isSettable);

/** Makes the edit with this name on a copy of the tree. `name` is the path of a key, or one of the other edits. */
export function tryEdit(tree, name, random) {
  const edited = structuredClone(tree);
  const key = random.pick(SETTABLE.filter(({ path }) => path === name));
  const isPossible = key !== undefined || tree.services !== undefined || !/^add/.test(name);
  const text = isPossible && (key === undefined ? RESHAPES[name](edited, random) : setKey(edited, key, random));
  return text ? { tree: edited, text } : undefined;
}

/** Sets a key at a random place, for all directors or for one. Returns undefined if the tree has no such place. */
function setKey(tree, key, random) {
  const steps = [];
  for (let step = key; step !== undefined; step = step.parent) steps.unshift(step);
  const isOwn = random.below(5) === 0;
  const names = [];
  let node = tree;
  for (const [index, step] of steps.entries()) {
    const name = step.name === '*' ? random.pick(Object.keys(node)) : step.name;
    if (name === undefined) return undefined;
    if (isOwn && step.field?.isPerDirector) {
      const director = random.pick(Object.keys(tree.directors));
      node.per_director ??= {};
      node.per_director[director] ??= {};
      node.per_director[director][name] ??= structuredClone(node[name]);
      node = node.per_director[director];
      names.push('per_director', director);
    }
    names.push(name);
    Object.assign(node, getCompanions(step));
    if (step !== key) node = enter(tree, node, name, steps[index + 1], random);
    if (node === undefined) return undefined;
  }
  const value = pickValue(tree, key, node[key.name], random);
  node[key.name] = value;
  return value === undefined
    ? undefined
    : `${names.join('.')}: ${JSON.stringify(value)} in ${JSON.stringify(node).slice(0, 70)}`;
}

/** Returns the mapping below `name` that can hold the next key. It is created if necessary, with its required keys. */
function enter(tree, node, name, next, random) {
  if (next.name === '*') return node[name];
  const { required } = next;
  const mappings = [node[name] ?? []].flat().filter((own) => typeof own === 'object');
  const fitting = mappings.filter((own) => required.every((key) => key.name in own));
  const addsItem = Array.isArray(node[name]) && required.includes(next) && random.below(2) === 0;
  if (fitting.length > 0 && !addsItem) return random.pick(fitting);
  if (!required.every(isSettable)) return undefined;
  const added = Object.fromEntries(required.map((key) => [key.name, pickValue(tree, key, undefined, random)]));
  const isList = JSON.stringify(next.parent.field?.parser.json ?? {}).startsWith('{"anyOf":[{"type":"array"');
  node[name] = isList ? [...mappings, added] : added;
  return added;
}

function pickValue(tree, key, old, random) {
  return random.pick(listValues(key, { tree, old, shuffle: random.shuffle }));
}

/** The keys that decide about weights are drawn most often, and those that only shape a probe least. */
function rate(path) {
  if (/checks\.role$|\.(standby|action|slow_start|address|start)$|scheduler\.name$/.test(path)) return 30;
  if (/\.(checks|track|notify|garp)\./.test(path)) return 1;
  return /^(services|realservers|scripts|check_defaults)\./.test(path) ? 8 : 2;
}

const anyKey = fc.constantFrom(
  ...[...new Set(SETTABLE.map(({ path }) => path))].flatMap((path) => Array(rate(path)).fill(path)),
);

/** @param reshapes - how many of ten edits change the names, the order or the hosts */
export function anyEdits(maxLength, reshapes) {
  const name = fc.oneof(
    { weight: 10 - reshapes, arbitrary: anyKey },
    {
      weight: reshapes,
      arbitrary: fc.constantFrom('reorder the hosts', 'reorder the hosts', ...Object.keys(RESHAPES)),
    },
  );
  return fc.array(fc.noShrink(fc.record({ name, seed: fc.nat() })), { maxLength, size: 'max' });
}

/**
 * Returns the edited tree, and what the edits have done. An edit that cannot be made valid is left out.
 * @param edits - each is `{name, seed}`, or a function that changes the tree
 */
export function editTopology(tree, edits) {
  const texts = [];
  for (const edit of edits) {
    const edited = typeof edit === 'function' ? callEdit(tree, edit) : drawEdit(tree, edit);
    tree = edited?.tree ?? tree;
    if (edited?.text) texts.push(edited.text);
  }
  return { tree, texts };
}

function callEdit(tree, edit) {
  const edited = structuredClone(tree);
  edit(edited);
  return { tree: edited };
}

function drawEdit(tree, { name, seed }) {
  const random = createRandom(seed);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const edited = tryEdit(tree, name, random);
    if (edited && findValidConfig(edited.tree)) return edited;
  }
  return undefined;
}

export function findValidConfig(tree) {
  try {
    return storedConfig(JSON.stringify(tree)).config;
  } catch (error) {
    if (!error.message.includes('"severity"')) throw error;
    return undefined;
  }
}

/** Gives the first realserver a weight that it has not had. */
export function newWeight({ realservers }) {
  const [first] = Object.values(realservers);
  first.weight = (first.weight ?? 1) + 1;
}

/**
 * Returns an edit that makes a check or a tracker fail.
 * @param seed - 0 selects the first check of every service
 */
export function makeTypo(seed) {
  const breakCheck = (check) => {
    if (check.script || check.file) Object.assign(check, check.file ? { file: `/${TYPO}` } : { script: [`/${TYPO}`] });
    else if (check.ping) check.connect = { address: NOBODY };
    else Object.assign(check, check.tcp ? { tcp: CLOSED_PORT } : { port: CLOSED_PORT });
  };
  return (tree) => {
    if (seed === 0) {
      for (const { checks } of listServices(tree)) breakCheck(checks[0]);
      return;
    }
    const { pick } = createRandom(seed);
    const owners = listServices(tree).flatMap((own) => [own, own.sorry, ...own.realservers]);
    const trackers = Object.values({ ...tree.vrrp, ...tree.bgp?.announce }).flatMap(
      (own) => own.track?.processes ?? [],
    );
    const typos = [
      ...owners.flatMap((own) => own?.checks ?? []).map((check) => () => breakCheck(check)),
      ...listServices(tree).map((own) => () => {
        pick(own.realservers).checks = [{ tcp: CLOSED_PORT }];
      }),
      ...Object.values(tree.scripts ?? {}).flatMap((script) => Array(4).fill(() => script.run.push(TYPO))),
      ...trackers.map((tracker) => () => Object.assign(tracker, { name: TYPO })),
    ];
    pick(typos)?.();
  };
}
