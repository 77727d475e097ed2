/** Gives the host variables for the rest of the run. */
import { defineControllerModule } from '../definition/module.ts';

export const setFact = defineControllerModule({
  name: 'set_fact',
  acceptsAnyArgument: true,
  arguments: { cacheable: { type: 'bool', default: false } },
  run: (_args, { others }) => ({
    changed: false,
    ansible_facts: Object.fromEntries(Object.entries(others).map(([name, value]) => [name, convertBooleanWord(value)])),
  }),
});

/** As Ansible has it: the words for true and false are no texts here. */
function convertBooleanWord(value: unknown): unknown {
  if (typeof value !== 'string' || !/^(?:true|false|yes|no)$/i.test(value)) return value;
  return /^(?:true|yes)$/i.test(value);
}
