/** What `lvs-drain` does on a realserver. drain-command.test.ts tests the real script. */
import { drainsItself } from '../../src/model/config/self-drain-protocol.ts';
import { MACHINES } from './site.ts';

const [AWAY_MS, SETTLED_MS, POLL_MS] = [6_000, 2_500, 500];

export class SelfDrain {
  /** What the host answers, while it listens. */
  answer;
  isAway = false;
  /** Whether the application answers its checks with their `draining_status`. */
  answersStatus = false;
  readonly #host;
  /** The latest question of each director. */
  readonly #questions = new Map();
  #users = 0;

  constructor(host) {
    this.#host = host;
  }

  reply(director, { decision }) {
    const { nowMs } = this.#host.cluster.time;
    if (this.answer === undefined) return this.isAway ? { problem: 'EHOSTUNREACH' } : 'denied';
    const before = this.#questions.get(director);
    const sinceMs = before?.decision === decision ? before.sinceMs : nowMs;
    this.#questions.set(director, { decision, sinceMs, seenMs: nowMs });
    return this.answer;
  }

  /** Waits like the script, and then stops the application. Returns whether the directors had released the host. */
  async leave(reason) {
    const { time, clock, stored } = this.#host.cluster;
    const own = stored.config.realservers.find(({ rips }) => MACHINES[this.#host.name].includes(rips[0]));
    if (this.#users++ > 0) return true;
    const limitMs = own && drainsItself(stored.config, own) ? stored.config.selfDrain.timeoutMs : 0;
    const beganMs = time.nowMs;
    this.#questions.clear();
    if (limitMs > 0)
      this.answer = { reason, hasLeft: false, until: 1_000 * Math.floor((clock.wall() + limitMs) / 1_000) };
    const isOver = () => time.nowMs - beganMs >= (this.#listRecent().length > 0 ? limitMs : Math.min(limitMs, AWAY_MS));
    while (!this.#isReleased && !isOver()) await time.sleep(POLL_MS);
    this.answer = reason === 'command' && this.answer ? { ...this.answer, hasLeft: true } : undefined;
    this.isAway = true;
    return this.#isReleased;
  }

  comeBack() {
    if (--this.#users === 0) Object.assign(this, { answer: undefined, isAway: false });
  }

  #listRecent() {
    return [...this.#questions.values()].filter(({ seenMs }) => this.#host.cluster.time.nowMs - seenMs < AWAY_MS);
  }

  get #isReleased() {
    const recent = this.#listRecent();
    const isSettled = ({ decision, sinceMs, seenMs }) => decision === 'released' && seenMs - sinceMs >= SETTLED_MS;
    return recent.length > 0 && recent.every(isSettled);
  }
}
