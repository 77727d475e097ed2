/** Starts lab-guard.ts, which stops a lab even if the test run is killed. */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const GUARD = fileURLToPath(new URL('./lab-guard.ts', import.meta.url));

/** Returns a function that stops the lab and waits for the guard to exit. */
export function startLabGuard(name: string, env = process.env) {
  const guard = spawn(process.execPath, [GUARD, name], { env, detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
  const ended = new Promise((resolve) => guard.on('close', resolve));
  guard.unref();
  return async () => {
    guard.ref();
    guard.stdin.end();
    await ended;
  };
}
