/** Checks templates and expressions for syntax errors and unsupported filters before the playbook runs. */
import { dirname, isAbsolute, join } from 'node:path';
import type { Raw } from '../../../model/config/parser/yaml-node-tree.ts';
import { TemplateError, toLineColumn } from '../jinja/template-error.ts';
import { parseExpression, parseTemplate } from '../jinja/template-parser.ts';
import { collectExpressions, findUnknownFilter } from '../jinja/unknown-filters.ts';
import { reportError, type SourceFile } from './source-file.ts';

/** Checks every string in a YAML node, recursively, for template errors. */
export function checkTemplates(source: SourceFile, raw: Raw): void {
  if (raw.kind === 'list') for (const item of raw.items) checkTemplates(source, item);
  else if (raw.kind === 'map') for (const item of raw.entries.values()) checkTemplates(source, item);
  else if (typeof raw.value === 'string' && /\{[{%#]/.test(raw.value)) {
    const text = raw.value;
    checkSyntax(source, raw, text, () => collectExpressions(parseTemplate(text)));
  }
}

/**
 * Checks a template file for errors. The file is looked up in the same directories as at run time. A missing file is
 * reported only at run time, because the task may be skipped.
 */
export function checkTemplateFile({ context }: SourceFile, name: string): void {
  const [main] = context.sources;
  if (main === undefined) return;
  for (const folder of ['templates', '.']) {
    const path = isAbsolute(name) ? name : join(dirname(main.path), folder, name);
    const text = context.files.read(path);
    if (text === null) continue;
    const file = isAbsolute(name) ? name : join(dirname(main.file), folder, name);
    const source: SourceFile = { path, file, findings: [], context, includeChain: [] };
    context.sources.push(source);
    context.texts.push(text);
    checkFileSyntax(source, text);
    return;
  }
}

function checkFileSyntax(source: SourceFile, text: string): void {
  try {
    const unknown = findUnknownFilter(collectExpressions(parseTemplate(text)));
    if (unknown !== null) throw unknown;
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    const position = toLineColumn(text, error.offset ?? 0);
    reportError(
      source,
      { kind: 'scalar', value: '', source: '', path: '', position, keyPosition: null },
      error.message,
    );
  }
}

export function checkExpression(source: SourceFile, raw: Raw, expression: string): void {
  checkSyntax(source, raw, expression, () => [parseExpression(expression)]);
}

function checkSyntax(
  source: SourceFile,
  raw: Raw,
  text: string,
  parse: () => Parameters<typeof findUnknownFilter>[0],
): void {
  try {
    const unknown = findUnknownFilter(parse());
    if (unknown !== null) throw unknown;
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    const { offset } = error;
    reportError(
      source,
      withErrorColumn(raw, text, offset),
      `${error.message} (in ${formatExcerpt(text, offset ?? 0)})`,
    );
  }
}

/**
 * Returns a copy of the YAML node whose position is the exact column of a template error. This works only for a
 * single-line string, so other nodes are returned unchanged.
 */
function withErrorColumn(raw: Raw, text: string, offset: number | null): Raw {
  if (offset === null || text.includes('\n') || raw.kind !== 'scalar') return raw;
  const { line, column } = raw.position;
  // If the YAML string was quoted, add one column for the opening quote. The parser does not record quoting, so infer
  // it: YAML requires quotes around a string that starts with one of these characters.
  const quote = /^[[{'"%@`*&!|>#]/.test(raw.source) ? 1 : 0;
  return { ...raw, position: { line, column: column + quote + offset } };
}

function formatExcerpt(text: string, offset: number): string {
  const line = text.slice(text.lastIndexOf('\n', offset - 1) + 1).split('\n')[0] ?? '';
  return `'${line.length > 60 ? `${line.slice(0, 60)}…` : line}'`;
}
