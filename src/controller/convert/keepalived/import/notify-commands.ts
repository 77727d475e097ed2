/** Converts the `notify*` commands of VRRP instances and sync groups. */
import { type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { type KeywordHandlers, parseCommand } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';

export interface NotifyState {
  readonly commands: Map<string, Entry>;
  user: Entry | null;
}

const KEYS: Readonly<Record<string, string>> = {
  notify_master: 'master',
  notify_backup: 'backup',
  notify_fault: 'fault',
  notify_stop: 'stop',
  notify: 'any',
};

export function createNotifyHandlers(notifyState: NotifyState, notes: ImportNotes): KeywordHandlers {
  return Object.fromEntries(
    Object.entries(KEYS).map(([keyword, key]) => [
      keyword,
      (statement: Statement) => {
        const command = parseCommand(statement, notes);
        if (command === undefined) return;
        notifyState.commands.set(key, entry(key, command, statement.at));
        parseUser(statement, 2, notifyState, notes);
      },
    ]),
  );
}

/**
 * Parses the name of the user that runs a notify command or a script. lvsctl runs all commands of one `notify` section
 * as the same user, so only the first user of that section is imported.
 */
export function parseUser(statement: Statement, index: number, into: { user: Entry | null }, notes: ImportNotes): void {
  const [name, group] = statement.words.slice(index);
  if (name === undefined) return;
  into.user ??= entry('user', name, statement.at);
  if (into.user.draft.kind === 'value' && into.user.draft.value !== name)
    notes.add(
      'lost',
      statement.at,
      `user ${name}`,
      'all commands of one `notify` section run as the same user; the first user is used',
    );
  if (group !== undefined)
    notes.add(
      'lost',
      statement.at,
      `group ${group}`,
      'lvsctl cannot set a Unix group for a command; the command runs with the groups of its user',
    );
}

export function buildNotifyEntry({ commands, user }: NotifyState): Entry[] {
  const parts = [...commands.values(), ...(user === null ? [] : [user])];
  return commands.size === 0 ? [] : [entry('notify', map(...parts), parts[0]?.at ?? null)];
}
