/** Fails with a sentence. */
import { controllerModule } from '../definition/module.ts';

export const fail = controllerModule({
  name: 'fail',
  arguments: { msg: { type: 'str', default: 'Failed as requested from task' } },
  run: ({ msg }) => ({ changed: false, failed: true, msg }),
});
