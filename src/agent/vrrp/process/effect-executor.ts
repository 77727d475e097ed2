/** What the router's effects bring about outside: packets, addresses, announcements, and word of it. */
import type { Clock } from '../../kernel/clock.ts';
import type { Effect } from '../protocol/instance-state.ts';
import type { Router, RouterEvent } from '../protocol/router.ts';
import type { FromVrrp } from '../protocol/supervisor-messages.ts';
import type { AddressProber } from './address-prober.ts';
import type { Log } from './journal-log.ts';
import type { LameDuckAddresses } from './lame-duck-addresses.ts';
import type { VrrpSockets } from './raw-sockets.ts';
import type { VirtualAddresses } from './virtual-addresses.ts';

/** What happens on its own and the supervisor is told. */
export type SupervisorNotification = Extract<FromVrrp, { type: 'transition' | 'hand-over' | 'relay' }>;

export interface EffectExecutorOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly sockets: VrrpSockets;
  readonly virtual: VirtualAddresses;
  readonly neighbours: AddressProber;
  readonly silent: LameDuckAddresses;
  /** Says whether anybody heard it. */
  readonly notifySupervisor: (notification: SupervisorNotification) => boolean;
  /** Something that comes of an effect; taken when all effects are performed. */
  readonly dispatch: (event: RouterEvent) => void;
}

export class EffectExecutor {
  readonly #options: EffectExecutorOptions;

  constructor(options: EffectExecutorOptions) {
    this.#options = options;
  }

  /** @param before - the step that brought it about, @param after - what it made */
  execute(effect: Effect, before: Router, after: Router): void {
    const { virtual, neighbours, silent, log } = this.#options;
    switch (effect.type) {
      case 'send':
        this.#send(effect, before, after);
        break;
      case 'add-addresses':
      case 'refresh-addresses':
        virtual.addOrRenew(effect.addresses, effect.lifetimeSeconds);
        break;
      case 'delete-addresses':
        virtual.release(effect.addresses);
        break;
      case 'silence-addresses':
        silent.moveToLoopback(effect.addresses, effect.lifetimeSeconds);
        break;
      case 'unsilence-addresses':
        silent.removeFromLoopback(effect.addresses);
        break;
      case 'prepare-relay':
        this.#prepareRelay(effect);
        break;
      case 'hand-over':
        this.#handOver(effect);
        break;
      case 'announce':
        virtual.announce(effect.addresses, effect.rounds, effect.intervalMs);
        break;
      case 'probe':
        neighbours.probe(effect.interface, effect.addresses);
        break;
      case 'transition':
        this.#transition(effect, after);
        break;
      case 'unexpected':
        log('error', 'event refused', { ...effect });
    }
  }

  /** The instance as it was when it spoke: a configuration may have put another in its place. */
  #send(effect: Extract<Effect, { type: 'send' }>, before: Router, after: Router): void {
    const { instance, interface: interfaceName, advertisement } = effect;
    const { vrid, version } = advertisement;
    const senderSetup = [after, before]
      .flatMap(({ instances }) => instances[instance]?.setup ?? [])
      .find((setup) => setup.interface === interfaceName && setup.vrid === vrid && setup.version === version);
    // one that holds nothing any more says so from its own MAC: switches are not to look for the virtual one here
    const isVirtual = advertisement.priority === 0 || after.instances[instance]?.holdsAddresses === true;
    if (senderSetup !== undefined) this.#options.sockets.send(senderSetup, advertisement, isVirtual);
  }

  #prepareRelay({ instance, to }: Extract<Effect, { type: 'prepare-relay' }>): void {
    // nobody there who could relay: then nothing is waited for
    if (!this.#options.notifySupervisor({ type: 'relay', instance, to }))
      this.#options.dispatch({ type: 'relay-ready', instance });
  }

  #handOver({ instance, outcome, cause }: Extract<Effect, { type: 'hand-over' }>): void {
    const { log, notifySupervisor } = this.#options;
    const what = outcome === 'begun' ? 'hands over' : 'is still MASTER';
    log(outcome === 'begun' ? 'notice' : 'warning', `${instance} ${what}`, { instance, cause });
    notifySupervisor({ type: 'hand-over', instance, outcome, cause });
  }

  #transition({ instance, from, to, cause }: Extract<Effect, { type: 'transition' }>, after: Router): void {
    const { clock, log, notifySupervisor } = this.#options;
    const level = to === 'FAULT' ? 'warning' : 'notice';
    log(level, `${instance} is ${to}`, { instance, from, to, cause });
    const priority = after.instances[instance]?.priority ?? 0;
    notifySupervisor({ type: 'transition', instance, from, to, cause, at: clock.wall(), priority });
  }
}
