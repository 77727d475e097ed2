/** Adapts the port and the firewall mark of a check to the service that it belongs to. */
import { type Draft, type Entry, entry, map, toPlainValue } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';

export interface CheckContext {
  /** The ports of the service's listeners, without duplicates. */
  readonly ports: readonly number[];
  /** The firewall marks of all services. */
  readonly marks: ReadonlySet<number>;
}

/** Has a key for each kind of check that needs a port. */
const USUAL_PORTS = new Map(Object.entries({ tcp: 80, http: 80, https: 443, smtp: 25, dns: 53, udp: 53 }));

const PORT_COMMENT = 'DECIDE: keepalived.conf has no port for this check. Set the right one.';
const MARK_REASON =
  'a service has this mark, so IPVS could send the check to another realserver; the topology checks the realserver directly';

/** @param port - the port to which IPVS forwards, or 0 if that depends on the packet */
export function adaptCheckTarget(check: Draft, port: number, service: CheckContext, notes: ImportNotes): Draft {
  if (check.kind !== 'map') return check;
  return map(...adaptPort(omitServiceMark(check.entries, service, notes), port, service));
}

function adaptPort(entries: readonly Entry[], port: number, { ports }: CheckContext): readonly Entry[] {
  // lvsctl checks this port by default.
  if (port !== 0) return entries.filter(({ key, draft }) => key !== 'port' || toPlainValue(draft) !== port);
  const [kind] = entries;
  const usual = USUAL_PORTS.get(kind?.key ?? '');
  if (usual === undefined || entries.some(({ key }) => key === 'port')) return entries;
  const chosen = ports.includes(usual) ? usual : (ports.find((found) => found !== 0) ?? usual);
  return entries.toSpliced(1, 0, entry('port', chosen, kind?.at, PORT_COMMENT));
}

function omitServiceMark(entries: readonly Entry[], { marks }: CheckContext, notes: ImportNotes): readonly Entry[] {
  const mark = entries.find(({ key, draft }) => key === 'mark' && marks.has(Number(toPlainValue(draft))));
  if (mark?.at == null) return entries;
  notes.add('lost', mark.at, `fwmark ${toPlainValue(mark.draft)}`, MARK_REASON);
  // Such a check usually connects to the VIP. Without the mark, it would not test this realserver.
  return entries.filter(({ key }) => key !== 'mark' && key !== 'connect');
}
