/** The routes of the agent's API, by path and method. */

import * as z from 'zod/mini';
import {
  decimal,
  dictionary,
  integer,
  nameSchema,
  nonEmptyList,
  timeSchema,
} from '../../model/config/field-schemas.ts';
import { INPUT_LIMITS } from '../../model/input-limits.ts';
import { arpRequestSchema } from '../../model/status/arp-answers.ts';
import { compactState } from '../../model/status/compact-state.ts';
import { EXPOSITION_TYPE } from '../../model/status/prometheus-format.ts';
import type { Override } from '../../model/table/weight-override.ts';
import type { ActiveConfig, InstallMode } from '../config/active-config.ts';
import { parseConfigRequest } from '../config/config-changes.ts';
import { listLocalInstances } from '../decisions/local-instances.ts';
import { HttpError } from '../runtime/http-error.ts';
import { validate } from '../runtime/json-validator.ts';
import type { Components } from '../supervisor/components.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';
import type { SupervisorSystem } from '../supervisor/system.ts';
import { DEFAULT_HOLD_MS, holdRequestSchema, releaseRequestSchema } from '../vrrp/files/hold-schema.ts';
import type { ApiRequest, ApiResponse } from './api-message.ts';
import { addBlocks, removeBlocks } from './block-routes.ts';
import { getEarlierState, getHistory } from './history-routes.ts';
import { STREAM_INTERVAL_MS, streamState } from './state-stream.ts';
import { announce, withdraw } from './withdrawal-routes.ts';

/** Size limits for request bodies. A PUT has a configuration and a few more fields. */
export const MAX_BODY_BYTES = { put: INPUT_LIMITS.agentConfigBytes, post: 262_144 } as const;

const MAX_REASON_LENGTH = 1_000;

type ApiContext = SupervisorSystem & Pick<Components, keyof Components> & { readonly supervisor: Supervisor };

type Handler = (agent: ApiContext, request: ApiRequest) => Promise<ApiResponse> | ApiResponse;

const ROUTES: Readonly<Record<string, Readonly<Record<string, Handler>>>> = {
  '/v1/state': { GET: getState },
  '/v1/state/stream': { GET: getStateStream },
  '/v1/connections': { GET: async ({ reportConnections }) => ({ json: await reportConnections() }) },
  '/v1/events': { GET: getEvents },
  '/v1/history': { GET: getHistory },
  '/v1/history/state': { GET: getEarlierState },
  '/v1/metrics': {
    GET: ({ supervisor }) => ({ text: supervisor.metrics(), type: EXPOSITION_TYPE }),
  },
  '/v1/config': { PUT: putConfig('permanent') },
  '/v1/config/restore': { PUT: putConfig('restore') },
  '/v1/config/trial': { PUT: putConfig('trial') },
  '/v1/trial/renew': { POST: changeTrial('renew') },
  '/v1/trial/confirm': { POST: changeTrial('confirm') },
  '/v1/trial/undo': { POST: undoTrial },
  '/v1/alerts/test': { POST: async ({ notifications }) => ({ json: await notifications.testAlerts() }) },
  '/v1/checks/run': { POST: ({ checks }) => ({ json: { started: checks.prober.runNewProbes() } }) },
  '/v1/drain': { POST: drain },
  '/v1/undrain': { POST: undrain },
  '/v1/weight': { POST: setWeight },
  '/v1/shares': { POST: shiftShares },
  '/v1/blocks': { GET: ({ blocks }) => ({ json: { blocks: blocks.state } }) },
  '/v1/block': { POST: ({ blocks }, { body }) => addBlocks(blocks, body) },
  '/v1/unblock': { POST: ({ blocks }, { body }) => removeBlocks(blocks, body) },
  '/v1/withdraw': { POST: ({ announcer, clock }, { body }) => withdraw(announcer, body, clock.wall()) },
  '/v1/announce': { POST: ({ announcer }) => announce(announcer) },
  '/v1/yield': { POST: stepDown },
  '/v1/retry': { POST: retryCommands },
  '/v1/hold': { POST: hold },
  '/v1/release': { POST: release },
  '/v1/probe': { POST: probePaths },
  '/v1/arp': { POST: listArpAnswers },
  '/v1/record': { POST: record },
  '/v1/resync': { POST: requestResync },
  '/v1/tracked': { POST: sampleTracked },
  '/v1/lame-duck/end': { POST: endLameDuck },
  '/v1/relay/end': { POST: endRelay },
};

/**
 * Passes an API request to the handler for its path and method, and returns the response.
 * @throws HttpError or ValidationError
 */
