/**
 * Formats a generated document tree (a `Draft`) as YAML in the style of the example topologies. Sections use block
 * style, and values that fit on one line use flow style.
 */
import { stringify } from 'yaml';
import type { Draft, Entry } from './editable-yaml-tree.ts';

const MAX_LINE_WIDTH = 110;

export function formatYaml(root: Draft): string {
  if (root.kind !== 'map') return `${formatInline(root)}\n`;
  return `${root.entries.map((section) => formatEntry(section, '', 0).join('\n')).join('\n\n')}\n`;
}

function formatEntry({ key, draft, comment }: Entry, indent: string, depth: number): string[] {
  const commentLines = comment === null ? [] : comment.split('\n').map((line) => `${indent}# ${escapeControls(line)}`);
  const name = `${indent}${formatScalar(key)}:`;
  const inline = `${name} ${formatInline(draft)}`;
  const isShort = inline.length <= MAX_LINE_WIDTH && !hasComments(draft);
  if (draft.kind === 'value' || (isShort && depth > 0) || isEmpty(draft)) return [...commentLines, inline];
  const childLines =
    draft.kind === 'map' ? draft.entries.flatMap((entry) => formatEntry(entry, `${indent}  `, depth + 1)) : [];
  const items =
    draft.kind === 'list' ? draft.items.flatMap((item) => formatListItem(item.draft, `${indent}  `, depth + 1)) : [];
  return [...commentLines, name, ...childLines, ...items];
}

/** Formats a list item. A mapping that has comments or is too long for one line uses block style. */
function formatListItem(draft: Draft, indent: string, depth: number): string[] {
  const inline = `${indent}- ${formatInline(draft)}`;
  if (draft.kind !== 'map' || (inline.length <= MAX_LINE_WIDTH && !hasComments(draft))) return [inline];
  const lines = draft.entries.flatMap((entry) => formatEntry(entry, `${indent}  `, depth + 1));
  const firstKey = lines.findIndex((line) => !line.trimStart().startsWith('#'));
  return lines.map((line, index) => (index === firstKey ? `${indent}- ${line.trimStart()}` : line));
}

function isEmpty(draft: Draft): boolean {
  return draft.kind !== 'value' && (draft.kind === 'list' ? draft.items : draft.entries).length === 0;
}

function hasComments(draft: Draft): boolean {
  if (draft.kind === 'list') return draft.items.some((item) => hasComments(item.draft));
  return draft.kind === 'map' && draft.entries.some((entry) => entry.comment !== null || hasComments(entry.draft));
}

function formatInline(draft: Draft): string {
  if (draft.kind === 'value') return `${draft.tag ? `${draft.tag} ` : ''}${formatScalar(draft.value)}`;
  if (draft.kind === 'list') return `[${draft.items.map((item) => formatInline(item.draft)).join(', ')}]`;
  if (draft.entries.length === 0) return '{}';
  return `{ ${draft.entries.map((entry) => `${formatScalar(entry.key)}: ${formatInline(entry.draft)}`).join(', ')} }`;
}

/**
 * Quotes a scalar if needed. The result is also valid in YAML flow style. Paths and values such as `10.0.0.1:80` stay
 * unquoted.
 */
function formatScalar(value: string | number | boolean): string {
  if (typeof value !== 'string') return String(value);
  if (/^[A-Za-z0-9/_][A-Za-z0-9._/+-]*(:\d+[A-Za-z0-9._/+-]*)?$/.test(value) && parsesAsString(value)) return value;
  return escapeControls(JSON.stringify(value));
}

/** Escapes the characters that YAML forbids or treats as line breaks, and that a terminal would act on. */
function escapeControls(text: string): string {
  return text.replaceAll(/[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu, escapeCharacter);
}

function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Whether the unquoted word is a string, and not a number, date or boolean. Ansible reads YAML 1.1, where `no` is false. */
function parsesAsString(word: string): boolean {
  return (
    (['1.1', '1.2'] as const).every((version) => stringify(word, { version }) === `${word}\n`) &&
    !/^\d+:\d+$/.test(word)
  );
}
