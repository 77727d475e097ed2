/** Converts the forwarding method, the tunnel and the scheduler of a virtual_server. keepalived compares them with case. */
import { type Draft, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import { FORK_REASON } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

export function parseMethod(statement: Statement, notes: ImportNotes): string {
  const [, method = ''] = statement.words;
  if (/^(NAT|DR|TUN)$/.test(method)) return method.toLowerCase();
  if (/^(FNAT|FULLNAT)$/.test(method)) notes.add('lost', statement.at, formatStatement(statement), FORK_REASON);
  else
    notes.add(
      'decide',
      statement.at,
      formatStatement(statement),
      'keepalived knows only NAT, DR and TUN in capital letters, and also uses NAT here',
    );
  return 'nat';
}

const SCHEDULER = /^(rr|wrr|lc|wlc|lblc|lblcr|sh|mh|dh|fo|ovf|sed|nq|twos)$/;

export function parseScheduler(statement: Statement, notes: ImportNotes): string | undefined {
  const [, name = ''] = statement.words;
  if (SCHEDULER.test(name)) return name;
  notes.add(
    'decide',
    statement.at,
    formatStatement(statement),
    'keepalived does not know this scheduler, and also uses wlc',
  );
  return undefined;
}

/** Parses `type gue port 6080 nocsum`. keepalived uses no checksum by default (the flags in ipvs_cmd are 0). */
export function parseTunnel(words: readonly string[], at: Origin, notes: ImportNotes): Draft | null {
  if (words[0] !== 'type') return null;
  const [, type = ''] = words;
  const port = words[words.indexOf('port') + 1];
  if (words.includes('remcsum')) notes.add('lost', at, 'remcsum', 'lvsctl does not support remote checksum offload');
  return map(
    entry('type', type, at),
    words.includes('port') ? entry('port', Number(port), at) : null,
    type === 'ipip' ? null : entry('checksum', words.includes('csum'), at),
  );
}
