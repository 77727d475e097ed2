/** The `debug` module prints a message or the value of an expression. */
import { defineControllerModule } from '../definition/module.ts';

export const debug = defineControllerModule({
  name: 'debug',
  arguments: {
    msg: { type: 'raw' },
    var: { type: 'expressions' },
    verbosity: { type: 'int', default: 0 },
  },
  conflict: (written) => (written.has('msg') && written.has('var') ? 'accepts msg or var, but not both' : null),
  run(args, { evaluate, verbosity }) {
    if (args.verbosity > verbosity)
      return { changed: false, skipped: true, msg: `run with -${'v'.repeat(args.verbosity)} to show this message` };
    const [expression] = args.var ?? [];
    if (expression === undefined)
      return { changed: false, msg: args.msg ?? 'Hello world!', shown: args.msg ?? 'Hello world!' };
    const value = evaluate(expression);
    return { changed: false, [expression]: value, shown: { [expression]: value } };
  },
});
