/** Validates real output of agents and lvsctl against the published schemas, using a validator other than zod. */
import { expect, it } from 'vitest';
import { buildStatusDocument } from '../../../src/controller/commands/status/render.ts';
import { toEventDocument } from '../../../src/model/status/event.ts';
import { buildDocumentSchema } from '../../../src/model/status/json-schema.ts';
import { collectRates } from '../../../src/model/status/traffic-rates.ts';
import { agentState } from '../../controller/host/facts/agent-state-fixture.ts';
import { findSchemaErrors } from '../config/json-schema-validator.ts';

const getSchema = (name: Parameters<typeof buildDocumentSchema>[0]) =>
  buildDocumentSchema(name) as Readonly<Record<string, unknown>>;
const state = agentState();
const views = [
  { director: 'lb1', state, silence: null },
  { director: 'lb2', state: null, silence: 'powered off' },
];

it('status --json matches its schema, with rates and an unreachable director', () => {
  const rated = new Map([['lb1', collectRates(state.ipvs.services)]]);
  const document = JSON.parse(
    JSON.stringify(buildStatusDocument('shop', views, rated, { passed: true, findings: [] })),
  );
  expect(findSchemaErrors(document, getSchema('status'))).toEqual([]);
  expect(findSchemaErrors(document.directors[0].state, getSchema('state'))).toEqual([]);
});

it('the state schema allows new fields, but rejects another schema number or a wrong type', () => {
  const schema = getSchema('state');
  expect(findSchemaErrors({ ...state, more: 1 }, schema)).toEqual([]);
  expect(findSchemaErrors({ ...state, schema: 2 }, schema)).not.toEqual([]);
  expect(findSchemaErrors({ ...state, alarms: [1] }, schema)).not.toEqual([]);
});

it('an event includes its schema number', () => {
  const event = toEventDocument({
    seq: 1,
    at: 1,
    director: 'lb1',
    level: 'info',
    kind: 'vrrp',
    message: '',
    fields: {},
  });
  expect(findSchemaErrors(event, getSchema('events'))).toEqual([]);
  expect(findSchemaErrors({ ...event, schema: 2 }, getSchema('events'))).not.toEqual([]);
});
