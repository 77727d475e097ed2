/** Handlers that would never run, found before anything does: a service would go on with its old configuration, unnoticed. */
import type { Problem } from '../../../model/config/problem.ts';
import { closest } from '../../../model/config/suggest-name.ts';
import type { Item, Play, Task } from '../../playbook/definition/playbook.ts';
import { isTemplated } from '../../playbook/parse/keyword-reader.ts';

export function handlerProblems({ sections, handlers }: Play): Problem[] {
  const error = { expected: null, severity: 'error', suggestion: null } as const;
  const unfit = handlers.filter(({ kind }) => kind === 'include' || kind === 'meta');
  const message = 'include_tasks and meta are not supported as handlers: let several tasks listen to one name';
  if (unfit.length > 0) return unfit.map(({ place }) => ({ ...place, ...error, path: 'handlers', message }));
  const known = handlers
    .flatMap(certainTasks)
    .flatMap(({ name, moduleName, listen }) => [name ?? moduleName, ...listen]);
  if (known.some(isTemplated)) return [];
  return [...sections.flat(), ...handlers].flatMap(certainTasks).flatMap(({ notify, place }) =>
    notify
      .map(String)
      .filter((name) => !isTemplated(name) && !known.includes(name))
      .map((name) => ({
        ...place,
        ...error,
        path: 'notify',
        message: `there is no handler '${name}'`,
        suggestion: closest(name, known),
      })),
  );
}

/** Without those of files that only may be meant. */
function certainTasks(item: Item): Task[] {
  if (item.kind === 'task') return [item];
  if (item.kind === 'block') return [...item.block, ...item.rescue, ...item.always].flatMap(certainTasks);
  const isFixed = item.kind === 'include' && !isTemplated(String(item.file));
  return isFixed ? [...item.files.values()].flat().flatMap(certainTasks) : [];
}
