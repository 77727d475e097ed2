/** Gives orders to the agents as `lvs-agent ctl` does, without any test, and remembers what they have confirmed. */
import { HttpError } from '../../src/agent/runtime/http-error.ts';
import type { Cluster } from './cluster.ts';
import { VIP } from './site.ts';

const RETRY_MS = 1_000;
export const OWNER = 'ops';

/** For each kind of order: the requests that give and end it, and whether the agent has saved one that must last. */
const ORDERS = {
  drain: {
    toRequest: (name, isEnd) => [isEnd ? '/v1/undrain' : '/v1/drain', { realservers: [name] }],
    isSaved: (state) => state.overridesWriteError === undefined,
  },
  block: {
    toRequest: (network, isEnd) => [isEnd ? '/v1/unblock' : '/v1/block', { networks: [network] }],
    isSaved: (state) => state.blocks.writeError === null,
  },
  withdrawal: {
    toRequest: (_name, isEnd) => [isEnd ? '/v1/announce' : '/v1/withdraw', { force: true }],
    isSaved: (state) => state.bgp.withdrawal?.writeError === null,
  },
  hold: {
    toRequest: (_name, isEnd) => [isEnd ? '/v1/release' : '/v1/hold', { forMs: 86_400_000 }],
  },
};

/** Returns the name that a machine has on a director, if it is a realserver there. */
export function findName({ setup }, machine) {
  return setup.services.flatMap(({ members }) => members).find((member) => member.machine === machine)?.name;
}

const isSame = (order, kind, subject) => order.kind === kind && order.subject === subject;

export class Orders {
  /**
   * The orders that have not ended on all directors, each as `{kind, subject, confirmed, isEnding}`. `confirmed` has the
   * directors that have saved it.
   */
  readonly all = new Set();
  readonly #cluster: Cluster;
  #changedMs = -Infinity;
  #unanswered = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** When a request last changed something, or may have. */
  get changedMs() {
    return this.#unanswered > 0 ? this.#cluster.time.nowMs : this.#changedMs;
  }

  /** @returns a function that ends the order. It tries again until every director has answered. */
  give(kind, subject, directors) {
    if (this.all.values().some((own) => isSame(own, kind, subject) && !own.isFromLvsctl)) return () => {};
    const { toRequest, isSaved } = ORDERS[kind];
    const order = { kind, subject, confirmed: new Set(), isEnding: false };
    const isShared = kind === 'drain' || kind === 'block';
    const getName = (director) => (kind === 'drain' ? findName(director, subject) : subject);
    this.all.add(order);
    for (const director of directors.filter(getName))
      void this.#ask(director, ...toRequest(getName(director), false)).then((isDone) => {
        if (isDone && isSaved?.(director.supervisor.state())) order.confirmed.add(director);
      });
    return async () => {
      order.isEnding = true;
      this.forget(kind, subject);
      const end = async (director) => {
        const isEnded = () => !getName(director) || this.#ask(director, ...toRequest(getName(director), true));
        while (director.isDiskFull || !(await isEnded())) await this.#wait();
      };
      await Promise.all((isShared ? this.#cluster.directors : directors).map(end));
      this.all.delete(order);
    };
  }

  has(kind, subject) {
    return this.all.values().some((order) => isSame(order, kind, subject));
  }

  /** Notes an order that lvsctl has reported as done. */
  remember(kind, subject) {
    const confirmed = this.#cluster.directors.filter(({ name }) => kind === 'drain' || name === subject);
    this.all.add({ kind, subject, confirmed: new Set(confirmed), isFromLvsctl: true });
  }

  /** Notes that an operator has begun to end the order, whoever has given it. */
  forget(kind, subject) {
    for (const order of this.all.values().filter((own) => isSame(own, kind, subject))) {
      order.isEnding = true;
      if (order.isFromLvsctl) this.all.delete(order);
    }
  }

  /** The operator looks at the target first, unless the agents can compare themselves. */
  handOver() {
    const cluster = this.#cluster;
    for (const master of cluster.directors.filter((own) => own.holds(VIP))) {
      const isSafe = (own) => own === master || cluster.exchanges(own, master) || cluster.forwards(own, VIP);
      if (cluster.directors.every(isSafe)) void this.#ask(master, '/v1/yield', { instance: master.instance });
    }
  }

  readonly #wait = () => this.#cluster.time.sleep(RETRY_MS);

  /** @returns whether the agent has confirmed the request */
  async #ask(director, path, body) {
    if (!director.answers) return false;
    const reply = director.request(path, { owner: OWNER, ...body }).then(
      () => true,
      (error) => {
        if (!(error instanceof HttpError || error.code === 'ENOSPC')) throw error;
        return false;
      },
    );
    const hasDied = new Promise((resolve) => director.processes.supervisor.onExit(() => resolve(false)));
    this.#unanswered++;
    const isDone = await Promise.race([reply, hasDied]);
    this.#unanswered--;
    if (isDone) this.#changedMs = this.#cluster.time.nowMs;
    if (isDone) this.#cluster.log(`operator: ${path} on ${director.name}`);
    return isDone;
  }
}
