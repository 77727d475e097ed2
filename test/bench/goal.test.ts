import { execa } from 'execa';
import { expect, it } from 'vitest';

it.each([
  [{ met: false, isPromise: true }, 1],
  [{ met: true, isPromise: true }, 0],
  [{ met: false }, 0],
])('exits after the goal %j with code %i', async (goal, code) => {
  const program = `(await import('./goal.ts')).enforcePromises([${JSON.stringify({ text: 'a', ...goal })}])`;
  const options = { cwd: import.meta.dirname, reject: false };
  const { exitCode, stderr } = await execa(process.execPath, ['--input-type=module', '-e', program], options);
  expect([exitCode, stderr]).toEqual([code, code === 0 ? '' : 'broken promise: a']);
});
