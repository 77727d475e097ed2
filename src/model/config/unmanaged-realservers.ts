/** Finds the realservers that lvsctl never logs in to (`managed: false`). */
import type { Config } from './config.ts';

export function listUnmanagedRealservers({ realservers }: Pick<Config, 'realservers'>): string[] {
  return realservers.filter(({ unmanaged }) => unmanaged).map(({ name }) => name);
}

/** Returns the command that prints what the owner of an unmanaged realserver must run. */
export function formatExportCommand(realserver: string): string {
  return `lvsctl export realserver ${realserver}`;
}
