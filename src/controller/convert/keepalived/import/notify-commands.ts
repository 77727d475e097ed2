/** Collects the notify commands of a VRRP instance, a sync group or a service. */
import { areDraftsEqual, type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { formatStatement, type KeywordHandlers } from './block-reader.ts';
import { parseCommand } from './commands.ts';
import type { ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';

/** Converts commands that share one `notify.user` key in the topology. */
export class NotifyCommands {
  readonly #defaultUser: Entry;
  readonly #notes: ImportNotes;
  readonly #commands = new Map<string, Entry>();
  #user: Entry | null = null;

  constructor(defaultUser: Entry, notes: ImportNotes) {
    this.#defaultUser = defaultUser;
    this.#notes = notes;
  }

  /** Converts a command to an entry with the given key, and records its user. */
  convert(key: string, statement: Statement): Entry | null {
    const command = parseCommand(statement, this.#notes);
    if (command === undefined) return null;
    const user = command.user ?? this.#defaultUser;
    this.#user ??= user;
    if (!areDraftsEqual(user.draft, this.#user.draft))
      this.#notes.add('lost', statement.at, formatStatement(statement), OTHER_USER_REASON);
    return entry(key, command.run, statement.at);
  }

  /** Sets a command of the `notify` section. If the key is already set, the first command stays, as in keepalived. */
  add(key: string, statement: Statement): void {
    if (this.#commands.has(key)) {
      this.#notes.add('harmless', statement.at, formatStatement(statement), REPEATED_REASON);
      return;
    }
    const command = this.convert(key, statement);
    if (command !== null) this.#commands.set(key, command);
  }

  buildEntry(): Entry[] {
    const commands = [...this.#commands.values()];
    return this.#user === null ? [] : [entry('notify', map(...commands, this.#user), commands[0]?.at ?? null)];
  }
}

const REPEATED_REASON = 'the keyword is repeated; keepalived also uses only the first command';
const OTHER_USER_REASON = 'all commands of one `notify` section run as the same user; the first user is used';

const KEYS: Readonly<Record<string, string>> = {
  notify_master: 'master',
  notify_backup: 'backup',
  notify_fault: 'fault',
  notify_stop: 'stop',
  notify: 'any',
};

/** Returns the handlers for the notify keywords of a `vrrp_instance` or a `vrrp_sync_group`. */
export function createNotifyHandlers(commands: NotifyCommands): KeywordHandlers {
  return Object.fromEntries(
    Object.entries(KEYS).map(([keyword, key]) => [keyword, (statement: Statement) => commands.add(key, statement)]),
  );
}
