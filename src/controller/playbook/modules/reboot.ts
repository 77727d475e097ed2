/** The `reboot` module reboots the host and waits until it responds with a new boot ID. */
import { pollUntil } from '../../reach/poll-clock.ts';
import { sh } from '../../transport/shell/sh-template.ts';
import { type ConnectionContext, defineConnectionModule } from '../definition/module.ts';

export const reboot = defineConnectionModule({
  name: 'reboot',
  arguments: {
    connect_timeout: { type: 'int', default: 5 },
    pre_reboot_delay: { type: 'int', default: 0 },
    post_reboot_delay: { type: 'int', default: 0 },
    reboot_timeout: { type: 'int', default: 600 },
    reboot_command: { type: 'str', default: 'systemctl reboot || reboot' },
    test_command: { type: 'str', default: 'true' },
    msg: { type: 'str' },
  },
  async run(args, host) {
    if (host.check) return { changed: true, rebooted: true, elapsed: 0 };
    const before = await readBootId(host);
    const startMs = host.nowMs();
    const elapsed = () => Math.floor((host.nowMs() - startMs) / 1000);
    // Reboot from a detached process after a delay, so that this step can exit cleanly.
    const command = `sleep ${1 + args.pre_reboot_delay}; ${args.reboot_command}`;
    await host.run(sh`setsid sh -c ${command} >/dev/null 2>&1 </dev/null &`);
    host.reportProgress('rebooting');
    await host.pause((2 + args.pre_reboot_delay) * 1000);
    const read = async (): Promise<string | null> => {
      await host.reconnect({ timeoutMs: args.connect_timeout * 1000 });
      return (await readBootId(host)) === before ? 'the host has not shut down yet' : null;
    };
    const obstacle = await pollUntil({
      time: { now: host.nowMs, pause: host.pause },
      intervalMs: 1000,
      timeoutMs: startMs + args.reboot_timeout * 1000 - host.nowMs(),
      read: () => read().catch((error: unknown) => (error instanceof Error ? error.message : String(error))),
      isDone: (why) => why === null,
    });
    if (obstacle !== null) {
      const msg = `the host did not finish rebooting within ${elapsed()} s: ${obstacle}`;
      return { changed: true, failed: true, elapsed: elapsed(), msg };
    }
    await host.pause(args.post_reboot_delay * 1000);
    const { exitCode, stderr } = await host.run(sh`sh -c ${args.test_command}`);
    const result = { changed: true, rebooted: true, elapsed: elapsed() };
    return exitCode === 0
      ? result
      : { ...result, failed: true, msg: `test_command '${args.test_command}' failed after the reboot: ${stderr}` };
  },
});

async function readBootId({ run }: ConnectionContext): Promise<string> {
  return (await run(sh`cat /proc/sys/kernel/random/boot_id`, { timeoutMs: 15_000 })).stdout.trim();
}
