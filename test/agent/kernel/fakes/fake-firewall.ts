/** A fake {@link Firewall} that keeps the rules in memory. */
import { areSameRules, type Firewall, type MarkRule, type SyncChannel } from '../../../../src/agent/kernel/firewall.ts';
import type { KernelError } from '../../../../src/agent/kernel/kernel-error.ts';
import type { BlockRules } from '../../../../src/agent/wire/block.ts';
import type { SourceNatRule } from '../../../../src/agent/wire/source-nat-rule.ts';

export class FakeFirewall implements Firewall {
  rules: readonly MarkRule[] = [];
  natRules: readonly SourceNatRule[] = [];
  /** If set, `apply` fails with this error. */
  failure: KernelError | undefined;

  blockRules: readonly BlockRules[] = [];
  /** If set, changes of the rules for blocks wait for this promise. */
  blockDelay: Promise<void> | undefined;

  readonly blocks: Firewall['blocks'] = {
    apply: async (rules) => {
      await this.blockDelay;
      if (this.failure === undefined) this.blockRules = rules;
      return this.failure;
    },
    list: async () => this.blockRules.map((rule) => JSON.stringify(rule)),
    count: async (rules) => rules.length,
  };

  syncChannels: readonly SyncChannel[] = [];

  readonly syncEchoes: Firewall['syncEchoes'] = {
    apply: async (channels) => {
      if (this.failure === undefined) this.syncChannels = channels;
      return this.failure;
    },
    list: async () => this.syncChannels.map((channel) => JSON.stringify(channel)),
    count: async (channels) => channels.length,
  };

  untrackedListeners: readonly unknown[] = [];

  readonly untracked: Firewall['untracked'] = {
    apply: async (listeners) => {
      if (this.failure === undefined) this.untrackedListeners = listeners;
      return this.failure;
    },
    list: async () => this.untrackedListeners.map((listener) => JSON.stringify(listener)),
    count: async (listeners) => listeners.length,
  };

  guardRules: readonly unknown[] = [];

  readonly guard: Firewall['guard'] = {
    apply: async (rules) => {
      if (this.failure === undefined) this.guardRules = rules;
      return this.failure;
    },
    list: async () => this.guardRules.map((rule) => JSON.stringify(rule)),
    count: async (rules) => rules.length,
  };

  #onDeletion = () => {};

  get blocked(): string[] {
    return this.blockRules.flatMap(({ networks }) => networks);
  }

  watch(onDeletion: () => void): () => void {
    this.#onDeletion = onDeletion;
    return () => {
      this.#onDeletion = () => {};
    };
  }

  /** Deletes the rules as another program would. The kernel sends one event for each of them. */
  flush(): void {
    const length = this.rules.length + this.blockRules.length;
    this.rules = [];
    this.blockRules = [];
    for (let event = 0; event < length; event++) this.#onDeletion();
  }

  async apply(rules: readonly MarkRule[]): Promise<KernelError | undefined> {
    if (this.failure === undefined) this.rules = rules;
    return this.failure;
  }

  readonly sourceNat: Firewall['sourceNat'] = {
    apply: async (rules) => {
      if (this.failure === undefined) this.natRules = rules;
      return this.failure;
    },
    list: async () => this.natRules.map((rule) => JSON.stringify(rule)),
    count: async (rules) => rules.length,
  };

  async read(): Promise<readonly MarkRule[]> {
    return this.rules;
  }

  async hasExactly(rules: readonly MarkRule[]): Promise<boolean> {
    return areSameRules(this.rules, rules);
  }
}
