/** The handle for a running lab, which the other lab functions take as an argument. */

import { LabError } from './lab-error.ts';
import { getLabPaths, type LabPaths } from './lab-paths.ts';
import { findNamespace, type Namespace } from './namespace.ts';
import { type LabState, readLabState } from './running-lab-state-file.ts';

export interface Lab extends LabState {
  readonly paths: LabPaths;
  readonly namespace: Namespace;
}

/**
 * Returns the handle of a running lab.
 * @throws LabError if no lab with this name is running
 */
export async function openLab(name?: string): Promise<Lab> {
  const paths = getLabPaths(name);
  const namespace = await findNamespace(paths);
  const record = await readLabState(paths);
  if (namespace === undefined || record === undefined) {
    const problem = namespace === undefined ? 'is not up' : 'is still starting, or its start was interrupted';
    const suffix = name === undefined ? '' : ` --name ${name}`;
    throw new LabError(`the lab ${paths.name} ${problem}`, { code: 5, hints: [`run: lvsctl lab up${suffix}`] });
  }
  return { paths, namespace, ...record };
}
