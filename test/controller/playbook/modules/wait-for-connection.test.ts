import { expect, it } from 'vitest';
import type { ConnectionContext, ConnectionModule } from '../../../../src/controller/playbook/definition/module.ts';
import { waitForConnection } from '../../../../src/controller/playbook/modules/wait-for-connection.ts';

/** A host that accepts connections from `upMs` on. The fake clock advances only in `pause`. */
function hostUpAt(upMs: number): ConnectionContext {
  let nowMs = 0;
  const context = {
    check: false,
    diff: false,
    evaluate: () => null,
    render: (text: string) => text,
    extraArguments: {},
  };
  return {
    ...context,
    nowMs: () => nowMs,
    pause: async (ms) => {
      nowMs += ms;
    },
    reconnect: async () => {
      if (nowMs < upMs) throw new Error('connection refused');
    },
    run: () => Promise.reject(new Error('unexpected call to run')),
    reportProgress: () => {},
  };
}

const ARGS = { connect_timeout: 5, delay: 2, sleep: 1, timeout: 10 } as never;

it('waits until the host responds and fails after the timeout', async () => {
  const { run } = waitForConnection as ConnectionModule;
  expect(await run(ARGS, hostUpAt(6_000))).toEqual({ changed: false, elapsed: 6 });
  expect(await run(ARGS, hostUpAt(60_000))).toMatchObject({ failed: true, elapsed: 10 });
});
