/** The variables of Ansible that say how a host is reached, by all their names, checked where they stand. */

import type { Shape } from '../../model/config/parser/combinators.ts';
import { type Raw, wrong } from '../../model/config/parser/raw-tree.ts';
import { oneOf, scalar } from '../../model/config/parser/scalars.ts';
import type { Finding } from '../../model/config/problem.ts';
import type { InventoryHost } from './host.ts';
import { parseSshArguments } from './ssh-arguments.ts';

/** `{{ NAME }}`; whatever else a template may hold is not evaluated here. */
const REFERENCE = /\{\{\s*([A-Za-z_]\w*)\s*\}\}/g;

const line: Shape<string> = scalar<string>('text', { type: 'string' }, ({ value }) => {
  if (typeof value !== 'string') return undefined;
  const isTemplate = /\{[{%]/.test(value.replace(REFERENCE, ''));
  return isTemplate ? { because: 'is a template with more than {{ VARIABLE }}, which is not evaluated here' } : value;
});

const sshArguments: Shape<string> = {
  ...line,
  parse(raw, findings) {
    const value = line.parse(raw, findings);
    if (value === undefined) return undefined;
    for (const problem of parseSshArguments(value).problems) findings.push(wrong(raw, problem, 'arguments of ssh'));
    return value;
  },
};

/** Quoted numbers are common in inventories, and Ansible takes them. */
const portNumber: Shape<number> = scalar<number>(
  'a port from 1 to 65535',
  { type: ['integer', 'string'] },
  ({ source }) => {
    const port = /^\d{1,5}$/.test(source) ? Number(source) : 0;
    return port > 0 && port < 65536 ? port : undefined;
  },
);

/** yes and no are YAML 1.1, which Ansible reads. */
const truth: Shape<boolean> = scalar<boolean>('true or false', { type: 'boolean' }, ({ value }) => {
  if (typeof value === 'boolean') return value;
  const word = typeof value === 'string' ? value.toLowerCase() : '';
  if (['yes', 'true', 'on'].includes(word)) return true;
  return ['no', 'false', 'off'].includes(word) ? false : undefined;
});

/** Names of one meaning, the one that wins first. */
export const NAMES = {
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

const SHAPES: Readonly<Record<keyof typeof NAMES, Shape<unknown>>> = {
  host: line,
  port: portNumber,
  user: line,
  password: line,
  identity: line,
  arguments: sshArguments,
  hostKeyChecking: truth,
  become: truth,
  becomeMethod: oneOf('sudo', 'doas'),
  becomeUser: oneOf('root'),
  becomePassword: line,
  connection: oneOf('ssh', 'smart', 'paramiko', 'paramiko_ssh', 'local'),
};

const SHAPE_OF = new Map(
  Object.entries(NAMES).flatMap(([meaning, names]) =>
    names.map((one): [string, Shape<unknown>] => [one, SHAPES[meaning as keyof typeof NAMES]]),
  ),
);

/** Findings about a variable if it says how a host is reached; other variables may be anything. */
export function checkVariable(name: string, raw: Raw, findings: Finding[]): void {
  SHAPE_OF.get(name)?.parse(raw, findings);
}

export function isTrue(value: unknown): boolean {
  return value === true || (typeof value === 'string' && ['yes', 'true', 'on'].includes(value.toLowerCase()));
}

/** The text with the host's variables in the place of `{{ NAME }}`; undefined when one is unknown or no single value. */
export function withVariables(text: string, host: InventoryHost): string | undefined {
  const known = new Map([...Object.entries(host.vars), ['inventory_hostname', host.name]]);
  const values = [...text.matchAll(REFERENCE)].map(([, name = '']) => known.get(name));
  if (!values.every((value) => ['string', 'number'].includes(typeof value))) return undefined;
  return text.replace(REFERENCE, () => String(values.shift()));
}

/** Says which connection variables of a host refer to what it does not have. */
export function brokenReferences(host: InventoryHost): readonly string[] {
  return Object.entries(host.vars).flatMap(([name, value]) =>
    SHAPE_OF.has(name) && typeof value === 'string' && withVariables(value, host) === undefined
      ? [`${name} of ${host.name} is '${value}', but the host has no such variable`]
      : [],
  );
}
