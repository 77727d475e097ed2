/** A set of texts that stores only a 53-bit hash of each. It takes a tenth of the memory of a Set of connection keys. */

const INITIAL_SLOTS = 1_024;
const MAX_LOAD = 0.7;

export class KeySet {
  /** Open addressing. 0 is a free slot. */
  #slots = new Float64Array(INITIAL_SLOTS);
  #size = 0;

  /** @returns false if the set already had the key */
  add(key: string): boolean {
    if (!insert(this.#slots, hash(key))) return false;
    if (++this.#size > this.#slots.length * MAX_LOAD) {
      const larger = new Float64Array(2 * this.#slots.length);
      for (const value of this.#slots) if (value !== 0) insert(larger, value);
      this.#slots = larger;
    }
    return true;
  }
}

function insert(slots: Float64Array, value: number): boolean {
  const mask = slots.length - 1;
  let index = value & mask;
  for (; slots[index] !== 0; index = (index + 1) & mask) if (slots[index] === value) return false;
  slots[index] = value;
  return true;
}

/** Two multiplicative hashes with different odd factors. The shifts bring the high bits into the slot index. */
function hash(key: string): number {
  let low = 1;
  let high = 1;
  for (let index = 0; index < key.length; index++) {
    low = Math.imul(low ^ key.charCodeAt(index), 0x9e37_79b1);
    low ^= low >>> 15;
    high = Math.imul(high ^ key.charCodeAt(index), 0x85eb_ca6b);
    high ^= high >>> 13;
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0) || 1;
}
