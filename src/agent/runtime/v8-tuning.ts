/** Settings of V8 that keep the agent's processes small, and their pauses short. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Rawio } from '../kernel/rawio.ts';

/**
 * Makes V8 collect young objects on the main thread alone. Waking helper threads costs more than the collection, and
 * the main thread would have to wait for a helper that has no CPU.
 */
export function collectWithoutHelpers(): void {
  setFlagsFromString('--no-parallel-scavenge');
}

/** Returns the memory that compiling and starting have used, which V8 and malloc would keep. */
export function releaseStartUpMemory(rawio: Pick<Rawio, 'trimHeap'>): void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as (how: Readonly<Record<string, string>>) => void;
  collect({ type: 'major', execution: 'sync', flavor: 'last-resort' });
  rawio.trimHeap();
}

/**
 * Switches the optimizing compilers and the garbage collection in idle times on or off. In the VRRP process, their
 * threads have real-time priority too, so on a slow machine they delay advertisements. Switch them off only right after
 * {@link releaseStartUpMemory}, when no collection is running.
 */
export function setBackgroundWork(isOn: boolean): void {
  // A filter cannot turn on a compiler that --jitless forbids. `~` matches no function.
  for (const flag of ['--maglev-filter', '--turbo-filter']) setFlagsFromString(`${flag}=${isOn ? '*' : '~'}`);
  setFlagsFromString(isOn ? '--incremental-marking' : '--no-incremental-marking');
}