export async function routeRequest(supervisor: Supervisor, request: ApiRequest): Promise<ApiResponse> {
  const methods = Object.hasOwn(ROUTES, request.url.pathname) ? ROUTES[request.url.pathname] : undefined;
  if (methods === undefined) throw new HttpError('unknown_path', `unknown API path ${request.url.pathname}`);
  const handler = Object.hasOwn(methods, request.method) ? methods[request.method] : undefined;
  if (handler === undefined) {
    throw new HttpError(
      'method_not_allowed',
      `method ${request.method} is not allowed for ${request.url.pathname}; use ${Object.keys(methods).join(' or ')}`,
    );
  }
  return handler({ ...supervisor.system, ...supervisor.components, supervisor }, request);
}

function getState({ supervisor }: ApiContext, { url }: ApiRequest): ApiResponse {
  const state = supervisor.state();
  return { json: url.searchParams.get('form') === 'compact' ? compactState(state) : state };
}

function getStateStream({ supervisor, clock }: ApiContext, { url }: ApiRequest): ApiResponse {
  const { min, max } = STREAM_INTERVAL_MS;
  const everyMs = validate(
    decimal(min, max),
    Number(url.searchParams.get('every') ?? STREAM_INTERVAL_MS.default),
    'every',
  );
  const read = () => supervisor.state();
  return { stream: (write, _end, isBehind) => streamState({ clock, read, everyMs, write, isBehind }) };
}

function getEvents({ journal }: ApiContext, { url }: ApiRequest): ApiResponse {
  const since = Number(url.searchParams.get('since') ?? 0);
  if (!Number.isSafeInteger(since)) throw new HttpError('invalid_request', 'since: expected an event sequence number');
  return {
    stream: (write, end) => {
      for (const event of journal.since(since)) write(event);
      if (url.searchParams.has('follow')) return journal.subscribe(write);
      end();
      return () => {};
    },
  };
}

function putConfig(mode: InstallMode): Handler {
  return async ({ activeConfig }, { body }) => {
    const stored = parseConfigRequest(body, activeConfig.saved);
    await activeConfig.install(stored, mode);
    return { json: { generation: stored.generation, hash: stored.hash } };
  };
}

function changeTrial(action: 'renew' | 'confirm'): Handler {
  return async ({ activeConfig }, { body }) => {
    await activeConfig[action](validate(z.object({ hash: z.string() }), body, 'trial').hash);
    return reportConfig(activeConfig);
  };
}

async function undoTrial({ activeConfig }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  const { reason = 'an operator asked for it' } = validate(
    z.object({ reason: z.optional(z.string()) }),
    body ?? {},
    'trial',
  );
  await activeConfig.undo({ cause: 'requested', reason: reason.slice(0, MAX_REASON_LENGTH) });
  return reportConfig(activeConfig);
}

function reportConfig({ saved }: ActiveConfig): ApiResponse {
  return { json: { generation: saved?.generation ?? 0, hash: saved?.hash ?? '' } };
}

const namesSchema = nonEmptyList(nameSchema);
const drainSchema = z.object({
  realservers: namesSchema,
  services: z.optional(z.nullable(namesSchema)),
  owner: z.string(),
  reason: z.optional(z.nullable(z.string())),
  until: z.optional(z.nullable(timeSchema)),
  /**
   * If true, reject a drain that would leave a service without realservers. lvsctl does this check itself, across all
   * directors.
   */
  guard: z.optional(z.boolean()),
});
const weightRequestSchema = z.object({
  realservers: namesSchema,
  services: namesSchema,
  /** The weight to set. The maximum is the highest weight that the kernel accepts (ip_vs_ctl.c). */
  weight: integer(0, 65_535),
  owner: z.string(),
  reason: z.optional(z.nullable(z.string())),
  until: z.optional(z.nullable(timeSchema)),
});
/**
 * Schema of a request to remove drains and other manual weights. An override applies either to one service or to all
 * services. A null item in `services` removes only the override for all services.
 */
const undrainSchema = z.object({
  realservers: namesSchema,
  services: z.optional(z.nullable(nonEmptyList(z.nullable(nameSchema)))),
});

async function drain({ supervisor, overrides, clock }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  const {
    realservers,
    services = null,
    owner,
    reason = null,
    until = null,
    guard,
  } = validate(drainSchema, body, 'drain');
  const objections = guard ? overrides.findDrainObjections(realservers, services, supervisor.state()) : [];
  if (objections.length > 0)
    throw new HttpError('unsafe_drain', `${objections.join('; ')} (use --force to drain anyway)`);
  const since = clock.wall();
  const added = realservers.flatMap((realserver): Override[] =>
    (services ?? [null]).map((service) => ({ realserver, service, weight: 0, owner, reason, since, until })),
  );
  await overrides.add(added);
  return { json: { overrides: overrides.all } };
}

/**
 * Overrides the weight of realservers until `until`, or until /v1/undrain is called. This is a separate route and not a
 * `weight` field of /v1/drain, because an older agent would ignore that field and drain the realserver.
 */
