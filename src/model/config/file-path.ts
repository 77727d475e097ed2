/** Resolves file paths in the topology with string operations only, so that the result is the same on every system. */

/**
 * Resolves `path` relative to `base`. Absolute paths and `~` paths are returned unchanged. `..` never goes above the
 * root directory.
 */
export function resolveFilePath(base: string, path: string): string {
  if (path.startsWith('/') || path === '~' || path.startsWith('~/')) return path;
  return normalizePath(`${base}/${path}`);
}

/** Returns the folder of a file: `a/b.yaml` → `a`, `b.yaml` → `.` */
export function getParentFolder(file: string): string {
  const end = file.lastIndexOf('/');
  return end === -1 ? '.' : end === 0 ? '/' : file.slice(0, end);
}

function normalizePath(path: string): string {
  const absolute = path.startsWith('/');
  const steps: string[] = [];
  for (const step of path.split('/')) {
    const last = steps.at(-1);
    if (step === '' || step === '.') continue;
    if (step !== '..') steps.push(step);
    else if (last !== undefined && last !== '..') steps.pop();
    else if (!absolute) steps.push('..');
  }
  return `${absolute ? '/' : ''}${steps.join('/')}`;
}
