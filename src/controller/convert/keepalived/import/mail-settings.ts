/** Converts the mail settings of `global_defs` to `alerts.smtp`. */

import { heloName, mailbox, mailServer } from '../../../../model/config/schema/alerts.ts';
import { type Entry, entry, map, values } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax, getBlockStatements, type KeywordHandlers } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { readSwitch } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { toSwitch } from './switches.ts';
import { checkText, readText } from './text-values.ts';

export const MAIL_KEYWORDS: readonly string[] = [
  'notification_email',
  'notification_email_from',
  'smtp_server',
  'smtp_helo_name',
];

const SENDER_COMMENT = 'DECIDE: choose a sender. keepalived.conf has no complete address for it.';
const TLS_COMMENT = 'DECIDE: keepalived sends mail without TLS. Use starttls if the mail server supports it.';

/**
 * Returns the `alerts` section, or nothing if keepalived sends no mail.
 * @param settings - the statements of `global_defs`
 * @param statements - the whole configuration
 */
export function buildAlertsSection(
  settings: readonly Statement[],
  statements: readonly Statement[],
  notes: ImportNotes,
): Entry[] {
  const [, from, server, helo] = MAIL_KEYWORDS.map((keyword) => settings.findLast(({ words }) => words[0] === keyword));
  const lists = settings.filter(({ words }) => words[0] === 'notification_email');
  const recipients = lists.flatMap(getBlockStatements);
  if (server === undefined || recipients.length === 0 || !sendsMail(settings, statements)) {
    for (const unused of settings.filter(({ words }) => MAIL_KEYWORDS.includes(words[0] ?? '')))
      notes.add('harmless', unused.at, formatStatement(unused), 'keepalived sends no mail with this configuration');
    return [];
  }
  const { at } = server;
  const [, host = '', port = '25'] = server.words;
  const endpoint = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  const to = recipients.flatMap((line) =>
    line.words.flatMap((word) => toMailbox(word, { ...line, words: ['notification_email', word] }, notes) ?? []),
  );
  if (!checkText(mailServer, endpoint, server, notes) || to.length === 0) return [];
  reportUnwantedMail(settings, statements, notes);
  const sender = from && toMailbox(from.words[1] ?? '', from, notes);
  const isComplete = sender !== undefined && from?.words[1]?.includes('@');
  const smtp = map(
    entry('server', endpoint, at),
    entry('from', sender ?? 'root@localhost', from?.at ?? at, isComplete ? null : SENDER_COMMENT),
    entry('to', values(to, lists[0]?.at ?? at), at),
    helo === undefined ? null : readText('helo', heloName, helo, notes),
    entry('tls', 'none', at, TLS_COMMENT),
  );
  return [entry('alerts', map(entry('smtp', smtp, at)), at)];
}

/** Only validates the switches of `global_defs`. `buildAlertsSection` applies them. */
export function createMailSwitchHandlers(notes: ImportNotes): KeywordHandlers {
  const validate = (statement: Statement): void => void readSwitch(statement, notes);
  return { smtp_alert: validate, smtp_alert_vrrp: validate, smtp_alert_checker: validate, no_email_faults: () => {} };
}

/** An address without a domain names a local user of the mail server. */
function toMailbox(word: string, statement: Statement, notes: ImportNotes): string | undefined {
  if (/^[\w.-]+$/.test(word)) return `${word}@localhost`;
  return checkText(mailbox, word, statement, notes) ? escapeSecretSyntax(word) : undefined;
}

/** Whether `global_defs` turns on mail about all instances and sync groups. */
export function isVrrpMailDefault(settings: readonly Statement[]): boolean {
  return isOn(findSwitch(settings, 'smtp_alert_vrrp') ?? findSwitch(settings, 'smtp_alert'), false);
}

function findSwitch(statements: readonly Statement[], keyword: string): Statement | undefined {
  return statements.findLast((statement) => statement.words[0] === keyword && toSwitch(statement) !== undefined);
}

function isOn(setting: Statement | undefined, fallback: boolean): boolean {
  return (setting && toSwitch(setting)) ?? fallback;
}

/** Returns `alert: false` for an instance or a sync group about which keepalived sends no mail. */
export function buildAlertEntry(
  block: Statement,
  { sections, mailsAboutVrrp }: { readonly sections: readonly Entry[]; readonly mailsAboutVrrp: boolean },
): Entry[] {
  const isAlerting = isOn(findSwitch(getBlockStatements(block), 'smtp_alert'), mailsAboutVrrp);
  return isAlerting || !sections.some(({ key }) => key === 'alerts') ? [] : [entry('alert', false, block.at)];
}

function selectBlocks(statements: readonly Statement[], ...keywords: readonly string[]): Statement[] {
  return statements.filter(({ words }) => keywords.includes(words[0] ?? ''));
}

/** Returns for each block the statement that turns its mail on or off, or undefined if the default applies. */
function listCheckerSwitches(settings: readonly Statement[], blocks: readonly Statement[]): (Statement | undefined)[] {
  const global = findSwitch(settings, 'smtp_alert_checker') ?? findSwitch(settings, 'smtp_alert');
  return blocks.map((block) => findSwitch(getBlockStatements(block), 'smtp_alert') ?? global);
}

function listRealserverSwitches(
  settings: readonly Statement[],
  statements: readonly Statement[],
): (Statement | undefined)[] {
  const servers = selectBlocks(selectBlocks(statements, 'virtual_server').flatMap(getBlockStatements), 'real_server');
  return listCheckerSwitches(settings, servers);
}

function sendsVrrpMail(settings: readonly Statement[], statements: readonly Statement[]): boolean {
  const isDefault = isVrrpMailDefault(settings);
  return selectBlocks(statements, 'vrrp_instance', 'vrrp_sync_group').some((block) =>
    isOn(findSwitch(getBlockStatements(block), 'smtp_alert'), isDefault),
  );
}

/** keepalived sends mail about realservers by default, and other mail only with `smtp_alert`. */
function sendsMail(settings: readonly Statement[], statements: readonly Statement[]): boolean {
  return (
    sendsVrrpMail(settings, statements) ||
    listRealserverSwitches(settings, statements).some((setting) => isOn(setting, true)) ||
    listCheckerSwitches(settings, selectBlocks(statements, 'virtual_server')).some((setting) => isOn(setting, false))
  );
}

/** The topology can turn off alerts only for a whole instance or sync group. */
function reportUnwantedMail(
  settings: readonly Statement[],
  statements: readonly Statement[],
  notes: ImportNotes,
): void {
  const report = (setting: Statement, subject: string): void =>
    notes.add(
      'lost',
      setting.at,
      formatStatement(setting),
      `lvsctl also sends mail about ${subject}; filter it in the mail system`,
    );
  for (const setting of new Set(listRealserverSwitches(settings, statements)))
    if (setting !== undefined && !isOn(setting, true)) report(setting, 'realservers');
  if (sendsVrrpMail(settings, statements))
    for (const setting of selectBlocks(settings, 'no_email_faults')) report(setting, 'the FAULT state');
}
