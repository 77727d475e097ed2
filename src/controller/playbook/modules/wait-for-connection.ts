/** The `wait_for_connection` module waits until a new connection to the host succeeds. */
import { defineConnectionModule } from '../definition/module.ts';

export const waitForConnection = defineConnectionModule({
  name: 'wait_for_connection',
  arguments: {
    connect_timeout: { type: 'int', default: 5 },
    delay: { type: 'int', default: 0 },
    sleep: { type: 'int', default: 1 },
    timeout: { type: 'int', default: 600 },
  },
  async run(args, { check, nowMs, pause, reconnect }) {
    if (check) return { changed: false, elapsed: 0 };
    const startMs = nowMs();
    const elapsed = () => Math.floor((nowMs() - startMs) / 1000);
    await pause(args.delay * 1000);
    for (;;) {
      try {
        await reconnect({ timeoutMs: args.connect_timeout * 1000 });
        return { changed: false, elapsed: elapsed() };
      } catch (error) {
        if (elapsed() >= args.timeout) {
          return {
            changed: false,
            failed: true,
            elapsed: elapsed(),
            msg: `cannot connect to the host within ${args.timeout} s: ${error}`,
          };
        }
        await pause(args.sleep * 1000);
      }
    }
  },
});
