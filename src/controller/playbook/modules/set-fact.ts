/** The `set_fact` module sets host variables for the rest of the run. */
import { defineControllerModule } from '../definition/module.ts';

export const setFact = defineControllerModule({
  name: 'set_fact',
  acceptsAnyArgument: true,
  arguments: { cacheable: { type: 'bool', default: false } },
  run: (_args, { extraArguments }) => ({
    changed: false,
    ansible_facts: Object.fromEntries(
      Object.entries(extraArguments).map(([name, value]) => [name, convertBooleanWord(value)]),
    ),
  }),
});

/**
 * Converts the strings `true`, `false`, `yes` and `no` to booleans, as Ansible does. Other values are returned
 * unchanged.
 */
function convertBooleanWord(value: unknown): unknown {
  if (typeof value !== 'string' || !/^(?:true|false|yes|no)$/i.test(value)) return value;
  return /^(?:true|yes)$/i.test(value);
}
