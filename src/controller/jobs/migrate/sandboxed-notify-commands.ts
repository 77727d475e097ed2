/**
 * Looks for notify commands that do something that the agent's sandbox prevents. A notify command is never run as a
 * trial, because it acts on a change of state that has not happened. Its text is searched instead. Does no I/O.
 */
import { listCandidatePaths } from '../../../model/command-environment.ts';
import { listExecutedFiles } from '../../../model/config/command-executable-paths.ts';
import type { Config } from '../../../model/config/config.ts';
import type { Argv } from '../../../model/config/field-schemas.ts';
import { listNotifyCommands } from '../../../model/config/schema/notify.ts';
import type { RunAs } from '../../../model/config/schema/run-as.ts';
import { formatCommand } from '../../../model/config/shell-command.ts';
import type { ScriptLine } from '../../host/facts/keepalived.ts';

export interface NotifyCommand {
  /** The instance, sync group or service that has the command. */
  readonly owner: string;
  readonly text: string;
  /** The files that the command may execute. */
  readonly paths: readonly string[];
}

export function listSandboxedNotifyCommands(config: Config, director: string): NotifyCommand[] {
  const instances = config.instances.filter(({ speakers }) =>
    speakers.some((speaker) => speaker.director === director),
  );
  const groups = config.syncGroups.filter(({ members }) => instances.some(({ name }) => members.includes(name)));
  const describe = (owner: string, { unconfined }: RunAs, commands: readonly (Argv | null)[]): NotifyCommand[] =>
    commands.flatMap((run) =>
      unconfined || run === null
        ? []
        : {
            owner,
            text: formatCommand(run),
            paths: listExecutedFiles(run).flatMap(({ file }) => listCandidatePaths(file)),
          },
    );
  return [
    ...[...instances, ...groups].flatMap(({ name, notify }) => describe(name, notify, listNotifyCommands(notify))),
    ...config.services.flatMap(({ name, quorum, notify, realservers }) => [
      ...describe(name, notify, [quorum.up, quorum.down]),
      ...realservers.flatMap(({ notify: own = notify }) => describe(name, own, [own.up, own.down])),
    ]),
  ];
}

const COMMAND_START = String.raw`(?:^|[;&|(){]|\b(?:then|do|else|exec)\s)\s*(?:/\S*/)?`;
const PROTECTED_PATH = `["']?/(?:etc|usr|boot|home|root|proc/sys)/`;

const SANDBOX_LIMITS: readonly (readonly [pattern: RegExp, action: string])[] = [
  [
    new RegExp(
      [
        '(?<![&>|<])&(?![&>])',
        String.raw`${COMMAND_START}(?:nohup|setsid|daemon|daemonize|start-stop-daemon)\s`,
        String.raw`${COMMAND_START}(?:nginx|haproxy)(?:\s*$|\s+-[cfD]\b)`,
        String.raw`\s--daemon(?:ize)?\b`,
      ].join('|'),
    ),
    'start a background program',
  ],
  [
    new RegExp(
      [
        String.raw`>\s*${PROTECTED_PATH}`,
        String.raw`${COMMAND_START}(?:tee|touch|rm|mkdir|chmod|chown|mv|sed(?=[^;&|]*\s-i))\b[^;&|]*\s${PROTECTED_PATH}`,
        String.raw`${COMMAND_START}(?:cp|ln|install|rsync)\s[^;&|]*\s${PROTECTED_PATH}\S*\s*(?:$|[;&|>]|2>)`,
        String.raw`${COMMAND_START}sysctl\s[^;&|]*(?:=|-p\b)`,
      ].join('|'),
    ),
    'write to a read-only path such as /etc',
  ],
];

/** @param lines - all lines of the text files in the commands' `paths` */
export function findSandboxWarnings(commands: readonly NotifyCommand[], lines: readonly ScriptLine[]): string[] {
  const isOtherLanguage = ({ line, text }: ScriptLine): boolean => line === 1 && /^#!(?!.*sh\b)/.test(text);
  const skipped = new Set(lines.filter(isOtherLanguage).map(({ path }) => path));
  return commands.flatMap(({ owner, text, paths }) => {
    const sources = [
      { where: '', text },
      ...lines
        .filter(({ path }) => paths.includes(path) && !skipped.has(path))
        .map(({ path, line, text }) => ({ where: ` (${path}:${line})`, text })),
    ];
    return SANDBOX_LIMITS.flatMap(([pattern, action]) => {
      const found = sources.find((source) => pattern.test(removeProse(source.text)));
      return found === undefined
        ? []
        : `a notify command of ${owner} seems to ${action}${found.where}, which does not work in the agent's sandbox; set \`unconfined: true\``;
    });
  });
}

/** Removes the comment of a line, and the `&` between the parameters of a URL. */
function removeProse(line: string): string {
  return line.replace(/(^|\s)#.*/s, '').replaceAll(/&(?=\w+=)/g, '');
}
