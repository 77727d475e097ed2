import { expect, it } from 'vitest';
import { finishCommand } from '../../../src/controller/output/command-result.ts';
import { createOutput } from '../../../src/controller/output/output.ts';

function finish(...kinds) {
  const streams = { out: '', err: '' };
  const sink = (name) => ({ write: (text) => (streams[name] += text), on() {} });
  const output = createOutput({ json: true }, { out: sink('out'), err: sink('err'), env: {} });
  const code = finishCommand(
    output,
    kinds.map((kind) => ({ kind, message: `it is ${kind}`, hints: [] })),
    {},
  );
  return [code, JSON.parse(streams.out), streams.err.trimEnd().split('\n').at(-1)];
}

it('reports success if there is no problem', () => {
  expect(finish()).toEqual([0, { ended: 'done', why: null }, '']);
});

it('takes the exit code, the JSON fields and the last line from the most serious problem', () => {
  expect(finish('failed', 'refused', 'policy')).toEqual([
    7,
    { ended: 'refused', why: 'it is refused' },
    'error: it is refused',
  ]);
});
