/** Describes the public interface as one line per promise, so that two releases can be compared line by line. */

import { globSync, readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { expect } from 'vitest';
import { CATALOGUE } from '../../src/controller/commands/command-list.ts';
import { MODULES_BY_NAME } from '../../src/controller/playbook/modules/module-registry.ts';
import { buildTopologyJsonSchema } from '../../src/model/config/explain-keys.ts';
import { EVENT_CODES } from '../../src/model/status/event-code.ts';
import { buildDocumentSchema, SCHEMAS } from '../../src/model/status/json-schema.ts';
import { AgentFixture } from '../agent/agent-fixture.ts';
import { listJsonFields, openFixtures } from './released.ts';

export async function listCommandLines() {
  const commands = await Promise.all(CATALOGUE.map(({ load }) => load()));
  return commands.flatMap((command) => describeCommand(command, 'lvsctl'));
}

function describeCommand(command: Command, parent: string): string[] {
  const name = `${parent} ${command.name()}`;
  const options = command.options.flatMap(({ short, long, required, optional, argChoices }) =>
    [short, long].flatMap((flag) => {
      if (flag === undefined) return [];
      const usage = `${name} ${flag}${required ? ' VALUE' : ''}${optional ? ' [VALUE]' : ''}`;
      return [usage, ...(argChoices ?? []).map((choice) => `${name} ${flag} ${choice}`)];
    }),
  );
  const operands = command.registeredArguments.flatMap(({ required, variadic, argChoices }, index) => [
    `${name} argument ${index + 1}`,
    ...(required ? [] : [`${name} argument ${index + 1} is optional`]),
    ...(variadic ? [`${name} argument ${index + 1} may be repeated`] : []),
    ...(argChoices ?? []).map((choice) => `${name} argument ${index + 1} = ${choice}`),
  ]);
  return [name, ...options, ...operands, ...command.commands.flatMap((child) => describeCommand(child, name))];
}

interface JsonSchema {
  readonly type?: string | string[];
  readonly const?: unknown;
  readonly enum?: unknown[];
  readonly properties?: Record<string, JsonSchema>;
  readonly additionalProperties?: JsonSchema | boolean;
  readonly items?: JsonSchema;
  readonly anyOf?: JsonSchema[];
  readonly oneOf?: JsonSchema[];
  readonly allOf?: JsonSchema[];
}

function describeSchema(schema: JsonSchema, path: string): string[] {
  const { properties = {}, additionalProperties, items, anyOf = [], oneOf = [], allOf = [] } = schema;
  const values = schema.enum ?? ('const' in schema ? [schema.const] : []);
  return [
    ...[schema.type ?? []].flat().map((type) => `${path}: ${type}`),
    ...values.map((value) => `${path} = ${JSON.stringify(value)}`),
    ...Object.entries(properties).flatMap(([key, child]) => describeSchema(child, `${path}.${key}`)),
    ...(typeof additionalProperties === 'object' ? describeSchema(additionalProperties, `${path}.*`) : []),
    ...(items === undefined ? [] : describeSchema(items, `${path}[]`)),
    ...[...anyOf, ...oneOf, ...allOf].flatMap((child) => describeSchema(child, path)),
  ];
}

export function listTopologyLines() {
  return describeSchema(buildTopologyJsonSchema() as JsonSchema, 'topology');
}

export function listDocumentLines() {
  return SCHEMAS.flatMap((name) => describeSchema(buildDocumentSchema(name) as JsonSchema, name));
}

export function listModuleLines() {
  return [...MODULES_BY_NAME].flatMap(([name, module]) => {
    if (name !== module.name) return [`${name} = ${module.name}`];
    const described = Object.entries(module.arguments).flatMap(([key, argument]) => [
      `${name}.${key}: ${argument.type}`,
      ...(argument.required ? [] : [`${name}.${key} defaults to ${JSON.stringify(argument.default ?? null)}`]),
      ...(argument.aliases ?? []).map((alias) => `${name}.${alias} is ${key}`),
      ...(argument.choices ?? []).map((choice) => `${name}.${key} = ${choice}`),
    ]);
    return [name, ...described];
  });
}

/** Reads the names from the source, because some metrics have samples only in rare states. */
export function listMetricNames() {
  return globSync(`${import.meta.dirname}/../../src/model/status/**/*.ts`).flatMap(
    (file) => readFileSync(file, 'utf8').match(/(?<=')lvs_\w+(?=')/g) ?? [],
  );
}

const REQUESTS: readonly (readonly [method: string, path: string, body?: unknown])[] = [
  [
    'POST',
    '/v1/drain',
    { realservers: ['web1'], services: null, owner: 'ops', reason: 'r', until: null, guard: false },
  ],
  ['POST', '/v1/weight', { realservers: ['web2'], services: ['http'], weight: 5, owner: 'ops', reason: null }],
  ['POST', '/v1/undrain', { realservers: ['web1'], services: [null] }],
  ['POST', '/v1/hold', { instance: 'public', owner: 'ops', reason: 'r', forMs: 60_000 }],
  ['GET', '/v1/state'],
  ['POST', '/v1/release', { instance: 'public', owner: 'ops' }],
  ['POST', '/v1/record', { on: true }],
  ['POST', '/v1/yield', { instance: 'public' }],
  ['POST', '/v1/lame-duck/end', { instance: 'public' }],
  ['POST', '/v1/relay/end', { instance: 'public' }],
  ['POST', '/v1/weight', { realservers: ['web2'], services: ['http'], weight: 5, owner: 'ops', until: 4e12 }],
  ['POST', '/v1/block', { networks: ['192.0.2.0/24'], owner: 'ops', reason: 'r', until: null, force: false }],
  ['GET', '/v1/blocks'],
  ['POST', '/v1/unblock', { networks: ['192.0.2.0/24'], owner: 'ops' }],
  ['POST', '/v1/checks/run', {}],
  ['POST', '/v1/probe', { services: [], realservers: [] }],
  ['POST', '/v1/alerts/test', {}],
  ['POST', '/v1/resync'],
  ['POST', '/v1/withdraw', { owner: 'ops', reason: 'r', force: true }],
  ['POST', '/v1/announce'],
  ['GET', '/v1/state?form=compact'],
  ['GET', '/v1/withdraw'],
  ['POST', '/v1/retry', { instance: 'public' }],
  ['POST', '/v1/trial/renew', { hash: 'unknown' }],
  ['POST', '/v1/trial/confirm', { hash: 'unknown' }],
  ['POST', '/v1/trial/undo', { reason: 'r' }],
  // a wrong method or value shows that the route exists, without opening a stream or reading the kernel's table
  ['POST', '/v1/connections'],
  ['GET', '/v1/config/restore'],
  ['GET', '/v1/config/trial'],
  ['GET', '/v1/yield'],
  ['GET', '/v1/lame-duck/end'],
  ['GET', '/v1/state/stream?every=0'],
  ['GET', '/v1/events?since=x'],
  ['GET', '/v1/unknown'],
];

/** Sends the requests of all releases to a running agent and lists the status and fields of each response. */
export async function listRouteLines() {
  const agent = new AgentFixture();
  const lines: string[] = [];
  const send = async (method: string, path: string, body?: unknown) => {
    const { status, json } = await agent.request(method, path, body);
    lines.push(...['', ...listJsonFields(json)].map((field) => `${method} ${path} ${status} ${field}`.trimEnd()));
  };
  try {
    await agent.startVrrp();
    await agent.start();
    await send('PUT', '/v1/config', openFixtures('0.1.0').readJsonFixture('api/loopback-config.json'));
    // Some fields exist only after a check has run.
    await expect
      .poll(async () => (await agent.state()).checks.every(({ ranAt }) => ranAt), { timeout: 10_000 })
      .toBe(true);
    for (const [method, path, body] of REQUESTS) await send(method, path, body);
    const metrics = (await agent.text('/v1/metrics')).match(/(?<=^# TYPE )lvs_agent_.*/gm) ?? [];
    return [...lines, ...metrics.map((metric) => `GET /v1/metrics ${metric}`)];
  } finally {
    await agent.end();
  }
}

export const INTERFACES = {
  commands: listCommandLines,
  topology: listTopologyLines,
  documents: listDocumentLines,
  modules: listModuleLines,
  metrics: listMetricNames,
  routes: listRouteLines,
  events: () => Object.keys(EVENT_CODES),
};
