/**
 * Executes the actions that the VRRP state machine requests. These actions are called effects: sending packets,
 * changing and announcing addresses, logging, and notifying the supervisor.
 */
import type { Clock } from '../../kernel/clock.ts';
import type { Effect } from '../protocol/instance-state.ts';
import type { InstanceChanges } from '../protocol/router-scheduler.ts';
import type { RouterEvent } from '../protocol/router-state.ts';
import type { FromVrrp } from '../protocol/supervisor-messages.ts';
import type { AddressProber } from './duplicate-address-prober.ts';
import type { Log } from './journal-log.ts';
import type { LameDuckAddresses } from './move-vips-to-loopback.ts';
import type { VrrpSockets } from './raw-sockets.ts';
import type { VirtualAddresses } from './virtual-addresses.ts';

/** Messages that the VRRP process sends to the supervisor when an event occurs. */
export type SupervisorNotification = Extract<
  FromVrrp,
  { type: 'transition' | 'hand-over' | 'relay' | 'lower-priority' }
>;

/** Whether the action only sends a message to the supervisor. */
export function isNotification({ type }: Effect): boolean {
  return type === 'transition' || type === 'hand-over' || type === 'prepare-relay' || type === 'lower-priority';
}

export interface EffectExecutorOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly sockets: VrrpSockets;
  readonly virtual: VirtualAddresses;
  readonly prober: AddressProber;
  readonly lameDuck: LameDuckAddresses;
  /** Sends a notification to the supervisor. Returns whether a supervisor is connected. */
  readonly notifySupervisor: (notification: SupervisorNotification) => boolean;
  /**
   * Queues a follow-up event for the VRRP state machine. It is processed after all actions for the current event have
   * been executed.
   */
  readonly dispatch: (event: RouterEvent) => void;
}

export class EffectExecutor {
  readonly #options: EffectExecutorOptions;

  constructor(options: EffectExecutorOptions) {
    this.#options = options;
  }

  /** Executes one action that the VRRP state machine requested while it made these changes. */
  execute(effect: Effect, { before, after }: InstanceChanges): void {
    const { virtual, prober, lameDuck, log } = this.#options;
    switch (effect.type) {
      case 'send':
        this.#send(effect, { before, after });
        break;
      case 'add-addresses':
      case 'refresh-addresses':
        virtual.addOrRenew(effect.addresses, effect.lifetimeSeconds);
        break;
      case 'delete-addresses':
        virtual.release(effect.addresses);
        break;
      case 'silence-addresses':
        lameDuck.moveToLoopback(effect.addresses, effect.lifetimeSeconds);
        break;
      case 'unsilence-addresses':
        lameDuck.removeFromLoopback(effect.addresses);
        break;
      case 'prepare-relay':
        this.#prepareRelay(effect);
        break;
      case 'hand-over':
        this.#handOver(effect);
        break;
      case 'lower-priority':
        this.#options.notifySupervisor({ ...effect, priority: after.get(effect.instance)?.priority ?? 0 });
        break;
      case 'announce':
        virtual.announce(effect.addresses, effect.rounds, effect.intervalMs);
        break;
      case 'probe':
        prober.probe(effect.interface, effect.addresses);
        break;
      case 'transition':
        this.#transition(effect, after);
        break;
      case 'unexpected':
        log('error', 'internal error: ignored an event that is not valid in the current VRRP state', { ...effect });
    }
  }

  /**
   * Sends an advertisement, using the instance settings from which the advertisement was built. These may be the old
   * settings, because the same event may have replaced the instance with a newly configured one.
   */
  #send(effect: Extract<Effect, { type: 'send' }>, { before, after }: InstanceChanges): void {
    const { instance, interface: interfaceName, advertisement } = effect;
    const { vrid, version } = advertisement;
    const senderSetup = [after.get(instance)?.setup, before.get(instance)?.setup].find(
      (setup) => setup?.interface === interfaceName && setup.vrid === vrid && setup.version === version,
    );
    // After releasing its VIPs, an instance advertises from the real MAC. Otherwise switches would send traffic for the
    // virtual MAC to this host. An advertisement with priority 0 still uses the virtual MAC.
    const isVirtual = advertisement.priority === 0 || after.get(instance)?.holdsAddresses === true;
    if (senderSetup !== undefined) this.#options.sockets.send(senderSetup, advertisement, isVirtual);
  }

  #prepareRelay({ instance, to }: Extract<Effect, { type: 'prepare-relay' }>): void {
    // Before a planned takeover, the supervisor sets up IPVS to forward existing connections to the old MASTER. If no
    // supervisor is connected, report this as done, so that the takeover does not wait for it.
    if (!this.#options.notifySupervisor({ type: 'relay', instance, to }))
      this.#options.dispatch({ type: 'relay-ready', instance });
  }

  #handOver({ instance, outcome, cause }: Extract<Effect, { type: 'hand-over' }>): void {
    const { log, notifySupervisor } = this.#options;
    const what = outcome === 'begun' ? 'is handing over' : 'is still MASTER';
    log(outcome === 'begun' ? 'notice' : 'warning', `${instance} ${what}`, { instance, cause });
    notifySupervisor({ type: 'hand-over', instance, outcome, cause });
  }

  #transition(
    { instance, from, to, cause }: Extract<Effect, { type: 'transition' }>,
    after: InstanceChanges['after'],
  ): void {
    const { clock, log, notifySupervisor } = this.#options;
    const level = to === 'FAULT' ? 'warning' : 'notice';
    log(level, `${instance} is ${to}`, { instance, from, to, cause });
    const priority = after.get(instance)?.priority ?? 0;
    notifySupervisor({ type: 'transition', instance, from, to, cause, at: clock.wall(), priority });
  }
}
