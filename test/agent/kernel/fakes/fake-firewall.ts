/** A fake {@link Firewall} that keeps the rules in memory. */
import { areSameRules, type Firewall, type MarkRule } from '../../../../src/agent/kernel/firewall.ts';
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

  syncChannels = [];
  untrackedListeners = [];
  guardRules = [];
  peerRules = [];
  holdRules = [];

  readonly syncEchoes = this.#createGroup('syncChannels');
  readonly untracked = this.#createGroup('untrackedListeners');
  readonly guard = this.#createGroup('guardRules');
  readonly peers = this.#createGroup('peerRules');
  readonly heldReplies = this.#createGroup('holdRules');
  readonly sourceNat = this.#createGroup('natRules');

  #createGroup(field) {
    return {
      apply: async (rules) => {
        if (this.failure === undefined) this[field] = rules;
        return this.failure;
      },
      list: async () => this[field].map((rule) => JSON.stringify(rule)),
      count: async (rules) => rules.length,
    };
  }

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

  async read(): Promise<readonly MarkRule[]> {
    return this.rules;
  }

  async hasExactly(rules: readonly MarkRule[]): Promise<boolean> {
    return areSameRules(this.rules, rules);
  }
}
