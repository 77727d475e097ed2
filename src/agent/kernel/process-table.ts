/** Reads the names and command lines of the running processes from /proc (proc(5)). */
import { readdir, readFile } from 'node:fs/promises';

/** Reading a command line needs a lock on the memory of its process, which a hanging process may hold. */
const READ_TIMEOUT_MS = 2_000;

/** The files whose read has not returned. They are not read again, so that one process blocks only one thread. */
const hangingReads = new Set<string>();

export async function listProcessIds(): Promise<string[]> {
  return (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
}

/**
 * Returns the command line of a process, or a list with only its name. The list is empty if the process has ended,
 * which includes a zombie.
 * @throws if the agent itself lacks the resources to read the file
 */
export async function readProcessWords(pid: string, isCommandLine: boolean): Promise<string[]> {
  const text = await readProcessFile(`/proc/${pid}/${isCommandLine ? 'cmdline' : 'stat'}`);
  if (isCommandLine) return text === '' ? [] : text.replace(/\0$/, '').split('\0');
  // The name may contain parentheses itself.
  const [, name, state = ''] = /^\d+ \((.*)\) (\S)/s.exec(text) ?? [];
  return name === undefined || 'ZX'.includes(state) ? [] : [name];
}

const UNREADABLE_PROCESS_CODES: readonly string[] = ['ENOENT', 'ESRCH', 'EACCES', 'EPERM'];

async function readProcessFile(path: string): Promise<string> {
  if (hangingReads.has(path)) return '';
  const timeout = Promise.withResolvers<string>();
  const timer = setTimeout(() => {
    hangingReads.add(path);
    timeout.reject(new Error(`reading ${path} timed out`));
  }, READ_TIMEOUT_MS);
  const read = readFile(path, 'utf8')
    .catch((error: NodeJS.ErrnoException) => {
      if (UNREADABLE_PROCESS_CODES.includes(error.code ?? '')) return '';
      throw error;
    })
    .finally(() => {
      clearTimeout(timer);
      hangingReads.delete(path);
    });
  return Promise.race([read, timeout.promise]);
}
