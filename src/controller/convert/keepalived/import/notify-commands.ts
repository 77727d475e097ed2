/** Collects the notify commands of a VRRP instance, a sync group or a service. */
import { NOTIFY_COMMANDS } from '../../../../model/config/keywords/keyword-table.ts';
import { areDraftsEqual, type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax, type KeywordHandlers } from './block-reader.ts';
import { buildRunAsEntries, parseCommand, ROOT_OWNER, switchToOwner } from './commands.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

interface Command {
  readonly section: 'notify' | 'quorum';
  readonly command: Entry;
  readonly owner: Entry;
}

/** Converts commands that share one `notify.user` key in the topology. */
export class NotifyCommands {
  readonly #defaultUser: Entry;
  readonly #notes: ImportNotes;
  readonly #commands: Command[] = [];

  constructor(defaultUser: Entry, notes: ImportNotes) {
    this.#defaultUser = defaultUser;
    this.#notes = notes;
  }

  /** Sets a command. If the key is already set, the first command stays, as in keepalived. */
  add(key: string, statement: Statement, section: Command['section'] = 'notify'): void {
    if (this.#commands.some((other) => other.section === section && other.command.key === key)) {
      this.#notes.add('harmless', statement.at, formatStatement(statement), REPEATED_REASON);
      return;
    }
    const parsed = parseCommand(statement, this.#notes);
    if (parsed === undefined) return;
    this.#commands.push({
      section,
      command: entry(key, parsed.run, statement.at),
      owner: parsed.user ?? this.#defaultUser,
    });
  }

  list(section: Command['section']): Entry[] {
    const isShared = this.#findSharedOwner() !== undefined;
    return this.#commands
      .filter((candidate) => candidate.section === section)
      .map(({ command, owner }) => (isShared ? command : switchToOwner(command, owner)));
  }

  buildEntry(): Entry[] {
    const all = this.#commands.map(({ command }) => command);
    if (all.length === 0) return [];
    const runAs = buildRunAsEntries(this.#findSharedOwner() ?? ROOT_OWNER, all, this.#notes);
    return [entry('notify', map(...this.list('notify'), ...runAs, entry('timeout', 'none')), all[0]?.at)];
  }

  /** If the commands have different owners, the section runs as root and each command switches to its owner. */
  #findSharedOwner(): Entry | undefined {
    const [first, ...others] = this.#commands.map(({ owner }) => owner);
    return first && others.every(({ draft }) => areDraftsEqual(draft, first.draft)) ? first : undefined;
  }
}

const REPEATED_REASON = 'the keyword is repeated; keepalived also uses only the first command';

/** Returns the handlers for the notify keywords of a `vrrp_instance` or a `vrrp_sync_group`. */
export function createNotifyHandlers(commands: NotifyCommands): KeywordHandlers {
  return Object.fromEntries(
    NOTIFY_COMMANDS.map(({ keyword, key }) => [keyword, (statement: Statement) => commands.add(key, statement)]),
  );
}

/** Adds `notify.name` if the `any` command would otherwise get another name than it gets from keepalived. */
export function keepNotifyName(entries: readonly Entry[], before: string, after: string): Entry[] {
  return entries.map((found) => {
    const { key, draft, at } = found;
    if (before === after || key !== 'notify' || draft.kind !== 'map') return found;
    const index = draft.entries.findIndex((command) => command.key === 'any');
    const name = entry('name', escapeSecretSyntax(before), at);
    return index === -1 ? found : { ...found, draft: map(...draft.entries.toSpliced(index + 1, 0, name)) };
  });
}
