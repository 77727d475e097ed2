/** Converts a `real_server … { … }` block of a virtual_server. */
import { type Address, parseAddress } from '../../../../model/address.ts';
import { areDraftsEqual, type Draft, type Entry, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import {
  escapeSecretSyntax,
  formatStatement,
  getBlockStatements,
  isOn,
  type KeywordHandlers,
  optionalEntry,
  parseCommand,
  parseInteger,
  readBlock,
} from './block-reader.ts';
import { CHECKERS, createTimingHandlers, parseChecker, type Timing } from './checker-block.ts';
import type { ImportNotes } from './import-notes.ts';
import { parseUser } from './notify-commands.ts';
import { SKIPPED_IN_REAL_SERVER } from './skipped-keywords.ts';
import type { Statement } from './statement-parser.ts';

export interface KeepalivedDestination {
  readonly at: Origin;
  readonly address: Address;
  /** The port, weight and thresholds of the realserver in this service. */
  readonly parts: readonly Entry[];
  readonly checks: readonly Draft[];
}

/**
 * The settings parsed so far for the enclosing virtual_server. A real_server inherits these settings and may add to
 * them.
 */
export interface ParentServiceState {
  readonly parts: Map<string, Entry>;
  readonly notified: { up: Entry | null; down: Entry | null; user: Entry | null };
  readonly timing: Timing;
  readonly virtualhost: Entry | null;
  readonly mode: string;
  /** All real_server blocks of the virtual_server. */
  readonly servers: readonly Statement[];
}

export function parseRealServer(
  server: Statement,
  service: ParentServiceState,
  servicePort: number | null,
  notes: ImportNotes,
): KeepalivedDestination | undefined {
  const { at, words } = server;
  const address = parseAddress(words[1] ?? '');
  if (address === undefined) {
    notes.add('lost', at, formatStatement(server), 'expected an IP address');
    return undefined;
  }
  const serverPort = words[2] === undefined ? null : (parseInteger(server, notes, 2) ?? null);
  // Only NAT can forward to a different port. DR and TUN cannot (see ipvs_cmd in keepalived's source).
  // A realserver with several ports needs the port in each of its entries.
  const isRepeated = service.servers.some((other) => other !== server && other.words[1] === words[1]);
  const translatesPort = service.mode === 'nat' && serverPort !== null && (serverPort !== servicePort || isRepeated);
  const parts: Entry[] = translatesPort ? [entry('port', serverPort, at)] : [];
  const inherited = { timing: service.timing, virtualhost: service.virtualhost };
  const checkers: Statement[] = [];
  const number = (key: string) => (statement: Statement) => {
    const found = optionalEntry(key, parseInteger(statement, notes), statement.at);
    if (found !== null && !(key === 'weight' && found.draft.kind === 'value' && found.draft.value === 1))
      parts.push(found);
  };
  const command = (key: 'up' | 'down') => (statement: Statement) => parseNotifyCommand(key, statement, service, notes);
  const handlers: KeywordHandlers = {
    ...createTimingHandlers(inherited, notes),
    ...Object.fromEntries(
      CHECKERS.map((keyword) => [keyword, (statement: Statement) => void checkers.push(statement)]),
    ),
    weight: number('weight'),
    uthreshold: number('upper_threshold'),
    lthreshold: number('lower_threshold'),
    notify_up: command('up'),
    notify_down: command('down'),
    virtualhost: (statement) => {
      inherited.virtualhost = entry('host', escapeSecretSyntax(statement.words[1] ?? ''), statement.at);
    },
    inhibit_on_failure: (statement) => {
      if (isOn(statement))
        service.parts.set('on_fail', entry('on_fail', map(entry('action', 'quiesce', statement.at)), statement.at));
    },
  };
  readBlock(getBlockStatements(server), handlers, SKIPPED_IN_REAL_SERVER, notes);
  const ownPort = service.mode === 'nat' ? serverPort : servicePort === 0 ? null : servicePort;
  const checkSettings = { ...inherited, port: serverPort ?? servicePort, ownPort };
  return { at, address, parts, checks: checkers.flatMap((checker) => parseChecker(checker, checkSettings, notes)) };
}

/**
 * Parses the `notify_up` or `notify_down` command of a real_server. In lvsctl, all realservers of a service share one
 * such command, so only the first command in the virtual_server is imported.
 */
function parseNotifyCommand(
  key: 'up' | 'down',
  statement: Statement,
  { notified }: ParentServiceState,
  notes: ImportNotes,
): void {
  const command = parseCommand(statement, notes);
  if (command === undefined) return;
  const before = notified[key];
  if (before !== null && !areDraftsEqual(before.draft, command))
    notes.add(
      'lost',
      statement.at,
      formatStatement(statement),
      'lvsctl uses the same command for all realservers of a service; the first one is used',
    );
  notified[key] ??= entry(key, command, statement.at);
  parseUser(statement, 2, notified, notes);
}
