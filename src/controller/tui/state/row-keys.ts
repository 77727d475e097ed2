/** The keys that act on the selected or marked rows. Does no I/O. */

import type { RowDetails } from '../views/view-interface.ts';
import type { Dialog } from './cluster-operation.ts';
import {
  createDrainDialog,
  createFailoverDialog,
  createMaintenanceDialog,
  createWeightDialog,
  type RealserverSelection,
} from './confirmation-dialogs.ts';
import { type Key, type KeyResult, showNote } from './key-result.ts';
import { createBlockDialog, createRemovalDialog } from './override-dialogs.ts';
import { getRowDetails, getSelectedRowDetails, getTargetKeys, type Model } from './screen-model.ts';
import type { Inspection, Prompt } from './ui-state.ts';

interface RowKey {
  readonly key: Key;
  /** Returns what the key does for this row, or a false value if it does not apply. */
  readonly describe: (row: RowDetails) => string | false | null | undefined;
  readonly isAllowedReadonly?: true;
  readonly press: (model: Model) => KeyResult[];
}

const getHost = (row: RowDetails | null): string | null => row?.realserver ?? row?.director ?? null;
/** The director of a service's row is only the one that serves it at the moment. */
const getMaintainedHost = (row: RowDetails): string | null => (row.service === null ? getHost(row) : row.realserver);

const ROW_KEYS: readonly RowKey[] = [
  {
    key: 'l',
    describe: (row) => getHost(row) && `log of ${getHost(row)}`,
    isAllowedReadonly: true,
    press: (model) => inspect(model, 'log'),
  },
  {
    key: 'x',
    describe: (row) => getHost(row) && 'examine with doctor',
    isAllowedReadonly: true,
    press: (model) => inspect(model, 'doctor'),
  },
  { key: 's', describe: (row) => getHost(row) && 'shell', press: openShell },
  { key: 'M', describe: (row) => getMaintainedHost(row) && 'maintain', press: askForCommand },
  { key: 'D', describe: ({ realserver }) => realserver && 'drain', press: (model) => confirmDrain(model, 'drain') },
  {
    key: 'U',
    describe: ({ realserver, override }) => (override ? 'remove' : realserver && 'undrain'),
    press: confirmRemoval,
  },
  { key: 'W', describe: ({ realserver, service }) => realserver && service && 'weight', press: askForWeight },
  { key: 'B', describe: ({ client }) => client && 'block', press: confirmBlock },
  { key: 'F', describe: ({ instance }) => instance && 'fail over', press: confirmFailover },
];

/** Returns undefined for any other key. */
export function handleRowKey(model: Model, key: Key): KeyResult[] | undefined {
  const found = ROW_KEYS.find((own) => own.key === key);
  if (found === undefined) return undefined;
  return model.isReadonly && !found.isAllowedReadonly
    ? showNote('operations are disabled by --readonly')
    : found.press(model);
}

/** Lists the keys that work for a row, as in `l log of web2`. */
export function listRowKeys({ isReadonly }: Model, row: RowDetails): string[] {
  return ROW_KEYS.flatMap(({ key, describe, isAllowedReadonly }) => {
    const text = (isAllowedReadonly || !isReadonly) && describe(row);
    return text ? `${key} ${text}` : [];
  });
}

export function submitPrompt(model: Model, { kind, text }: Prompt): KeyResult[] {
  if (kind === 'maintain') {
    const hosts = listMaintainedHosts(model);
    if (hosts.length === 0) return SELECT_HOSTS;
    if (text.trim() === '') return showNote('maintain needs a command, such as systemctl restart nginx');
    return open(createMaintenanceDialog(model, hosts, text.trim()));
  }
  const weight = Number(text);
  if (text.trim() === '' || !Number.isInteger(weight) || weight < 0 || weight > 65_535)
    return showNote(`invalid weight "${text}": expected a number from 0 to 65535`);
  const dialog = createWeightDialog(model, getSelectedRealservers(model), weight);
  return dialog === null ? SELECT_ONE_SERVICE : open(dialog);
}

