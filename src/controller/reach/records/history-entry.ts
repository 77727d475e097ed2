/**
 * The format of a history file on a director: a comment line with JSON, followed by the masked topology. Does no I/O.
 */
import { z } from 'zod';
import type { Digest } from '../../host/desired/managed-file.ts';
import { isYamlDocument } from './topology-text.ts';

const HEADER_MARK = '# lvsctl history: ';

const sha256 = z.string().regex(/^[0-9a-f]{64}$/);

const headerSchema = z.object({
  schema: z.literal(1),
  generation: z.int().min(0),
  /** Numbers the entries of one generation. A change of only the hosts' sysctls keeps the generation. */
  revision: z.int().min(0),
  /** The hash of the agents' configuration. */
  hash: sha256,
  /** The hash of the hosts' `sysctl` keys, or null if the entry does not have these keys. */
  sysctlHash: sha256.nullable(),
  /** The operator as `user@host`. This field and the next three are null if they are unknown. */
  appliedBy: z.string().nullable(),
  appliedAt: z.iso.datetime().nullable(),
  /** The command that applied the topology, such as `apply --service http`. */
  command: z.string().nullable(),
  version: z.string().nullable(),
  /** Whether the text was derived from the agents' configuration, because no topology file describes it. */
  reconstructed: z.boolean(),
  /** The directors that did not get this configuration. */
  skipped: z.array(z.string()),
  /** Whether the configuration reached only directors that were not MASTER, so that it served no client. */
  standbyOnly: z.boolean(),
  /** The name of the entry that a rollback restored, or null for any other command. */
  restores: z.string().nullable(),
  /** Whether a run has applied the configuration to all directors and succeeded. */
  finished: z.boolean(),
});

export type HistoryHeader = z.infer<typeof headerSchema>;

export interface HistoryEntry extends HistoryHeader {
  /** The masked topology. */
  readonly text: string;
}

const storedHeaderSchema = headerSchema.extend({ checksum: sha256 });

export function getEntryFileName({ generation, revision, hash }: HistoryHeader): string {
  return `${generation}.${revision}-${hash.slice(0, 12)}.yaml`;
}

export function renderEntryFile({ text, ...header }: HistoryEntry, digest: Digest): string {
  return `${HEADER_MARK}${JSON.stringify({ ...headerSchema.parse(header), checksum: digest(text) })}\n${text}`;
}

export interface UnreadableEntry {
  readonly problem: string;
}

/** Parses the first line of a history file. */
export function parseEntryHeader(name: string, content: string): z.infer<typeof storedHeaderSchema> | UnreadableEntry {
  const [line = ''] = content.split('\n', 1);
  if (!line.startsWith(HEADER_MARK)) return { problem: 'it has no header line' };
  try {
    const json: unknown = JSON.parse(line.slice(HEADER_MARK.length));
    if (z.object({ schema: z.int().min(2) }).safeParse(json).success) return { problem: 'a newer lvsctl wrote it' };
    const header = storedHeaderSchema.parse(json);
    return getEntryFileName(header) === name ? header : { problem: 'its name does not match its header line' };
  } catch {
    return { problem: 'its header line is damaged' };
  }
}

/** For a longer text the checksum must do, because each apply reads all entries, and parsing them would take seconds. */
const MAX_PARSED_LENGTH = 20_000;

export function parseEntryFile(name: string, content: string, digest: Digest): HistoryEntry | UnreadableEntry {
  const header = parseEntryHeader(name, content);
  if ('problem' in header) return header;
  const { checksum, ...fields } = header;
  const text = content.slice(content.indexOf('\n') + 1);
  if (digest(text) !== checksum) return { problem: 'it was truncated or edited' };
  return text.length > MAX_PARSED_LENGTH || isYamlDocument(text)
    ? { ...fields, text }
    : { problem: 'it is not a YAML document' };
}
