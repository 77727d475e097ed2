/** Asks each realserver with `self_drain` once a second whether it drains itself. */
import { type Address, formatEndpoint } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import {
  type DrainQuestion,
  drainsItself,
  SELF_DRAIN_PORT,
  selectDrainAddress,
} from '../../../model/config/self-drain-protocol.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import type { AskRealserver, DrainReply } from '../probes/drain-question.ts';

const INTERVAL_MS = 1_000;
/** A booting host can pass its checks a moment before its firewall is complete. */
const PROBLEMS_FOR_ALARM = 10;

/** A realserver's address in one of its services. */
export interface Membership {
  readonly service: string;
  readonly address: Address;
}

export interface QuestionerOptions extends Pick<Runtime, 'clock' | 'random'> {
  readonly askRealserver: AskRealserver;
  readonly buildQuestion: (memberships: readonly Membership[]) => DrainQuestion;
  readonly onReply: (memberships: readonly Membership[], reply: DrainReply) => void;
  /** Whether a probe shows that the host is reachable. */
  readonly isReachable: (membership: Membership) => boolean;
}

interface AskedHost {
  name: string;
  memberships: readonly Membership[];
  /** The questions in a row that have failed although the host was reachable. */
  problems: readonly string[];
  /** When the next question starts. undefined while one is under way. */
  nextMs?: number | undefined;
  cancel: () => void;
}

export class Questioner {
  readonly #options: QuestionerOptions;
  #hosts = new Map<Address, AskedHost>();

  constructor(options: QuestionerOptions) {
    this.#options = options;
  }

  configure(config: Config | null): void {
    const { clock, random } = this.#options;
    const before = this.#hosts;
    this.#hosts = new Map();
    for (const [address, own] of config?.selfDrain ? listAskedHosts(config) : []) {
      const known = before.get(address);
      const host = Object.assign(known ?? { problems: [], cancel: () => {} }, own);
      this.#hosts.set(address, host);
      if (known === undefined) this.#schedule(address, host, clock.now() + random() * INTERVAL_MS);
    }
    for (const [address, { cancel }] of before) if (!this.#hosts.has(address)) cancel();
  }

  /** Asks the realservers of a service now. */
  askEarly(service: string): void {
    const nowMs = this.#options.clock.now();
    for (const [address, host] of this.#hosts) {
      if ((host.nextMs ?? nowMs) <= nowMs || !host.memberships.some((own) => own.service === service)) continue;
      host.cancel();
      this.#schedule(address, host, nowMs);
    }
  }

  get alarms(): Finding[] {
    return [...this.#hosts].flatMap(([address, { name, problems }]) =>
      problems.length < PROBLEMS_FOR_ALARM
        ? []
        : hostFinding(
            'agent.self_drain_unreachable',
            `cannot ask ${name} at ${formatEndpoint(address, SELF_DRAIN_PORT)} whether it drains itself (${problems.at(-1)}), so its next shutdown can fail clients`,
            `Allow TCP port ${SELF_DRAIN_PORT} from the directors to ${name} in every firewall between them.`,
            { realserver: name },
          ),
    );
  }

  #schedule(address: Address, host: AskedHost, atMs: number): void {
    host.nextMs = atMs;
    host.cancel = this.#options.clock.setTimer(atMs, () => void this.#ask(address, host));
  }

  async #ask(address: Address, host: AskedHost): Promise<void> {
    const { clock, askRealserver, buildQuestion, onReply, isReachable } = this.#options;
    const startedMs = clock.now();
    host.nextMs = undefined;
    const reply = await askRealserver(address, buildQuestion(host.memberships));
    if (this.#hosts.get(address) !== host) return;
    const isBlocked = reply !== 'denied' && 'problem' in reply && host.memberships.some(isReachable);
    host.problems = isBlocked ? [...host.problems, reply.problem].slice(-PROBLEMS_FOR_ALARM) : [];
    this.#schedule(address, host, startedMs + INTERVAL_MS);
    onReply(host.memberships, reply);
  }
}

function listAskedHosts(config: Config): [Address, Pick<AskedHost, 'name' | 'memberships'>][] {
  const all = config.services.flatMap(({ name: service, realservers }) =>
    realservers.flatMap(({ name, address, unused }) => (unused ? [] : { name, service, address })),
  );
  const byName = Map.groupBy(all, ({ name }) => name);
  return config.realservers.flatMap((realserver) => {
    const [{ name }, address] = [realserver, selectDrainAddress(config, realserver)];
    const memberships = byName.get(name);
    return address && memberships && drainsItself(config, realserver) ? [[address, { name, memberships }]] : [];
  });
}
