/** The `assert` module fails unless every expression is true. */

import { defineControllerModule } from '../definition/module.ts';
import { isTruthy } from '../jinja/python-values.ts';

export const assert = defineControllerModule({
  name: 'assert',
  arguments: {
    that: { type: 'expressions', required: true },
    fail_msg: { type: 'str', aliases: ['msg'] },
    success_msg: { type: 'str', default: 'All assertions passed' },
    quiet: { type: 'bool', default: false },
  },
  run({ that, fail_msg, success_msg }, { evaluateStrict }) {
    const assertion = that.find((expression) => !isTruthy(evaluateStrict(expression)));
    if (assertion === undefined) return { changed: false, msg: success_msg };
    const msg = fail_msg ?? `Assertion failed: ${assertion}`;
    return { changed: false, failed: true, assertion, evaluated_to: false, msg };
  },
});
