/** Converts the mail settings of `global_defs` to `alerts.smtp`. */
import { type Entry, entry, map, values } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax, getBlockStatements, isOn } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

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
  const to = lists.flatMap(getBlockStatements).flatMap(({ words }) => words);
  if (server === undefined || to.length === 0 || !sendsMail(settings, statements)) {
    for (const unused of settings.filter(({ words }) => MAIL_KEYWORDS.includes(words[0] ?? '')))
      notes.add('harmless', unused.at, formatStatement(unused), 'keepalived sends no mail with this configuration');
    return [];
  }
  const { at } = server;
  const [, host = '', port = '25'] = server.words;
  const sender = from?.words[1] ?? 'root';
  const smtp = map(
    entry('server', escapeSecretSyntax(`${host.includes(':') ? `[${host}]` : host}:${port}`), at),
    entry('from', toMailbox(sender), from?.at ?? at, sender.includes('@') ? null : SENDER_COMMENT),
    entry('to', values(to.map(toMailbox), lists[0]?.at ?? at), at),
    toTextEntry('helo', helo),
    entry('tls', 'none', at, TLS_COMMENT),
  );
  return [entry('alerts', map(entry('smtp', smtp, at)), at)];
}

/** An address without a domain names a local user of the mail server. */
function toMailbox(text: string): string {
  return /^[\w.-]+$/.test(text) ? `${text}@localhost` : escapeSecretSyntax(text);
}

/** Whether `global_defs` turns on mail about all instances and sync groups. */
export function isVrrpMailDefault(settings: readonly Statement[]): boolean {
  const findLast = (keyword: string) => settings.findLast(({ words }) => words[0] === keyword);
  const setting = findLast('smtp_alert_vrrp') ?? findLast('smtp_alert');
  return setting !== undefined && isOn(setting);
}

/** Returns `alert: false` for an instance or a sync group about which keepalived sends no mail. */
export function buildAlertEntry(
  block: Statement,
  { sections, mailsAboutVrrp }: { readonly sections: readonly Entry[]; readonly mailsAboutVrrp: boolean },
): Entry[] {
  const own = getBlockStatements(block).findLast(({ words }) => words[0] === 'smtp_alert');
  const isAlerting = own === undefined ? mailsAboutVrrp : isOn(own);
  return isAlerting || !sections.some(({ key }) => key === 'alerts') ? [] : [entry('alert', false, block.at)];
}

function toTextEntry(key: string, statement: Statement | undefined): Entry | null {
  return statement === undefined ? null : entry(key, escapeSecretSyntax(statement.words[1] ?? ''), statement.at);
}

/** keepalived sends mail about VRRP only with `smtp_alert`. It sends mail about realservers by default. */
function sendsMail(settings: readonly Statement[], statements: readonly Statement[]): boolean {
  const isCheckerMailOff = settings.some((setting) => {
    const [keyword = ''] = setting.words;
    return keyword === 'no_checker_emails' || (/^smtp_alert(_checker)?$/.test(keyword) && !isOn(setting));
  });
  const hasServices = statements.some(({ words }) => words[0] === 'virtual_server');
  return (hasServices && !isCheckerMailOff) || statements.some(enablesAlerts);
}

function enablesAlerts(statement: Statement): boolean {
  const isAlertKeyword = statement.words[0]?.startsWith('smtp_alert') ?? false;
  return (isAlertKeyword && isOn(statement)) || getBlockStatements(statement).some(enablesAlerts);
}
