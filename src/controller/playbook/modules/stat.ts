/** The `stat` module returns the metadata of a path on the host. */

import type { StepResult } from '../../transport/shell/script-step-types.ts';
import { joinShellLines, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { quoteHostPath } from '../host-scripts/write-file.ts';

const CHECKSUM_ALGORITHMS = ['md5', 'sha1', 'sha224', 'sha256', 'sha384', 'sha512'] as const;

export const stat = defineHostModule({
  name: 'stat',
  hostLocal: true,
  arguments: {
    path: { type: 'str', required: true, aliases: ['dest', 'name'] },
    follow: { type: 'bool', default: false },
    get_checksum: { type: 'bool', default: true },
    checksum_algorithm: {
      type: 'str',
      choices: CHECKSUM_ALGORITHMS,
      default: 'sha1',
      aliases: ['checksum', 'checksum_algo'],
    },
    get_attributes: { type: 'bool', default: true },
    get_mime: { type: 'bool', default: true },
  },
  step: ({ path, follow, get_checksum, checksum_algorithm }) =>
    joinShellLines(
      sh`at=${quoteHostPath(path)}
[ -e "$at" ] || [ -L "$at" ] || exit 0`,
      sh`print_field stat "$(stat ${follow ? '-L' : null} -c '%f %u %g %s %i %h %X %Y %Z %U %G' -- "$at")" || fail "cannot stat $at"
[ -r "$at" ] && print_field readable 1
[ -w "$at" ] && print_field writeable 1
[ -x "$at" ] && print_field executable 1`,
      follow
        ? null
        : sh`[ -L "$at" ] && { print_field lnk_target "$(readlink -- "$at")"; print_field lnk_source "$(readlink -f -- "$at")"; exit 0; }`,
      get_checksum
        ? sh`[ -f "$at" ] && [ -r "$at" ] && { ${`${checksum_algorithm}sum`} <"$at" | { read -r lvs_sum _; print_field checksum "$lvs_sum"; }; }`
        : null,
      sh`:`,
    ),
  result: (output, { path }) => ({ changed: false, stat: parseStat(output, path) }),
});

const FILE_TYPES: Readonly<Record<number, string>> = {
  1: 'isfifo',
  2: 'ischr',
  4: 'isdir',
  6: 'isblk',
  8: 'isreg',
  10: 'islnk',
  12: 'issock',
};
const PERMISSION_BITS = ['rusr', 'wusr', 'xusr', 'rgrp', 'wgrp', 'xgrp', 'roth', 'woth', 'xoth'];

function parseStat({ stdout }: StepResult, path: string): Readonly<Record<string, unknown>> {
  const fields = parseStepOutput(stdout);
  const [raw, uid, gid, size, inode, nlink, atime, mtime, ctime, user, group] = (fields.get('stat') ?? '').split(' ');
  if (raw === undefined || raw === '') return { exists: false };
  const bits = Number.parseInt(raw, 16);
  const numbers = { uid, gid, size, inode, nlink, atime, mtime, ctime };
  return {
    exists: true,
    path,
    mode: `0${(bits & 0o7777).toString(8).padStart(3, '0')}`,
    pw_name: user,
    gr_name: group,
    ...Object.fromEntries(Object.entries(numbers).map(([key, value]) => [key, Number(value)])),
    ...Object.fromEntries(Object.entries(FILE_TYPES).map(([kind, name]) => [name, bits >> 12 === Number(kind)])),
    ...Object.fromEntries(PERMISSION_BITS.map((name, at) => [name, (bits & (0o400 >> at)) !== 0])),
    isuid: (bits & 0o4000) !== 0,
    isgid: (bits & 0o2000) !== 0,
    ...Object.fromEntries(['readable', 'writeable', 'executable'].map((key) => [key, fields.has(key)])),
    ...Object.fromEntries([...fields].filter(([key]) => /^(?:lnk_|checksum)/.test(key))),
  };
}
