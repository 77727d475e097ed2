/** The published schemas, asked by a validator that is not zod about what agents and lvsctl really say. */
import { expect, it } from 'vitest';
import { documentOf } from '../../../src/controller/commands/status/render.ts';
import { eventDocumentOf } from '../../../src/model/status/event.ts';
import { documentSchema } from '../../../src/model/status/json-schema.ts';
import { ratesIn } from '../../../src/model/status/rates.ts';
import { agentState } from '../../controller/host/facts/agent-state-fixture.ts';
import { fits } from '../config/json-schema-validator.ts';

const schemaOf = (name: Parameters<typeof documentSchema>[0]) =>
  documentSchema(name) as Readonly<Record<string, unknown>>;
const state = agentState();
const views = [
  { director: 'lb1', state, silence: null },
  { director: 'lb2', state: null, silence: 'it is off' },
];

it('status --json fits its schema, with rates and without a director', () => {
  const rated = new Map([['lb1', ratesIn(state.ipvs.services)]]);
  const document = JSON.parse(JSON.stringify(documentOf('shop', views, rated)));
  expect(fits(document, schemaOf('status'))).toEqual([]);
  expect(fits(document.directors[0].state, schemaOf('state'))).toEqual([]);
});

it('what a later version adds fits too, and what has another meaning does not', () => {
  const schema = schemaOf('state');
  expect(fits({ ...state, more: 1 }, schema)).toEqual([]);
  expect(fits({ ...state, schema: 2 }, schema)).not.toEqual([]);
  expect(fits({ ...state, alarms: [1] }, schema)).not.toEqual([]);
});

it('an event says its version', () => {
  const event = eventDocumentOf({
    seq: 1,
    at: 1,
    director: 'lb1',
    level: 'info',
    kind: 'vrrp',
    message: '',
    fields: {},
  });
  expect(fits(event, schemaOf('events'))).toEqual([]);
  expect(fits({ ...event, schema: 2 }, schemaOf('events'))).not.toEqual([]);
});
