/** Builds the `authentication` and `hmac` entries of the instances. Equal secrets share one environment variable. */
import { type Entry, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax } from './block-reader.ts';
import { formatOrigin, type ImportNotes } from './import-notes.ts';
import type { VirtualRouter } from './merge-directors.ts';

interface Secret {
  readonly at: Origin;
  readonly text: string;
}

const KINDS = {
  pass: {
    what: 'auth_pass',
    prefix: 'VRRP_PASS',
    value: 'the password as keepalived reads it (at most 8 bytes, and none from a # or ! on)',
  },
  key: { what: 'auth_hmac key', prefix: 'VRRP_KEY', value: 'it' },
} as const;

export class VrrpSecrets {
  readonly #format: 'reference' | 'text';
  readonly #notes: ImportNotes;
  readonly #variables = new Map<string, string>();

  constructor(format: 'reference' | 'text', notes: ImportNotes) {
    this.#format = format;
    this.#notes = notes;
  }

  buildEntries(router: VirtualRouter): Entry[] {
    return [...this.#buildAuthentication(router), ...this.#buildHmac(router)];
  }

  #buildAuthentication({ name, sides }: VirtualRouter): Entry[] {
    const found = sides.flatMap(({ instance }) => instance.authentication ?? []);
    const [first] = found;
    if (first === undefined) return [];
    const { at } = first;
    this.#reportMismatch(
      'authentication',
      sides.length,
      found.map((one) => ({ ...one, text: `${one.type} ${one.text}` })),
    );
    const { text, isNew } = this.#refer('pass', first, name);
    const comment = `The auth_pass from ${formatOrigin(at)}. keepalived uses at most 8 bytes, and none from a # or ! on.`;
    const type = first.type === 'AH' ? entry('type', 'ah', at) : null;
    return [entry('authentication', map(entry('pass', text, at), type), at, isNew ? comment : null)];
  }

  #buildHmac({ name, sides }: VirtualRouter): Entry[] {
    const found = sides.flatMap(({ instance }) => instance.signing ?? []);
    const [first] = found;
    if (first === undefined) return [];
    const { at, mode } = first;
    this.#reportMismatch('auth_hmac', sides.length, found);
    const { text, isNew } = this.#refer('key', first, name);
    const comment = `The active key from ${formatOrigin(at)}. Include its key ID: ${first.text.split(' ')[0]} hex:…`;
    return [entry('hmac', map(entry('key', text, at), entry('mode', mode, at)), at, isNew ? comment : null)];
  }

  #reportMismatch(what: string, sides: number, found: readonly Secret[]): void {
    const [first] = found;
    const other = found.find(({ text }) => text !== first?.text);
    const at = (other ?? first)?.at;
    if (at !== undefined && (other !== undefined || found.length < sides))
      this.#notes.add('lost', at, what, "differs between the directors, so they reject each other's advertisements");
  }

  /** Returns the text for the topology, and whether it is the first reference to a variable. */
  #refer(kind: keyof typeof KINDS, { at, text }: Secret, router: string): { text: string; isNew: boolean } {
    if (this.#format === 'text') return { text: escapeSecretSyntax(text), isNew: false };
    const known = this.#variables.get(`${kind} ${text}`);
    const variable = known ?? this.#chooseVariable(KINDS[kind].prefix, router);
    this.#variables.set(`${kind} ${text}`, variable);
    const reason = `the secret is not copied into the topology; set the environment variable ${variable} to ${KINDS[kind].value}, or use another \${env:…}, \${file:…} or \${cmd:…} reference`;
    if (known === undefined) this.#notes.add('decide', at, KINDS[kind].what, reason);
    return { text: `\${env:${variable}}`, isNew: known === undefined };
  }

  /** Names such as `vi-1` and `VI_1` must not give two secrets the same variable. */
  #chooseVariable(prefix: string, router: string): string {
    const name = `${prefix}_${router.replaceAll(/[^A-Za-z0-9]/g, '_').toUpperCase()}`;
    const taken = new Set(this.#variables.values());
    let variable = name;
    for (let count = 2; taken.has(variable); count++) variable = `${name}_${count}`;
    return variable;
  }
}
