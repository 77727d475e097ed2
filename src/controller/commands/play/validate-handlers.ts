/**
 * Finds handlers that could never run, before the playbook starts. Without this check, a service could keep its old
 * configuration and no error would be reported.
 */

import { suggestName } from '../../../model/config/suggest-name.ts';
import type { Problem } from '../../../model/config/validation-problem.ts';
import type { Play, PlayItem, Task } from '../../playbook/definition/playbook.ts';
import { isTemplated } from '../../playbook/parse/keyword-reader.ts';

export function findHandlerProblems({ sections, handlers }: Play): Problem[] {
  const error = { expected: null, severity: 'error', suggestion: null } as const;
  const unsupported = handlers.filter(({ kind }) => kind === 'include' || kind === 'meta');
  const message =
    'include_tasks and meta are not supported as handlers: use several handlers with the same `listen` name';
  if (unsupported.length > 0)
    return unsupported.map(({ place }) => ({ ...place, ...error, path: 'handlers', message }));
  const known = handlers
    .flatMap(listStaticTasks)
    .flatMap(({ name, moduleName, listen }) => [name ?? moduleName, ...listen]);
  if (known.some(isTemplated)) return [];
  return [...sections.flat(), ...handlers].flatMap(listStaticTasks).flatMap(({ notify, place }) =>
    notify
      .map(String)
      .filter((name) => !isTemplated(name) && !known.includes(name))
      .map((name) => ({
        ...place,
        ...error,
        path: 'notify',
        message: `unknown handler '${name}'`,
        suggestion: suggestName(name, known),
      })),
  );
}

/**
 * Lists the tasks of a playbook item that are known before the run. Skips includes with a templated file name, because
 * the file is known only at run time.
 */
function listStaticTasks(item: PlayItem): Task[] {
  if (item.kind === 'task') return [item];
  if (item.kind === 'block') return [...item.block, ...item.rescue, ...item.always].flatMap(listStaticTasks);
  const isStatic = item.kind === 'include' && !isTemplated(String(item.file));
  return isStatic ? [...item.files.values()].flat().flatMap(listStaticTasks) : [];
}