async function setWeight({ overrides, clock }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  const {
    realservers,
    services,
    weight,
    owner,
    reason = null,
    until = null,
  } = validate(weightRequestSchema, body, 'weight');
  const since = clock.wall();
  const added = realservers.flatMap((realserver): Override[] =>
    services.map((service) => ({ realserver, service, weight, owner, reason, since, until })),
  );
  await overrides.add(added);
  return { json: { overrides: overrides.all } };
}

const sharesSchema = z.object({
  service: nameSchema,
  shares: z.nullable(dictionary(integer(0, 100))),
  owner: z.string(),
  reason: z.optional(z.nullable(z.string())),
  until: z.optional(z.nullable(timeSchema)),
});

async function shiftShares({ overrides, clock }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  const { service, shares, owner, reason = null, until = null } = validate(sharesSchema, body, 'shares');
  await overrides.shift(service, shares, { owner, reason, until, since: clock.wall() });
  return { json: { shares: overrides.shares } };
}

async function undrain({ overrides }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  const { realservers, services = null } = validate(undrainSchema, body, 'undrain');
  const removed = await overrides.remove(realservers, services);
  return { json: { removed, overrides: overrides.all } };
}

const probeSchema = z.object({
  services: z.optional(z.array(nameSchema)),
  realservers: z.optional(z.array(nameSchema)),
  paths: z.optional(z.array(z.tuple([nameSchema, z.array(nameSchema)]))),
});

async function probePaths(
  { activeConfig: { stored }, pathProber }: ApiContext,
  { body }: ApiRequest,
): Promise<ApiResponse> {
  const selection = validate(probeSchema, body ?? {}, 'probe');
  return { json: { probes: stored === null ? [] : await pathProber.run(stored, selection) } };
}

async function listArpAnswers({ surveyArp }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  return { json: { answers: await surveyArp(validate(arpRequestSchema, body, 'arp').vips) } };
}

async function record({ vrrp }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  const { on } = validate(z.object({ on: z.boolean() }), body, 'record');
  return { json: await vrrp.record(on) };
}

function stepDown({ vrrp }: ApiContext, { body }: ApiRequest): ApiResponse {
  const { instance } = validate(z.object({ instance: z.string() }), body, 'yield');
  vrrp.stepDown(instance);
  return { json: { instance } };
}

function retryCommands({ notifications, view }: ApiContext, { body }: ApiRequest): ApiResponse {
  const { instance } = validate(z.object({ instance: z.string() }), body, 'retry');
  if (!listLocalInstances(view.stored).some(({ name }) => name === instance))
    throw new HttpError('unknown_instance', `this director has no VRRP instance named ${instance}`);
  return { json: { started: notifications.commands.retry(instance) } };
}

async function sampleTracked({ sessions }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  const { keys } = validate(z.object({ keys: z.optional(z.array(z.string())) }), body ?? {}, 'tracked');
  return { json: await sessions.conntrackd.sample(keys) };
}

function requestResync({ resync, sessions }: ApiContext): ApiResponse {
  sessions.conntrackd.refresh();
  resync.request();
  return { json: { resync: resync.states ?? [] } };
}

function endLameDuck({ vrrp }: ApiContext, { body }: ApiRequest): ApiResponse {
  const { instance } = validate(z.object({ instance: z.string() }), body, 'lame-duck');
  vrrp.endLameDuck(instance);
  return { json: { instance } };
}

async function endRelay({ handOvers }: ApiContext, { body }: ApiRequest): Promise<ApiResponse> {
  const schema = z.object({ instance: z.string(), others: z.optional(z.array(z.string())) });
  const { instance, others = [] } = validate(schema, body, 'relay');
  const ended = await handOvers.endRelays([instance, ...others], 'requested by an operator');
  return { json: { instance, ended } };
}

function hold({ holdManager, roles, clock }: ApiContext, { body }: ApiRequest): ApiResponse {
  const request = validate(holdRequestSchema, body, 'hold');
  const { instance = null, owner, reason = null, forMs = DEFAULT_HOLD_MS, whileServed, comes } = request;
  const since = clock.wall();
  holdManager.hold(
    { instance, owner, reason, since, until: since + forMs, whileServed: whileServed && [...whileServed] },
    comes,
  );
  return { json: { holds: roles.holds } };
}

function release({ holdManager, peerSync, roles }: ApiContext, { body }: ApiRequest): ApiResponse {
  const { instance = null, owner = null } = validate(releaseRequestSchema, body ?? {}, 'release');
  const released = holdManager.release(instance, owner);
  const wasOutdated = instance === null && owner === null && peerSync.releaseOutdatedHold();
  return { json: { released: released + Number(wasOutdated), holds: roles.holds } };
}
