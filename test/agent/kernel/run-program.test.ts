/** Runs real programs through the agent's runner. */
import { execa } from 'execa';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runProgram } from '../../../src/agent/kernel/run-program.ts';

const MODULE = new URL('../../../src/agent/kernel/run-program.ts', import.meta.url).href;

it.each([
  ['false', 1],
  ['no-such-program', 127],
])('leaves no timer that keeps the process alive after %s', async (program, status) => {
  const script = `const { runProgram } = await import(${JSON.stringify(MODULE)});
    const { status } = await runProgram(process.argv[1], []);
    console.log(JSON.stringify({ status, hasTimer: process.getActiveResourcesInfo().includes('Timeout') }));
    process.exit();`;
  const { stdout } = await execa(process.execPath, ['-e', script, program], { timeout: 20_000 });
  expect(JSON.parse(stdout)).toEqual({ status, hasTimer: false });
});

it('kills a program that still runs after 30 seconds', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => vi.useRealTimers());
  const result = runProgram('sleep', ['10']);
  vi.advanceTimersByTime(30_000);
  expect(await result).toEqual({ status: null, stdout: '', stderr: '' });
});
