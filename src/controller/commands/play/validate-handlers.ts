/**
 * Finds handlers that could never run, before the playbook starts. Without this check, a service could keep its old
 * configuration and no error would be reported.
 */

import { suggestName } from '../../../model/config/suggest-name.ts';
import type { Problem } from '../../../model/config/validation-problem.ts';
import type { Play, PlayItem, SourcePosition, Task } from '../../playbook/definition/playbook.ts';
import { isTemplated } from '../../playbook/parse/keyword-reader.ts';

export function findHandlerProblems({ sections, handlers }: Play): Problem[] {
  const error = { expected: null, severity: 'error', suggestion: null } as const;
  const unsupported = [
    ...handlers.flatMap(findUnsupported),
    ...findDuplicates(handlers.flatMap(listStaticTasks)),
    ...sections
      .flat()
      .flatMap(listStaticTasks)
      .flatMap(({ listen, place }) =>
        listen.length === 0 ? [] : [{ ...place, message: 'only a handler can have `listen`' }],
      ),
  ];
  if (unsupported.length > 0) return unsupported.map((problem) => ({ ...error, path: 'handlers', ...problem }));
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

type HandlerProblem = SourcePosition & { readonly message: string };

function findUnsupported(item: PlayItem): HandlerProblem[] {
  if (item.kind === 'task') return [];
  if (item.kind !== 'block') {
    const message =
      'include_tasks and meta are not supported as handlers: use several handlers with the same `listen` name';
    return [{ ...item.place, message }];
  }
  if (item.rescue.length + item.always.length === 0) return item.block.flatMap(findUnsupported);
  return [{ ...item.place, message: 'rescue and always are not supported in handlers' }];
}

/** Ansible runs only one of the handlers that have the same name, and its choice depends on its version. */
function findDuplicates(handlers: readonly Task[]): HandlerProblem[] {
  const byName = Map.groupBy(handlers, ({ name }) => name);
  return [...byName].flatMap(([name, same]) =>
    same.slice(name === null ? same.length : 1).map(({ place }) => ({
      ...place,
      message: `two handlers have the name '${name}'; to run both, give them different names and the same \`listen\` name`,
    })),
  );
}

/** Skips an include with a templated name, because its file is known only at run time. */
function listStaticTasks(item: PlayItem): Task[] {
  if (item.kind === 'task') return [item];
  if (item.kind === 'block') return [...item.block, ...item.rescue, ...item.always].flatMap(listStaticTasks);
  const isStatic = item.kind === 'include' && !isTemplated(String(item.file));
  return isStatic ? [...item.files.values()].flat().flatMap(listStaticTasks) : [];
}
