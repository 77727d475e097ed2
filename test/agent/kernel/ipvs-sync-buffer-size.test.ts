import { describe, expect, it } from 'vitest';
import { withRaisedBufferLimit } from '../../../src/agent/kernel/ipvs-sync-buffer-size.ts';
import { KernelError } from '../../../src/agent/kernel/kernel-error.ts';
import type { Sysctls } from '../../../src/agent/kernel/sysctls.ts';

const LIMIT = 'net.core.rmem_max';

function createHarness(values: Record<string, string>, isReadOnly = false) {
  const sysctls: Sysctls = {
    read: (name) => values[name],
    write(name, value) {
      if (isReadOnly) return new KernelError({ operation: 'set sysctl', target: name, errno: 30 });
      values[name] = value;
      return undefined;
    },
  };
  let during: string | undefined;
  const start = (fails = false) =>
    withRaisedBufferLimit(sysctls, () => {
      during = values[LIMIT];
      if (fails) throw new Error('no such device');
    });
  return { start, limits: () => [during, values[LIMIT]] };
}

describe('net.core.rmem_max', () => {
  const vs = 'net.ipv4.vs.sync_sock_size';

  it('is raised while the daemon starts and restored afterwards, even if the start fails', () => {
    const one = createHarness({ [vs]: '4194304', [LIMIT]: '212992' });
    one.start();
    expect(one.limits()).toEqual(['4194304', '212992']);
    expect(() => one.start(true)).toThrow('no such device');
    expect(one.limits()).toEqual(['4194304', '212992']);
  });

  it.each([
    ['is large enough', { [vs]: '4194304', [LIMIT]: '16777216' }, false, '16777216'],
    ['is not needed because sync_sock_size is 0', { [vs]: '0', [LIMIT]: '212992' }, false, '212992'],
    ['does not exist in this network namespace', { [vs]: '4194304' }, false, undefined],
    ['cannot be written', { [vs]: '4194304', [LIMIT]: '212992' }, true, '212992'],
  ])('is unchanged if it %s', (_what, values, isReadOnly, limit) => {
    const one = createHarness(values, isReadOnly);
    one.start();
    expect(one.limits()).toEqual([limit, limit]);
  });
});
