/** SSH connections from a simulated lvsctl to the simulated hosts. They use a network that the cuts do not affect. */
import { ConnectionFailure } from '../../src/controller/transport/ssh/connection-failure.ts';
import { getDefaultTimeoutMs } from '../../src/controller/transport/ssh/root-shell.ts';
import { Process } from './virtual-time.ts';

const [LOGIN_MS, ROUND_TRIP_MS, NO_ROUTE_MS] = [100, 20, 3_000];
/** lvsctl gives a silent connection up after this time, and the host takes its lock for stale a little later. */
const [KEEPALIVE_MS, STALE_MS] = [25_000, 30_000];

export class Session {
  /** The settings with which lvsctl has connected. */
  readonly host;
  readonly lvsctl;
  /** The root shell on the host. */
  readonly shell: Process;
  readonly #target;
  /** Each function ends a wait of lvsctl. */
  readonly #waits = new Set();
  #failure;
  #isSilent = false;
  #wasClosed = false;
  #queue = Promise.resolve();

  constructor(lvsctl, settings, target) {
    this.host = settings;
    this.lvsctl = lvsctl;
    this.shell = new Process(lvsctl.cluster.time, lvsctl.cluster.clock);
    this.#target = target;
  }

  /** Whether lvsctl could use it to the end. */
  get wasIntact() {
    return (this.#failure === undefined && !this.#isSilent) || this.#wasClosed;
  }

  async logIn({ signal, connectTimeoutMs = 20_000 } = {}) {
    const [{ lvsctl, shell }, target] = [this, this.#target];
    const isReachable = () => target.isUp && !lvsctl.isOffline;
    const delay = lvsctl.cluster.time.sleep(isReachable() ? LOGIN_MS : NO_ROUTE_MS);
    await this.#await('connect', delay, { signal, timeoutMs: connectTimeoutMs });
    if (!isReachable()) throw this.#fail('connect', { kind: 'no-route' });
    for (const { sessions } of [lvsctl, target]) {
      sessions.add(this);
      shell.onExit(() => sessions.delete(this));
    }
    return this;
  }

  runScript(steps, { signal, timeoutMs = getDefaultTimeoutMs(steps), onStep } = {}) {
    const running = this.#queue.then(async () => {
      if (this.#failure) throw this.#failure;
      const results = await this.#await('command', signal?.aborted || this.#execute(steps), { signal, timeoutMs });
      for (const [index, result] of results.entries()) onStep?.(result, index);
      return { steps: results, failed: results.find(({ exitCode }) => exitCode !== 0) ?? null };
    });
    this.#queue = running.catch(() => {});
    return running;
  }

  async open(_argv, { signal } = {}) {
    if (this.#failure) throw this.#failure;
    await this.#await('channel', Promise.resolve(), { signal, timeoutMs: 15_000 });
    return this.#target.openAgent(this);
  }

  async close() {
    this.#wasClosed ||= this.#failure === undefined && !this.#isSilent;
    this.drop();
  }

  /** Ends the connection in a way that both sides notice. */
  drop() {
    this.#fail('lost', { kind: 'closed' });
  }

  /** No more packets arrive, in either direction. */
  fallSilent() {
    const { time } = this.lvsctl.cluster;
    this.#isSilent = true;
    time.after(KEEPALIVE_MS, () => this.#fail('lost', { kind: 'timeout', afterMs: KEEPALIVE_MS }));
    time.after(STALE_MS, () => this.shell.kill());
  }

  /** The shell of a lost connection ends when it prints the result of its step. */
  async #execute(steps) {
    const results = [];
    if (this.#isSilent) return results;
    for (const [index, step] of steps.entries()) {
      if (index === 0 || 'commands' in step) this.lvsctl.countRequest();
      if (this.shell.state === 'dead' || results.at(-1)?.exitCode) break;
      const outcome = 'commands' in step ? await this.#perform(step) : { stdout: await this.#target.read(step, this) };
      results.push({ name: step.name, exitCode: 0, failedCommand: null, stderr: '', truncated: false, ...outcome });
    }
    return results;
  }

  async #perform({ commands }) {
    let stdout = '';
    for (const [index, command] of commands.entries()) {
      const result = await this.#target.run(command, this);
      if (typeof result !== 'string') return { stdout, exitCode: 1, failedCommand: index, stderr: `${result.error}\n` };
      stdout += result;
    }
    return { stdout };
  }

  /** An error of the host's side is one of the simulation, so it must not reach lvsctl. */
  #await(phase, work, { signal, timeoutMs }) {
    const { process } = this.lvsctl;
    const { promise, resolve, reject } = Promise.withResolvers();
    const abort = () => this.#fail(phase, { kind: 'aborted' });
    const cancelTimer = process.after(timeoutMs, () => this.#fail(phase, { kind: 'timeout', afterMs: timeoutMs }));
    this.#waits.add(reject);
    signal?.addEventListener('abort', abort);
    if (signal?.aborted) abort();
    else work.then((value) => process.after(ROUND_TRIP_MS, () => this.#isSilent || resolve(value)), this.lvsctl.crash);
    return promise.finally(() => {
      cancelTimer();
      this.#waits.delete(reject);
      signal?.removeEventListener('abort', abort);
    });
  }

  #fail(phase, reason) {
    const { name } = this.host;
    this.#failure ??= new ConnectionFailure({ host: name, target: name, phase, reason });
    for (const reject of this.#waits) this.lvsctl.process.afterInput(() => reject(this.#failure));
    if (!this.#isSilent) this.shell.kill();
    return this.#failure;
  }
}
