/**
 * Resolves variables with Ansible's precedence. From highest to lowest: magic variables, -e, the loop item, include
 * variables, set_fact and register, task and block vars, vars_files, vars_prompt answers, play vars, facts, the
 * inventory.
 */
import { dirname, join, resolve } from 'node:path';
import type { Variables } from '../definition/playbook.ts';
import type { Scope } from '../jinja/evaluate.ts';
import { type LazyDict, toText } from '../jinja/python-values.ts';
import { expandTemplates } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { HostState } from './host-state.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import { OMIT, TEMPLATE_FUNCTIONS } from './template-functions.ts';

/**
 * Thrown if a variable depends on a task result that is not available yet. The task is prepared again after the result
 * has arrived.
 */
export class ResultPendingError extends Error {}

export interface ScopeOptions {
  /** The variables of the task and of its enclosing blocks and imports, outermost first. */
  readonly vars?: readonly Variables[];
  /** The loop item and related variables. Their values are not expanded as templates. */
  readonly loopVars?: Variables;
  /** Whether all hosts have reached this task, so that their results can be read through `hostvars`. */
  readonly areHostsInSync?: boolean;
}

export function createScope(
  playBatch: PlayBatch,
  state: HostState,
  { vars = [], loopVars = {}, areHostsInSync = true }: ScopeOptions = {},
): Scope {
  const { extraVars } = playBatch.run.options;
  const magic = createMagicVariables(playBatch, state, areHostsInSync);
  const resolving = new Set<string>();
  const cache = new Map<string, unknown>();
  const resolveValue = (name: string, value: unknown): unknown => {
    if (cache.has(name)) return cache.get(name);
    if (resolving.has(name)) throw new TemplateError(`the variable '${name}' refers to itself`);
    resolving.add(name);
    try {
      const result = expandTemplates(value, scope);
      cache.set(name, result);
      return result;
    } finally {
      resolving.delete(name);
    }
  };
  /**
   * The sources of variables, from highest to lowest precedence. The first source that defines a name provides its
   * value.
   */
  const sources: readonly ((name: string) => unknown)[] = [
    (name) => (Object.hasOwn(magic, name) ? magic[name]?.() : undefined),
    (name) => lookUp([extraVars], name, resolveValue),
    (name) => lookUp([loopVars], name),
    (name) => lookUp(state.includeVars.toReversed(), name, resolveValue),
    (name) => getRegistered(state, name),
    (name) => lookUp(vars.toReversed(), name, resolveValue),
    (name) => lookUp(loadVarsFiles(playBatch, state), name, resolveValue),
    (name) => lookUp(playBatch.vars, name, resolveValue),
    (name) => lookUp([state.facts ?? {}], name),
    (name) => lookUp([state.host.vars], name, resolveValue),
    (name) => (Object.hasOwn(TEMPLATE_FUNCTIONS, name) ? TEMPLATE_FUNCTIONS[name]?.(playBatch.run.options) : undefined),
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

/** Loads the play's `vars_files` for one host. Later files override earlier ones. */
function loadVarsFiles(playBatch: PlayBatch, state: HostState): readonly Variables[] {
  const { files: known, play } = playBatch;
  const before = known.get(state);
  if (before !== undefined) return before;
  // Store an empty list first, so that variable lookups in the file names do not load `vars_files` recursively.
  known.set(state, []);
  try {
    const scope = createScope(playBatch, state);
    const all = play.varsFiles.map(({ file, files }) => {
      const name = toText(expandTemplates(file, scope));
      const found = [...files].find(([path]) => join('/', path).endsWith(join('/', name)));
      if (found === undefined) throw new TemplateError(`vars_files: cannot find the file ${name}`);
      return found[1];
    });
    known.set(state, all.toReversed());
  } catch (error) {
    known.delete(state);
    throw error;
  }
  return known.get(state) ?? [];
}

function lookUp(layers: readonly Variables[], name: string, make = (_name: string, value: unknown) => value): unknown {
  const layer = layers.find((candidate) => Object.hasOwn(candidate, name));
  return layer === undefined ? undefined : make(name, layer[name]);
}

function getRegistered({ pending, registered }: HostState, name: string): unknown {
  if (pending.has(name)) throw new ResultPendingError();
  return registered.get(name);
}

function createMagicVariables(
  playBatch: PlayBatch,
  state: HostState,
  areHostsInSync: boolean,
): Readonly<Record<string, () => unknown>> {
  const { run, play, targets, batch } = playBatch;
  const { name, groups } = state.host;
  const names = (states: readonly HostState[]) => states.map(({ host }) => host.name);
  const activeNames = (states: readonly HostState[]) => names(states.filter(({ status }) => status === 'ok'));
  return {
    inventory_hostname: () => name,
    inventory_hostname_short: () => name.split('.')[0],
    group_names: () => groups.filter((group) => group !== 'all').sort(),
    groups: () => run.groups,
    hostvars: () => {
      if (!areHostsInSync) throw new ResultPendingError();
      return createHostvars(playBatch);
    },
    ansible_play_hosts_all: () => names(targets),
    ansible_play_hosts: () => activeNames(targets),
    play_hosts: () => activeNames(batch),
    ansible_play_batch: () => activeNames(batch),
    ansible_play_name: () => play.name ?? play.hosts,
    playbook_dir: () => resolve(dirname(run.playbook.file)),
    ansible_check_mode: () => run.options.check,
    ansible_diff_mode: () => run.options.diff,
    ansible_verbosity: () => run.options.verbosity,
    ansible_facts: () => stripFactPrefix(state.facts ?? {}),
    omit: () => OMIT,
    ansible_managed: () => 'Ansible managed',
  };
}

/** Removes the `ansible_` prefix from fact names. */
function stripFactPrefix(facts: Variables): Variables {
  return Object.fromEntries(Object.entries(facts).map(([key, value]) => [key.replace(/^ansible_/, ''), value]));
}

function createHostvars(playBatch: PlayBatch): LazyDict {
  const { hosts } = playBatch.run;
  return {
    lazyKeys: () => [...hosts.keys()],
    lazyGet: (name) => {
      const state = hosts.get(name);
      if (state === undefined) return undefined;
      const scope = createScope(playBatch, state);
      const keys = () => [
        ...new Set([...Object.keys(state.host.vars), ...Object.keys(state.facts ?? {}), ...state.registered.keys()]),
      ];
      return { lazyKeys: keys, lazyGet: scope } satisfies LazyDict;
    },
  };
}
