/**
 * Reads, writes and runs conformance cases. Each folder conformance/<name>/ has three files:
 *
 * `setup.json`: `rfc` is the source section, `asks` states the requirement in one sentence, and `ours` explains
 * extensions or deliberate deviations. It also has either `instances` (differences from {@link instanceSetup}) or
 * `router` (the initial state of a recording).
 *
 * `input.jsonl`: each line has `atMs` and one of `start` (bring up the interfaces and load the configuration, with the
 * given VIP state and optional `probes`), `configure` (a new configuration, written like `instances`), `packet` (raw
 * bytes, which are parsed and validated) or `event` (a router event, as in a recording).
 *
 * `output.jsonl`: one line per input, with the effects (as short text, or as objects from a recording) and the `state`.
 *
 * Times are in ms. `state` omits fields that have their default value. The text of a `send` effect includes the packet
 * bytes.
 */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { InstanceSetup, VirtualAddress } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import {
  type Effect,
  type FoundAddressState,
  type Instance,
  newInstance,
} from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import { acceptPacket } from '../../../../src/agent/vrrp/protocol/packet-validation.ts';
import { newRouter } from '../../../../src/agent/vrrp/protocol/router.ts';
import type { Router, RouterEvent } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import { encodeAdvertisement } from '../../../../src/agent/wire/vrrp.ts';
import { type Address, getFamily } from '../../../../src/model/address.ts';
import { instanceSetup } from './config-fixtures.ts';
import type { Recording } from './replay-recording.ts';
import { stepRouter } from './step-router.ts';

export interface CaseSetup {
  readonly rfc: string;
  readonly asks: string;
  readonly ours?: string;
  readonly startedAtMs?: number;
  readonly instances?: readonly Partial<InstanceSetup>[];
  readonly router?: Router;
}

export interface Packet {
  /** The receiving interface. Defaults to eth1. */
  readonly interface?: string;
  readonly source: Address;
  readonly destination: Address;
  readonly ttl: number;
  readonly hex: string;
}

export type Input = { readonly atMs: number } & (
  | { readonly start: FoundAddressState; readonly probes?: boolean }
  | {
      readonly configure: readonly Partial<InstanceSetup>[];
      readonly found?: Readonly<Record<string, FoundAddressState>>;
    }
  | { readonly packet: Packet }
  | { readonly event: RouterEvent }
);

export interface Output {
  /** The validation result of a packet: accepted (with any warnings), or the drop reason. */
  readonly packet?: string;
  readonly effects: readonly (string | Effect)[];
  readonly state?: Readonly<Record<string, object>>;
}

export interface ConformanceCase {
  readonly name: string;
  readonly setup: CaseSetup;
  readonly inputs: readonly Input[];
  readonly outputs: readonly Output[];
}

const FOLDER = `${import.meta.dirname}/conformance`;

export function readCases(): ConformanceCase[] {
  return readdirSync(FOLDER).sort().map(readCase);
}

function readCase(name: string): ConformanceCase {
  const lines = (file: string): never[] =>
    readFileSync(`${FOLDER}/${name}/${file}`, 'utf8').trimEnd().split('\n').map((line) => JSON.parse(line) as never); // biome-ignore format: short
  const setup = JSON.parse(readFileSync(`${FOLDER}/${name}/setup.json`, 'utf8')) as CaseSetup;
  return { name, setup, inputs: lines('input.jsonl'), outputs: lines('output.jsonl') };
}

/** Saves the actual outputs as the expected ones. Check every resulting difference against the RFC. */
export function rewrite({ name }: ConformanceCase, outputs: readonly Output[]): void {
  writeFileSync(`${FOLDER}/${name}/output.jsonl`, jsonLines(outputs));
}

/** @throws if a case with that name already exists */
export function writeCase({ name, setup, inputs, outputs }: ConformanceCase): void {
  mkdirSync(`${FOLDER}/${name}`);
  writeFileSync(`${FOLDER}/${name}/setup.json`, `${JSON.stringify(setup, null, 2)}\n`);
  writeFileSync(`${FOLDER}/${name}/input.jsonl`, jsonLines(inputs));
  writeFileSync(`${FOLDER}/${name}/output.jsonl`, jsonLines(outputs));
}

