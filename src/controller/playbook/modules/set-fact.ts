/** Gives the host variables for the rest of the run. */
import { controllerModule } from '../definition/module.ts';

export const setFact = controllerModule({
  name: 'set_fact',
  open: true,
  arguments: { cacheable: { type: 'bool', default: false } },
  run: (_args, { others }) => ({
    changed: false,
    ansible_facts: Object.fromEntries(Object.entries(others).map(([name, value]) => [name, flagged(value)])),
  }),
});

/** As Ansible has it: the words for true and false are no texts here. */
function flagged(value: unknown): unknown {
  if (typeof value !== 'string' || !/^(?:true|false|yes|no)$/i.test(value)) return value;
  return /^(?:true|yes)$/i.test(value);
}
