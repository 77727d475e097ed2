/** Checks that a director can run the commands of the topology, and that it is safe to run them as root. */

import { COMMAND_ENVIRONMENT, listCandidatePaths } from '../../../model/command-environment.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import { SCRIPT_USER } from '../desired/agent-units.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { DirectorCommand } from '../desired/director-commands.ts';
import type { HostFacts, HostQuery } from '../facts/host-facts.ts';

type ExecutedFile = DirectorCommand['files'][number];

/** Returns what must be read from a director for {@link findCommandProblems}. */
export function buildCommandQuery(
  commands: readonly DirectorCommand[],
): Pick<HostQuery, 'rootPrograms' | 'commandPaths' | 'commandRequirements'> {
  // `lvsctl apply` creates the default user together with a group of the same name.
  const listAccounts = (names: readonly (string | undefined)[]): string[] => [
    ...new Set(names.flatMap((name) => (name === undefined || name === 'root' || name === SCRIPT_USER ? [] : [name]))),
  ];
  const listNames = (files: readonly ExecutedFile[]): string[] => [...new Set(files.map(({ file }) => file))];
  const required = commands.flatMap(({ files }) => files).filter(({ isRequired }) => isRequired);
  return {
    rootPrograms: listNames(commands.flatMap(({ user, files }) => (user === 'root' ? files : []))),
    commandPaths: listNames(commands.flatMap(({ files }) => files)).flatMap(listCandidatePaths),
    commandRequirements:
      commands.length === 0
        ? null
        : {
            users: listAccounts(commands.map(({ user }) => user)),
            groups: listAccounts(commands.map(({ group }) => group)),
            programs: listNames(required.filter(({ isProgram }) => isProgram)),
            scripts: listNames(required.filter(({ isProgram }) => !isProgram)),
          },
  };
}

/** Finds the files that make it unsafe to run a command as root. They stop an apply. */
export function findCommandProblems({ name, user, files }: DirectorCommand, facts: HostFacts): Finding[] {
  return user === 'root' ? files.flatMap(({ file }) => describeUnsafeFile(name, file, facts) ?? []) : [];
}

/** Finds what the commands lack on the host. This does not stop an apply, because a later playbook may install it. */
export function listCommandWarnings({ director }: DesiredHost, facts: HostFacts): Finding[] {
  return (director?.commands ?? []).flatMap((command) => [
    ...listMissingRequirements(command, facts),
    ...listKeepalivedCalls(command, facts),
  ]);
}

function listKeepalivedCalls({ name, files, keepalivedCalls = [] }: DirectorCommand, facts: HostFacts): Finding[] {
  const paths = files.flatMap(({ file }) => listCandidatePaths(file));
  const inFiles = (facts.keepalivedCalls ?? []).filter(({ path }) => paths.includes(path));
  const calls = [...keepalivedCalls.map((text) => ({ text, path: '', line: 0 })), ...inFiles];
  return calls.map(({ text, path, line }) => {
    const call = `${name} runs \`${text}\`${path && ` in ${path}:${line}`}`;
    if (/ (re)?start\b/.test(text))
      return hostFinding(
        'host.command_broken',
        `${call}, which would start a second VRRP daemon`,
        `Remove that command.`,
      );
    const fix = name.startsWith('script ')
      ? 'Replace that command with `exit 1`, so that the tracker goes down.'
      : 'Remove that command, and track a script that exits with 1 instead (`track.scripts`).';
    return hostFinding(
      'host.command_broken',
      `${call}, which moves no VIP, because lvs-agent replaces keepalived`,
      fix,
    );
  });
}

function listMissingRequirements({ name, user, group, files }: DirectorCommand, facts: HostFacts): Finding[] {
  const missing = facts.missingForCommands;
  return [
    ...(missing?.users.includes(user)
      ? [
          hostFinding(
            'host.command_broken',
            `${name} runs as the user ${user}, which does not exist on this host`,
            `Create the user, or change \`user\`.`,
          ),
        ]
      : []),
    ...(group !== undefined && missing?.groups.includes(group)
      ? [
          hostFinding(
            'host.command_broken',
            `${name} runs with the group ${group}, which does not exist on this host`,
            `Create the group, or change \`group\`.`,
          ),
        ]
      : []),
    ...files.flatMap((file) => describeMissingFile(name, file, facts) ?? []),
  ];
}

function describeMissingFile(
  name: string,
  { file, isProgram, isRequired }: ExecutedFile,
  { missingForCommands: missing }: HostFacts,
): Finding | undefined {
  if (!isRequired || !(isProgram ? missing?.programs : missing?.scripts)?.includes(file)) return undefined;
  if (!file.startsWith('/'))
    return hostFinding(
      'host.command_broken',
      `${name} runs ${file}, which is not in ${COMMAND_ENVIRONMENT.PATH} on this host`,
      `Install it, or give its absolute path.`,
    );
  const cause = isProgram ? 'is missing or not executable' : 'is missing';
  return hostFinding(
    'host.command_broken',
    `${name} runs ${file}, which ${cause} on this host`,
    `Install it, or correct the path.`,
  );
}

function describeUnsafeFile(name: string, file: string, { changeable }: HostFacts): Finding | undefined {
  const path = listCandidatePaths(file).find((candidate) => changeable[candidate] !== undefined);
  if (path === undefined) return undefined;
  const where = path === file ? 'its path' : `${path}, where the program is looked up`;
  return hostFinding(
    'host.unsafe_command',
    `${name} would run ${file} as root, but non-root users can modify '${changeable[path]}' in ${where}`,
    `Make it owned and writable only by root, or set a different \`user\`.`,
  );
}
