/** Turns the names in keepalived.conf into names for the topology. */

/** Returns an unused name that is valid in a topology, and adds it to `taken`. */
export function claimUniqueName(preferredName: string, fallback: string, taken: Set<string>): string {
  const clean =
    preferredName
      .replaceAll(/[^A-Za-z0-9._-]/g, '-')
      .replace(/^[^A-Za-z0-9]+/, '')
      .slice(0, 56) || fallback;
  for (let count = 1; ; count++) {
    const name = count === 1 ? clean : `${clean}-${count}`;
    if (taken.has(name)) continue;
    taken.add(name);
    return name;
  }
}
