/**
 * The limits on what lvsctl reads. Each is well above real use, and low enough that lvsctl can refuse a larger input
 * quickly. docs/reference/input-limits.md lists them for users.
 */

export const INPUT_LIMITS = {
  /** Bytes in one text file, and in a topology together with its included files. */
  fileBytes: 16 * 1024 * 1024,
  /** Levels of lists and mappings. The parsers recurse, so this limit also prevents a stack overflow. */
  nesting: 64,
  /** Values in one YAML file, after aliases are expanded. A service has about 15 and a realserver about 5. */
  values: 500_000,
  /** Lines in one YAML file. The YAML library keeps an object for each, even for an empty line. */
  lines: 500_000,
  includedFiles: 2000,
  /** Patterns that the braces of one glob stand for. Node expands them all before it reads a folder. */
  globAlternatives: 2000,
  /** Problems that a reader reports. A file with more is of another kind, or has one fault that causes the others. */
  problems: 100,
  directors: 255,
  realservers: 20_000,
  vrrpInstances: 2000,
  services: 20_000,
  /** Pairs of a service and one of its realservers. */
  destinations: 200_000,
  /** Pairs of a destination and one of its health checks. */
  checks: 400_000,
  /** Bytes in the configuration that an agent receives. 1,000 checked destinations take about 0.45 MB. */
  agentConfigBytes: 64 * 1024 * 1024,
  /** Bytes in one answer of a host or an agent. The state of an agent is smaller than its configuration. */
  hostOutputBytes: 256 * 1024 * 1024,
  /** Bytes in a file that lvsctl writes to a host and reads back. */
  managedFileBytes: 1024 * 1024,
  /** Bytes that are kept of the output of a user's command. */
  commandOutputBytes: 8 * 1024 * 1024,
  /** Hosts in an inventory, after ranges such as `web[01:20]` are expanded. */
  inventoryHosts: 100_000,
  /** Evaluated expressions, loop passes and list items in the templates of one task on one host. */
  templateSteps: 5_000_000,
  /** Characters in the result of one template. */
  templateCharacters: 16 * 1024 * 1024,
} as const;

/** Returns the text that all refusals share, such as `more than 20,000 services, which is the limit`. */
export function describeLimit(limit: number, things: string): string {
  return `more than ${formatCount(limit)} ${things}, which is the limit`;
}

/** Returns a number with thousands separators, such as `36,800`. */
export function formatCount(count: number): string {
  // toLocaleString would load the locale data, which delays the start of every command.
  return String(count).replace(/\B(?=(?:\d{3})+$)/g, ',');
}

/** Returns a size limit as text, such as `16 MiB`. */
export function formatByteLimit(bytes: number): string {
  if (bytes < 1024) return `${bytes} bytes`;
  return bytes >= 1024 * 1024 ? `${bytes / (1024 * 1024)} MiB` : `${bytes / 1024} KiB`;
}

/** Formats a count with its noun, as `1 service` or `2 services`. */
export function formatQuantity(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
