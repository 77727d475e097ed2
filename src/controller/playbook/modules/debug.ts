/** The `debug` module prints a message or the value of an expression. */
import { defineControllerModule } from '../definition/module.ts';

export const debug = defineControllerModule({
  name: 'debug',
  arguments: {
    msg: { type: 'raw' },
    var: { type: 'expressions' },
    verbosity: { type: 'int', default: 0 },
  },
  conflict: (written) => (written.has('msg') && written.has('var') ? 'takes msg or var, not both' : null),
  run(args, { evaluate, verbosity }) {
    if (args.verbosity > verbosity)
      return { changed: false, skipped: true, msg: `shown from -${'v'.repeat(args.verbosity)} on` };
    const [expression] = args.var ?? [];
    if (expression === undefined)
      return { changed: false, msg: args.msg ?? 'Hello world!', shown: args.msg ?? 'Hello world!' };
    const value = evaluate(expression);
    return { changed: false, [expression]: value, shown: { [expression]: value } };
  },
});