const SELECT_HOST = showNote('select a realserver or a director');
const SELECT_HOSTS = showNote('select a realserver or a director, or mark several with space');
const SELECT_ONE_SERVICE = showNote('select realservers that belong to one service');

function open(dialog: Dialog): KeyResult[] {
  return [{ type: 'dialog', dialog }];
}

/** While a log is open, the keys stay with its host, even if that host's row leaves the table. */
function getInspected(model: Model): Omit<Inspection, 'kind'> | null {
  if (model.ui.pane === 'output') return model.ui.inspection;
  const row = getSelectedRowDetails(model);
  const host = getHost(row);
  return row === null || host === null ? null : { host, isRealserver: row.realserver !== null, service: row.service };
}

function inspect(model: Model, kind: Inspection['kind']): KeyResult[] {
  const inspected = getInspected(model);
  return inspected === null ? SELECT_HOST : [{ type: 'inspect', inspection: { ...inspected, kind } }];
}

function openShell(model: Model): KeyResult[] {
  const inspected = getInspected(model);
  return inspected === null ? SELECT_HOST : [{ type: 'shell', host: inspected.host }];
}

function getTargetRows(model: Model): RowDetails[] {
  return getTargetKeys(model).flatMap((key) => getRowDetails(model, key) ?? []);
}

function listMaintainedHosts(model: Model): string[] {
  return [...new Set(getTargetRows(model).flatMap((row) => getMaintainedHost(row) ?? []))];
}

function getSelectedRealservers(model: Model): RealserverSelection {
  const rows = getTargetRows(model);
  const services = [...new Set(rows.map(({ service }) => service))];
  const realservers = [...new Set(rows.flatMap(({ realserver }) => realserver ?? []))];
  return { realservers, service: services.length === 1 ? (services[0] ?? null) : null };
}

function askForCommand(model: Model): KeyResult[] {
  return listMaintainedHosts(model).length === 0
    ? SELECT_HOSTS
    : [{ type: 'prompt', prompt: { kind: 'maintain', text: '' } }];
}

function askForWeight(model: Model): KeyResult[] {
  const { realservers, service } = getSelectedRealservers(model);
  if (realservers.length === 0 || service === null) return SELECT_ONE_SERVICE;
  return [{ type: 'prompt', prompt: { kind: 'weight', text: '' } }];
}

function confirmDrain(model: Model, kind: 'drain' | 'undrain'): KeyResult[] {
  const selection = getSelectedRealservers(model);
  if (selection.realservers.length === 0) return showNote('select a realserver, or mark several with space');
  return open(createDrainDialog(model, kind, selection));
}

function confirmBlock(model: Model): KeyResult[] {
  const clients = [...new Set(getTargetRows(model).flatMap(({ client }) => client ?? []))];
  if (clients.length === 0) return showNote('select a client in the connections view (press 5)');
  return open(createBlockDialog(model, clients));
}

/** Removes the overrides of the selected rows. For the rows of realservers, this is an undrain. */
function confirmRemoval(model: Model): KeyResult[] {
  const overrides = getTargetRows(model).flatMap(({ override }) => override ?? []);
  if (overrides.length === 0)
    return model.ui.place.view === 'connections'
      ? showNote('select a blocked client; press 8 to list all blocks')
      : confirmDrain(model, 'undrain');
  const dialog = createRemovalDialog(model, overrides);
  return dialog === null ? showNote('mark overrides of one kind and one service') : open(dialog);
}

function confirmFailover(model: Model): KeyResult[] {
  const known = model.cluster.directors.flatMap(({ state }) => state?.vrrp.instances.map(({ name }) => name) ?? []);
  const only = new Set(known).size === 1 ? known[0] : undefined;
  const instance = getRowDetails(model, getTargetKeys(model)[0])?.instance ?? only;
  if (instance === undefined) return showNote('select an instance in the vrrp view (press 4)');
  return open(createFailoverDialog(model, instance));
}