function jsonLines(values: readonly object[]): string {
  return values.map((value) => `${JSON.stringify(value)}\n`).join('');
}

/** Converts a recording to a case by splitting its steps into inputs and outputs. */
export function recordingToCase(
  { start, steps, end }: Recording,
  name: string,
  description: Pick<CaseSetup, 'rfc' | 'asks' | 'ours'>,
): ConformanceCase {
  const last = end === undefined ? {} : { state: summarizeRouter(end.router) };
  return {
    name,
    setup: { ...description, router: start.router },
    inputs: steps.map(({ atMs, event }) => ({ atMs, event })),
    outputs: steps.map(({ effects }, index) => ({ effects, ...(index === steps.length - 1 ? last : {}) })),
  };
}

/** Runs a case and returns its outputs. An effect is formatted as text unless the expected effect is an object. */
export function play({ setup, inputs, outputs }: ConformanceCase): Output[] {
  const setups = (setup.instances ?? [{}]).map((instance) => instanceSetup(instance));
  let router = setup.router === undefined ? newRouter(setup.startedAtMs ?? 0) : fillMissingFields(setup.router);
  return inputs.map((input, index) => {
    const { events, packet } = toEvents(input, router, setups);
    const effects: (string | Effect)[] = [];
    const expected = outputs[index]?.effects ?? [];
    for (const event of events) {
      const { router: after, effects: more } = stepRouter(router, event, input.atMs);
      for (const effect of more) {
        const isWhole = typeof expected[effects.length] === 'object';
        effects.push(isWhole ? effect : formatEffect(effect, router, after));
      }
      router = after;
    }
    const isRecorded = outputs[index] !== undefined && outputs[index].state === undefined;
    return {
      ...(packet === undefined ? {} : { packet }),
      effects,
      ...(isRecorded ? {} : { state: summarizeRouter(router) }),
    };
  });
}

/** Adds defaults for fields that recordings of older releases lack. */
function fillMissingFields(router: Router): Router {
  const instances = Object.entries(router.instances).map(([name, one]) => {
    const setup = instanceSetup(one.setup);
    return [name, { ...newInstance(setup, 0), ...one, setup }];
  });
  return { ...router, instances: Object.fromEntries(instances) };
}

function toEvents(
  input: Input,
  router: Router,
  setups: readonly InstanceSetup[],
): Pick<Output, 'packet'> & { events: RouterEvent[] } {
  if ('event' in input) return { events: [input.event] };
  if ('packet' in input) return receivePacket(input.packet, router);
  if ('configure' in input)
    return {
      events: [
        { type: 'config', setups: input.configure.map((item) => instanceSetup(item)), found: input.found ?? {} },
      ],
    };
  const names = new Set(setups.map((setup) => setup.interface));
  const up = (on: string) => ({
    up: true,
    addresses: setups.filter((setup) => setup.interface === on).flatMap((setup) => setup.source ?? []),
  });
  const interfaces = Object.fromEntries([...names].map((name) => [name, up(name)]));
  const found = Object.fromEntries(setups.map(({ name }) => [name, input.start]));
  return {
    events: [
      { type: 'interfaces', interfaces },
      { type: 'config', setups, found, ...(input.probes === undefined ? {} : { probes: input.probes }) },
    ],
  };
}

/** Mirrors packet-receiver.ts. A socket receives packets of one interface and one address family. */
function receivePacket(
  { interface: on = 'eth1', hex, ...envelope }: Packet,
  router: Router,
): Pick<Output, 'packet'> & { events: RouterEvent[] } {
  const setups = Object.values(router.instances)
    .map(({ setup }) => setup)
    .filter((setup) => setup.interface === on && setup.family === getFamily(envelope.source));
  const accepted = acceptPacket({ ...envelope, payload: Uint8Array.from(Buffer.from(hex, 'hex')) }, setups);
  if (accepted.verdict === 'foreign') return { packet: `foreign: ${accepted.reason}`, events: [] };
  const { instance } = accepted;
  if (accepted.verdict === 'dropped') {
    const { reason } = accepted;
    return { packet: `dropped: ${reason}`, events: [{ type: 'dropped', instance, reason }] };
  }
  const { advertisement, notes } = accepted;
  const event = { type: 'advertisement', instance, advertisement, source: envelope.source } as const;
  return { packet: ['accepted', ...notes].join('; '), events: [event] };
}

