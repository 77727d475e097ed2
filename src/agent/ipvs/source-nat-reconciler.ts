/**
 * Keeps the source NAT rules installed. Each version of nft and iptables prints these rules differently, so they are
 * not parsed. The listing is saved after each write, and the rules are written again when the listing changes.
 */
import type { Firewall } from '../kernel/firewall.ts';
import type { SourceNatRule } from '../wire/source-nat-rule.ts';

export class SourceNatReconciler {
  readonly #firewall: Firewall;
  /** The rules that were last written, as JSON, and their listing. */
  #written: { readonly rules: string; readonly listing: string } | null = null;
  #repairs = 0;

  constructor(firewall: Firewall) {
    this.#firewall = firewall;
  }

  /** How many reconciliations in a row have found the installed rules changed. */
  get repairs(): number {
    return this.#repairs;
  }

  /** @throws KernelError */
  async reconcile(desired: readonly SourceNatRule[]): Promise<void> {
    const rules = JSON.stringify(desired);
    const isSame = this.#written?.rules === rules;
    if (isSame && desired.length === 0) return;
    if (desired.length === 0 && this.#written === null && !(await this.#hasLeftovers())) {
      this.#written = { rules, listing: '' };
      return;
    }
    if (isSame && (await this.#firewall.listSourceNat()).join('\n') === this.#written?.listing) {
      this.#repairs = 0;
      return;
    }
    this.#repairs = isSame ? this.#repairs + 1 : 0;
    const error = await this.#firewall.applySourceNat(desired);
    if (error !== undefined) throw error;
    const lines = await this.#firewall.listSourceNat();
    // Another program may have deleted rules since the write. Such a listing must not become the reference.
    this.#written = { rules, listing: lines.length === desired.length ? lines.join('\n') : 'incomplete' };
  }

  /** A failure counts as no rules, because a director without source NAT need not have the firewall tools. */
  async #hasLeftovers(): Promise<boolean> {
    return (await this.#firewall.listSourceNat().catch(() => [])).length > 0;
  }
}
