/** Puts a file, a folder or a text on the host. */
import { lines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import { hostModule } from '../definition/module.ts';
import { copyFolder, unpackFolder, wroteBelow } from '../host-scripts/copy-folder.ts';
import { contentOf, fileResult, hostPath, intoFolder, octal, putFile } from '../host-scripts/write-file.ts';

export const copy = hostModule({
  name: 'copy',
  apart: true,
  arguments: {
    src: { type: 'str' },
    content: { type: 'raw' },
    dest: { type: 'str', required: true },
    owner: { type: 'str' },
    group: { type: 'str' },
    mode: { type: 'copiedMode' },
    directory_mode: { type: 'mode' },
    backup: { type: 'bool', default: false },
    force: { type: 'bool', default: true },
    remote_src: { type: 'bool', default: false },
    validate: { type: 'str' },
  },
  conflict: (written) => (written.has('src') === written.has('content') ? 'takes either src or content' : null),
  files: ({ src, remote_src }) => (src === undefined || remote_src ? [] : [{ name: src, folder: 'files' }]),
  step(args, { file }) {
    const { src } = args;
    const dest = sh`dest=${hostPath(args.dest)}`;
    if (src === undefined) {
      return args.mode === 'preserve'
        ? 'mode: preserve is for files that are copied'
        : lines(dest, putFile(contentOf(args.content), args));
    }
    const put = (content: ShellText, own: ShellText) =>
      lines(intoFolder(src, args), putFile(content, args.mode === 'preserve' ? { ...args, mode: own } : args));
    if (args.remote_src) {
      const from = hostPath(src);
      return lines(
        dest,
        sh`[ -r ${from} ] || fail ${`${src} is not there, or cannot be read`}`,
        sh`if [ -d ${from} ]; then from=${from}`,
        copyFolder(src, { ...args, keeps: true }),
        sh`else`,
        put(sh`cat -- ${from}`, sh`"$(stat -Lc %a -- ${from})"`),
        sh`fi`,
      );
    }
    const sent = file(src);
    if (sent.below === undefined) return lines(dest, put(contentOf(sent), sh`${octal(sent.mode)}`));
    return lines(dest, unpackFolder(sent.below), copyFolder(src, args));
  },
  result(printed, args, { diff, file }) {
    const below = wroteBelow(printed);
    if (below !== null) return below;
    const after = args.src === undefined ? args.content : args.remote_src || !diff ? null : file(args.src).text;
    return fileResult(printed, typeof after === 'string' ? after : null);
  },
});
