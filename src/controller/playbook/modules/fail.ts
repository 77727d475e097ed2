/** The `fail` module fails the task with a message. */
import { defineControllerModule } from '../definition/module.ts';

export const fail = defineControllerModule({
  name: 'fail',
  arguments: { msg: { type: 'str', default: 'Failed as requested from task' } },
  run: ({ msg }) => ({ changed: false, failed: true, msg }),
});
