/** Recognizes files that are not a keepalived.conf, so that the error can name their format. */

const FORMATS: readonly (readonly [pattern: RegExp, description: string])[] = [
  [
    /^virtual6?[ \t]*=/m,
    'an ldirectord configuration; run ipvsadm -Sn on its active director, and import the output instead',
  ],
  [/^\s*\S*ipvsadm -A -[tuf] /m, 'a shell script; import the output of ipvsadm -Sn instead'],
  [/^IP Virtual Server version/m, 'an IPVS table; import the output of ipvsadm -Sn instead'],
  [/^(?:frontend|backend|listen) \S+[ \t]*$/m, 'an HAProxy configuration'],
  [/^(?:http|stream|upstream \S+)[ \t]*\{/m, 'an nginx configuration'],
  [/^directors:/m, 'an lvsctl topology'],
];

/** Describes the format of a file that defines no instance and no service, or returns undefined if it is unknown. */
export function findForeignFormat(text: string): string | undefined {
  return FORMATS.find(([pattern]) => pattern.test(text))?.[1];
}

/** Returns the number of the first line that has Jinja or ERB syntax, or undefined. Comments are ignored. */
export function findTemplateLine(text: string): number | undefined {
  const index = text.split('\n').findIndex((line) => /^[^#!"]*(?:\{\{|\{%|<%)/.test(line));
  return index < 0 ? undefined : index + 1;
}