/**
 * Formats an effect as one line for comparison with the RFC. With several instances, the line starts with the instance
 * name.
 */
function formatEffect(effect: Effect, before: Router, after: Router): string {
  const several = Object.keys({ ...before.instances, ...after.instances }).length > 1;
  const who = several ? `${effect.instance}: ` : '';
  const list = (addresses: readonly VirtualAddress[]): string =>
    addresses.map((address) => `${address.address}/${address.prefixLength} on ${address.interface}`).join(' ');
  switch (effect.type) {
    case 'send':
      return `${who}send ${formatSentPacket(effect, before, after)}`;
    case 'add-addresses':
      return `${who}add ${list(effect.addresses)} for ${effect.lifetimeSeconds} s`;
    case 'refresh-addresses':
      return `${who}refresh ${list(effect.addresses)} for ${effect.lifetimeSeconds} s`;
    case 'delete-addresses':
      return `${who}delete ${list(effect.addresses)}`;
    case 'silence-addresses':
      return `${who}silence ${list(effect.addresses)} for ${effect.lifetimeSeconds} s`;
    case 'unsilence-addresses':
      return `${who}unsilence ${list(effect.addresses)}`;
    case 'prepare-relay':
      return `${who}prepare a relay to ${effect.to}`;
    case 'hand-over':
      return `${who}hand-over ${effect.outcome}`;
    case 'announce':
      return `${who}announce ${effect.addresses.map(({ address }) => address).join(' ')} x ${effect.rounds}`;
    case 'probe':
      return `${who}probe ${effect.addresses.join(' ')} on ${effect.interface}`;
    case 'transition':
      return `${who}${effect.from} -> ${effect.to}`;
    case 'unexpected':
      return `${who}${effect.event} refused in ${effect.state}`;
    default:
      return JSON.stringify(effect);
  }
}

/** Returns `BYTES to DESTINATION` for each destination. */
function formatSentPacket(
  { instance, advertisement }: Extract<Effect, { type: 'send' }>,
  before: Router,
  after: Router,
): string {
  const setup = [after, before]
    .flatMap(({ instances }) => instances[instance]?.setup ?? [])
    .find(({ vrid }) => vrid === advertisement.vrid);
  if (setup === undefined || setup.source === null) return 'without a source address';
  const { source, transport, group, peers, checksum } = setup;
  return (transport === 'multicast' ? [group] : peers)
    .map((destination) => {
      const bytes = encodeAdvertisement(advertisement, checksum, { source, destination });
      return `${Buffer.from(bytes).toString('hex')} to ${destination}`;
    })
    .join(' ');
}

function summarizeRouter({ instances }: Router): Record<string, object> {
  return Object.fromEntries(Object.entries(instances).map(([name, instance]) => [name, summarizeInstance(instance)]));
}

/** Omits fields that have their default value. */
function summarizeInstance(instance: Instance): object {
  const { setup, state, holdsAddresses } = instance;
  const defaults: Partial<Instance> = {
    priority: setup.basePriority,
    faults: [],
    waitingFor: null,
    masterAdvertMs: setup.advertIntervalMs,
    master: null,
    masterDownAtMs: null,
    advertAtMs: null,
    wantsMaster: false,
    ...(setup.preemptDelayMs > 0 ? { preemptFromMs: null } : {}),
    yielded: false,
    handingOver: null,
    lameDuck: null,
    relay: null,
    dropped: {},
  };
  const changed = Object.entries(defaults).filter(
    ([key, value]) => JSON.stringify(instance[key as keyof Instance]) !== JSON.stringify(value),
  );
  const leftOver = holdsAddresses && state !== 'MASTER' ? { holdsAddresses } : {};
  return { state, ...Object.fromEntries(changed.map(([key]) => [key, instance[key as keyof Instance]])), ...leftOver };
}
