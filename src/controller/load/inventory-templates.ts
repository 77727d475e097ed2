/** Expands the templates in connection variables with the playbook engine, before any play has started. */
import { dirname, resolve } from 'node:path';
import type { Inventory, InventoryHost } from '../inventory/host.ts';
import { formatPlace, InventoryError } from '../inventory/inventory-error.ts';
import type { Variables } from '../playbook/definition/playbook.ts';
import type { Scope } from '../playbook/jinja/evaluate.ts';
import { type LazyDict, requireDefined } from '../playbook/jinja/python-values.ts';
import { expandTemplates } from '../playbook/jinja/template.ts';
import { TemplateError } from '../playbook/jinja/template-error.ts';
import { createLocalFileFinder } from '../playbook/local-files.ts';
import { OMIT, TEMPLATE_FUNCTIONS } from '../playbook/run/template-functions.ts';

/** The playbook of a run, whose folder and extra variables the templates can use. */
export interface PlaybookContext {
  readonly file: string;
  readonly extraVars: Variables;
}

const MAX_NESTED_VARIABLES = 64;

/** Creates the `evaluate` function of an inventory. */
export function createEvaluator(inventory: Inventory, playbook: PlaybookContext | null): Inventory['evaluate'] {
  const lookups = { environment: process.env, localFile: createLocalFileFinder(playbook?.file ?? 'playbook') };
  const extraVars = playbook?.extraVars ?? {};
  const resolving: string[] = [];

  const expand = (host: InventoryHost, name: string, value: unknown): unknown => {
    const key = `${host.name} ${name}`;
    if (resolving.includes(key)) throw new TemplateError(`the variable '${name}' refers to itself`);
    if (resolving.length > MAX_NESTED_VARIABLES) throw new TemplateError('the variables are nested too deeply');
    resolving.push(key);
    try {
      return expandTemplates(value, createScope(host));
    } finally {
      resolving.pop();
    }
  };
  let hostsByName: ReadonlyMap<string, InventoryHost> | undefined;
  const hostvars: LazyDict = {
    lazyKeys: () => inventory.hosts.map(({ name }) => name),
    lazyGet(name) {
      hostsByName ??= new Map(inventory.hosts.map((host) => [host.name, host]));
      const host = hostsByName.get(name);
      return host && ({ lazyKeys: () => Object.keys(host.vars), lazyGet: createScope(host) } satisfies LazyDict);
    },
  };
  const findFunction = (name: string): unknown =>
    Object.hasOwn(TEMPLATE_FUNCTIONS, name) ? TEMPLATE_FUNCTIONS[name]?.(lookups) : undefined;
  const values = new Map<string, unknown>();
  const createScope =
    (host: InventoryHost): Scope =>
    (name) => {
      const magic = name === 'hostvars' ? hostvars : findMagicVariable(name, host, inventory, playbook);
      if (magic !== undefined) return magic;
      const layer = [extraVars, host.vars].find((candidate) => Object.hasOwn(candidate, name));
      if (layer === undefined) return findFunction(name);
      return values.getOrInsertComputed(`${host.name} ${name}`, () => expand(host, name, layer[name]));
    };

  return (host, name) => {
    try {
      const value = expand(host, name, host.vars[name]);
      requireDefined(value);
      return value === OMIT ? null : value;
    } catch (error) {
      if (!(error instanceof TemplateError)) throw error;
      const definition = host.definitions.get(name);
      const place = definition === undefined ? inventory.file : formatPlace(definition);
      throw new InventoryError(`${place}: ${name}: ${describeTemplateError(error, name, host)}`);
    }
  };
}

function findMagicVariable(
  name: string,
  host: InventoryHost,
  inventory: Inventory,
  playbook: PlaybookContext | null,
): unknown {
  if (name === 'inventory_hostname') return host.name;
  if (name === 'inventory_hostname_short') return /^[\d.]+$/.test(host.name) ? host.name : host.name.split('.')[0];
  if (name === 'group_names') return host.groups.filter((group) => group !== 'all').sort();
  if (name === 'groups') return Object.fromEntries(inventory.groups);
  if (name === 'playbook_dir') return resolve(dirname(playbook?.file ?? 'playbook'));
  if (name === 'omit') return OMIT;
  const source = name === 'inventory_dir' ? inventory.findSource(host.name) : undefined;
  return source && resolve(dirname(source));
}

/** A message can quote the template or a value. For a password, only the messages that quote a name are shown. */
function describeTemplateError({ message }: TemplateError, name: string, host: InventoryHost): string {
  if (!/pass/.test(name)) return message;
  const isIntended = /^\{\{.*\}\}$/s.test(String(host.vars[name]).trim());
  if (
    isIntended &&
    /^\S+ is not defined$|^the variable '\w+' refers to itself$|^unsupported lookup|^cannot find /.test(message)
  )
    return message;
  return 'the template cannot be evaluated; if the password itself contains {{, {% or {#, tag it with !unsafe';
}
