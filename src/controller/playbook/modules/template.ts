/** Puts a file on the host that is made of a template here. */
import { lines, sh } from '../../transport/shell/sh-template.ts';
import { type HostContext, hostModule } from '../definition/module.ts';
import { contentOf, fileResult, hostPath, intoFolder, octal, putFile } from '../host-scripts/write-file.ts';
import { placeIn } from '../jinja/line-column.ts';
import { TemplateError } from '../jinja/template-error.ts';

interface Wanted {
  readonly src: string;
  readonly trim_blocks: boolean;
  readonly lstrip_blocks: boolean;
}

export const template = hostModule({
  name: 'template',
  apart: true,
  template: 'src',
  arguments: {
    src: { type: 'str', required: true },
    dest: { type: 'str', required: true },
    owner: { type: 'str' },
    group: { type: 'str' },
    mode: { type: 'copiedMode' },
    backup: { type: 'bool', default: false },
    force: { type: 'bool', default: true },
    validate: { type: 'str' },
    trim_blocks: { type: 'bool', default: true },
    lstrip_blocks: { type: 'bool', default: false },
  },
  files: ({ src }) => [{ name: src, folder: 'templates' }],
  step(args, context) {
    const text = made(args, context);
    if ('problem' in text) return text.problem;
    return lines(
      sh`dest=${hostPath(args.dest)}`,
      intoFolder(args.src, args),
      putFile(contentOf(text.text), args.mode === 'preserve' ? { ...args, mode: octal(text.mode) } : args),
    );
  },
  result(printed, args, context) {
    const text = context.diff ? made(args, context) : null;
    return fileResult(printed, text !== null && 'text' in text ? text.text : null);
  },
});

function made(
  { src, trim_blocks, lstrip_blocks }: Wanted,
  { file, render }: HostContext,
): { readonly text: string; readonly mode: number } | { readonly problem: string } {
  const { text, path, mode } = file(src);
  if (text === null) return { problem: `${src} is no text` };
  try {
    return { text: render(text, { trimBlocks: trim_blocks, lstripBlocks: lstrip_blocks }), mode };
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    const { line, column } = placeIn(text, error.offset ?? 0);
    return { problem: `${path}:${line}:${column}: ${error.message}` };
  }
}
