/** Renders docs/reference/topology.md from the key descriptions that `lvsctl explain` prints. */
import { type KeyDoc, listKeyDocs } from '../../src/model/config/explain-keys.ts';
import {
  escapeText,
  formatCode,
  formatCodeList,
  formatHeadingLink,
  formatList,
  formatPage,
  wrapText,
} from './markdown.ts';

const INTRODUCTION = `This page describes every key of the topology file. \`lvsctl explain KEY\` prints the same text, and
\`lvsctl schema\` prints a JSON Schema for your editor.

In a path, \`*\` stands for a name that you choose, such as the name of a service. The keys of a list item follow the name
of the list, as in \`services.*.checks.http\`. [full.yaml](../../inventory/topologies/full.yaml) has examples.`;

export function renderTopologyPage(): string {
  const keys = listKeyDocs();
  const sections = keys.filter((key) => getParentPath(key) === '');
  return formatPage('Topology keys', 'src/model/config/schema', [
    INTRODUCTION,
    wrapText(`Top-level keys: ${sections.map((key) => formatHeadingLink(getPath(key))).join(', ')}.`),
    ...sortByParent(keys, '').flatMap((key) => renderKey(key, keys)),
  ]);
}

/** A key that is allowed in several places is described once, under its shortest path. */
function getPath({ paths }: KeyDoc): string {
  return paths.reduce((shortest, path) => (path.length < shortest.length ? path : shortest));
}

function getParentPath(key: KeyDoc): string {
  return getPath(key).replace(/(\.\*)?\.?[^.]+$/, '');
}

/** Returns the keys below `parent`, each followed by its own child keys. */
function sortByParent(keys: readonly KeyDoc[], parent: string): KeyDoc[] {
  const children = keys.filter((key) => getParentPath(key) === parent);
  return [...new Set(children.flatMap((key) => [key, ...sortByParent(keys, getPath(key))]))];
}

/** The schema marks the key that names a check's kind as required, but a check has only one of these keys. */
function formatDefault(key: KeyDoc): string {
  if (!key.required) return escapeText(key.default ?? '');
  return getParentPath(key).endsWith('.checks')
    ? 'none (the key selects the kind of check)'
    : 'none (the key is required)';
}

function renderKey(key: KeyDoc, keys: readonly KeyDoc[]): string[] {
  const path = getPath(key);
  const children = key.keys.map((name) => formatChildLink(path, name, keys));
  const details: readonly (readonly [label: string, text: string])[] = [
    ['Value', escapeText(key.expected)],
    ['Default', formatDefault(key)],
    ['Reason', escapeText(key.reason ?? '')],
    ['Example', formatCode(`${path.split('.').at(-1)}: ${key.example}`)],
    ['Keys', children.join(', ')],
    ['Also at', formatCodeList(key.paths.filter((other) => other !== path))],
  ];
  return [
    `${path.includes('.') ? '###' : '##'} ${formatCode(path)}`,
    wrapText(escapeText(key.meaning)),
    formatList(details.filter(([, text]) => text !== '').map(([label, text]) => `${label}: ${text}`)),
  ];
}

function formatChildLink(parent: string, name: string, keys: readonly KeyDoc[]): string {
  const child = keys.find(({ paths }) => paths.includes(`${parent}.${name}`) || paths.includes(`${parent}.*.${name}`));
  return child === undefined ? formatCode(name) : formatHeadingLink(getPath(child), name);
}
