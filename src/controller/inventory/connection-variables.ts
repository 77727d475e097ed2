/** Ansible's connection variables (`ansible_host`, `ansible_port`, …): their aliases and their validation. */

import type { ValueParser } from '../../model/config/parser/combinators.ts';
import { oneOf, scalar } from '../../model/config/parser/scalars.ts';
import { createNodeError, type Raw } from '../../model/config/parser/yaml-node-tree.ts';
import type { Finding } from '../../model/config/validation-problem.ts';
import type { InventoryHost } from './host.ts';
import { parseSshArguments } from './ssh-arguments.ts';

/** Matches `{{ NAME }}`, the only template syntax that connection variables support. */
const REFERENCE = /\{\{\s*([A-Za-z_]\w*)\s*\}\}/g;

const textSchema: ValueParser<string> = scalar<string>('text', { type: 'string' }, ({ value }) => {
  if (typeof value !== 'string') return undefined;
  const isTemplate = /\{[{%]/.test(value.replace(REFERENCE, ''));
  return isTemplate
    ? { because: 'is an unsupported template: connection variables support only {{ VARIABLE }}' }
    : value;
});

const sshArgumentsSchema: ValueParser<string> = {
  ...textSchema,
  parse(raw, findings) {
    const value = textSchema.parse(raw, findings);
    if (value === undefined) return undefined;
    for (const problem of parseSshArguments(value).problems)
      findings.push(createNodeError(raw, problem, 'ssh arguments'));
    return value;
  },
};

/**
 * Parses a port number. Quoted numbers are accepted, because they are common in inventories and Ansible accepts them.
 */
const portSchema: ValueParser<number> = scalar<number>(
  'a port from 1 to 65535',
  { type: ['integer', 'string'] },
  ({ source }) => {
    const port = /^\d{1,5}$/.test(source) ? Number(source) : 0;
    return port > 0 && port < 65536 ? port : undefined;
  },
);

/** Parses a boolean. `yes` and `no` are accepted too, because Ansible reads YAML 1.1. */
const booleanSchema: ValueParser<boolean> = scalar<boolean>('true or false', { type: 'boolean' }, ({ value }) => {
  if (typeof value === 'boolean') return value;
  const word = typeof value === 'string' ? value.toLowerCase() : '';
  if (['yes', 'true', 'on'].includes(word)) return true;
  return ['no', 'false', 'off'].includes(word) ? false : undefined;
});

/** The variable names for each connection setting, highest precedence first. */
export const CONNECTION_VARIABLES = {
  host: ['ansible_host', 'ansible_ssh_host'],
  port: ['ansible_port', 'ansible_ssh_port'],
  user: ['ansible_user', 'ansible_ssh_user'],
  password: ['ansible_password', 'ansible_ssh_pass', 'ansible_ssh_password'],
  identity: ['ansible_private_key_file', 'ansible_ssh_private_key_file'],
  arguments: ['ansible_ssh_args', 'ansible_ssh_common_args', 'ansible_ssh_extra_args'],
  hostKeyChecking: ['ansible_host_key_checking', 'ansible_ssh_host_key_checking'],
  become: ['ansible_become'],
  becomeMethod: ['ansible_become_method'],
  becomeUser: ['ansible_become_user'],
  becomePassword: ['ansible_become_password', 'ansible_become_pass', 'ansible_sudo_pass'],
  connection: ['ansible_connection'],
} as const;

const SCHEMAS_BY_SETTING: Readonly<Record<keyof typeof CONNECTION_VARIABLES, ValueParser<unknown>>> = {
  host: textSchema,
  port: portSchema,
  user: textSchema,
  password: textSchema,
  identity: textSchema,
  arguments: sshArgumentsSchema,
  hostKeyChecking: booleanSchema,
  become: booleanSchema,
  becomeMethod: oneOf('sudo', 'doas'),
  becomeUser: oneOf('root'),
  becomePassword: textSchema,
  connection: oneOf('ssh', 'smart', 'paramiko', 'paramiko_ssh', 'local'),
};

const SCHEMAS_BY_VARIABLE = new Map(
  Object.entries(CONNECTION_VARIABLES).flatMap(([setting, names]) =>
    names.map((name): [string, ValueParser<unknown>] => [
      name,
      SCHEMAS_BY_SETTING[setting as keyof typeof CONNECTION_VARIABLES],
    ]),
  ),
);

/** Validates a variable if it is a connection variable. Other variables may have any value. */
export function checkConnectionVariable(name: string, raw: Raw, findings: Finding[]): void {
  SCHEMAS_BY_VARIABLE.get(name)?.parse(raw, findings);
}

export function isTrue(value: unknown): boolean {
  return value === true || (typeof value === 'string' && ['yes', 'true', 'on'].includes(value.toLowerCase()));
}

/**
 * Replaces each `{{ NAME }}` with the host's variable. Returns undefined if a variable is missing or is not a string or
 * number.
 */
export function substituteVariables(text: string, host: InventoryHost): string | undefined {
  const variables = new Map([...Object.entries(host.vars), ['inventory_hostname', host.name]]);
  const values = [...text.matchAll(REFERENCE)].map(([, name = '']) => variables.get(name));
  if (!values.every((value) => ['string', 'number'].includes(typeof value))) return undefined;
  return text.replace(REFERENCE, () => String(values.shift()));
}

/** Returns an error message for each connection variable that refers to a variable that the host does not have. */
export function findBrokenReferences(host: InventoryHost): readonly string[] {
  return Object.entries(host.vars).flatMap(([name, value]) =>
    SCHEMAS_BY_VARIABLE.has(name) && typeof value === 'string' && substituteVariables(value, host) === undefined
      ? [`${name} of host ${host.name} is '${value}', which uses a variable that is not defined for this host`]
      : [],
  );
}
