/** The environment in which the commands of the topology start, and the search for their programs. */

export const COMMAND_ENVIRONMENT = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  LANG: 'C.UTF-8',
} as const;

/** Returns the paths at which a program is looked up, in order. An absolute path is its only candidate. */
export function listCandidatePaths(file: string): string[] {
  return file.startsWith('/') ? [file] : COMMAND_ENVIRONMENT.PATH.split(':').map((folder) => `${folder}/${file}`);
}
