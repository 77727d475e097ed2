/** The `wait_for_connection` module waits until a new connection to the host succeeds. */
import { pollUntil } from '../../reach/poll-clock.ts';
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
    const error = await pollUntil({
      time: { now: nowMs, pause },
      intervalMs: args.sleep * 1000,
      timeoutMs: startMs + args.timeout * 1000 - nowMs(),
      read: () => reconnect({ timeoutMs: args.connect_timeout * 1000 }).then(() => null, String),
      isDone: (failure) => failure === null,
    });
    const result = { changed: false, elapsed: elapsed() };
    return error === null
      ? result
      : { ...result, failed: true, msg: `cannot connect to the host within ${args.timeout} s: ${error}` };
  },
});
