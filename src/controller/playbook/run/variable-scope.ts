/**
 * Where a name's value comes from, highest first, as Ansible has it: what the engine itself knows, -e, the loop's item, what an
 * include gave, set_fact and register, the task's and its blocks' vars, vars_files, answers, the play's vars, facts, the inventory.
 */
import { dirname, join, resolve } from 'node:path';
import type { Variables } from '../definition/playbook.ts';
import type { Scope } from '../jinja/evaluate.ts';
import { type Lazy, textOf } from '../jinja/python-values.ts';
import { templated } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { HostState } from './host-state.ts';
import type { Stage } from './run-context.ts';
import { FUNCTIONS, OMIT } from './template-functions.ts';

/** The value depends on what is still on its way: the task is prepared again when that has come. */
export class NotYet extends Error {}

export interface Binding {
  /** The task's own variables, outermost first. */
  readonly vars?: readonly Variables[];
  /** The loop's item and what else only holds here; not templates. */
  readonly own?: Variables;
  /** Whether other hosts stand still, so that their results may be read. */
  readonly isTogether?: boolean;
}

export function scopeFor(
  stage: Stage,
  state: HostState,
  { vars = [], own = {}, isTogether = true }: Binding = {},
): Scope {
  const { extraVars } = stage.run.options;
  const magic = magicOf(stage, state, isTogether);
  const open = new Set<string>();
  const made = new Map<string, unknown>();
  const resolved = (name: string, value: unknown): unknown => {
    if (made.has(name)) return made.get(name);
    if (open.has(name)) throw new TemplateError(`'${name}' is defined by itself`);
    open.add(name);
    try {
      const result = templated(value, scope);
      made.set(name, result);
      return result;
    } finally {
      open.delete(name);
    }
  };
  /** Highest first; the first that knows the name. */
  const sources: readonly ((name: string) => unknown)[] = [
    (name) => (Object.hasOwn(magic, name) ? magic[name]?.() : undefined),
    (name) => from([extraVars], name, resolved),
    (name) => from([own], name),
    (name) => from(state.frames.toReversed(), name, resolved),
    (name) => knownResult(state, name),
    (name) => from(vars.toReversed(), name, resolved),
    (name) => from(filesFor(stage, state), name, resolved),
    (name) => from(stage.vars, name, resolved),
    (name) => from([state.facts ?? {}], name),
    (name) => from([state.host.vars], name, resolved),
    (name) => (Object.hasOwn(FUNCTIONS, name) ? FUNCTIONS[name]?.(stage.run.options) : undefined),
  ];
  const scope: Scope = (name) => {
    for (const source of sources) {
      const value = source(name);
      if (value !== undefined) return value;
    }
    return undefined;
  };
  return scope;
}

/** A later file wins. */
function filesFor(stage: Stage, state: HostState): readonly Variables[] {
  const { files: known, play } = stage;
  const before = known.get(state);
  if (before !== undefined) return before;
  // What the names speak of stands in none of the files.
  known.set(state, []);
  try {
    const scope = scopeFor(stage, state);
    const all = play.varsFiles.map(({ file, files }) => {
      const name = textOf(templated(file, scope));
      const found = [...files].find(([path]) => join('/', path).endsWith(join('/', name)));
      if (found === undefined) throw new TemplateError(`vars_files: there is no file ${name}`);
      return found[1];
    });
    known.set(state, all.toReversed());
  } catch (error) {
    known.delete(state);
    throw error;
  }
  return known.get(state) ?? [];
}

function from(layers: readonly Variables[], name: string, make = (_name: string, value: unknown) => value): unknown {
  const layer = layers.find((one) => Object.hasOwn(one, name));
  return layer === undefined ? undefined : make(name, layer[name]);
}

function knownResult({ pending, known }: HostState, name: string): unknown {
  if (pending.has(name)) throw new NotYet();
  return known.get(name);
}

function magicOf(stage: Stage, state: HostState, isTogether: boolean): Readonly<Record<string, () => unknown>> {
  const { run, play, targets, batch } = stage;
  const { name, groups } = state.host;
  const names = (states: readonly HostState[]) => states.map(({ host }) => host.name);
  const standing = (states: readonly HostState[]) => names(states.filter(({ status }) => status === 'ok'));
  return {
    inventory_hostname: () => name,
    inventory_hostname_short: () => name.split('.')[0],
    group_names: () => groups.filter((group) => group !== 'all').sort(),
    groups: () => run.groups,
    hostvars: () => {
      if (!isTogether) throw new NotYet();
      return hostvars(stage);
    },
    ansible_play_hosts_all: () => names(targets),
    ansible_play_hosts: () => standing(targets),
    play_hosts: () => standing(batch),
    ansible_play_batch: () => standing(batch),
    ansible_play_name: () => play.name ?? play.hosts,
    playbook_dir: () => resolve(dirname(run.playbook.file)),
    ansible_check_mode: () => run.options.check,
    ansible_diff_mode: () => run.options.diff,
    ansible_verbosity: () => run.options.verbosity,
    ansible_facts: () => shortNames(state.facts ?? {}),
    omit: () => OMIT,
    ansible_managed: () => 'Ansible managed',
  };
}

/** Facts without their prefix. */
function shortNames(facts: Variables): Variables {
  return Object.fromEntries(Object.entries(facts).map(([key, value]) => [key.replace(/^ansible_/, ''), value]));
}

function hostvars(stage: Stage): Lazy {
  const { hosts } = stage.run;
  return {
    lazyKeys: () => [...hosts.keys()],
    lazyGet: (name) => {
      const state = hosts.get(name);
      if (state === undefined) return undefined;
      const scope = scopeFor(stage, state);
      const keys = () => [
        ...new Set([...Object.keys(state.host.vars), ...Object.keys(state.facts ?? {}), ...state.known.keys()]),
      ];
      return { lazyKeys: keys, lazyGet: scope } satisfies Lazy;
    },
  };
}
