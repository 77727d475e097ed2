import { expect, it } from 'vitest';
import { signalGroup, signalProcess } from './signal-process.ts';

it.each([undefined, 0, '', '\n', 1, -1, Number.NaN])('refuses to signal %j', (pid) => {
  for (const send of [signalProcess, signalGroup]) expect(() => send(pid, 'SIGCONT')).toThrow('is not a PID');
});
