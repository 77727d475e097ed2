/** Converts the `sorry_server` statements of a virtual_server. */
import { type Address, type Family, getFamily } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import { type KeywordHandlers, toAddress } from './block-reader.ts';
import { type Forwarding, isSameForwarding, parseForwarding } from './forwarding-settings.ts';
import type { ImportNotes } from './import-notes.ts';
import { reportIgnored, toPort } from './numbers.ts';
import type { Statement } from './statement-parser.ts';

export interface SorryServer {
  readonly statement: Statement;
  readonly address: Address;
  /** 0 if the statement has no port. */
  readonly port: number;
  /** Null if no method was set before the statement. The last one of the virtual_server then applies. */
  readonly forwarding: Forwarding | null;
  /** The place of `sorry_server_inhibit`, if there is one. */
  readonly inhibit: Origin | null;
}

interface SorryState {
  sorry: SorryServer | null;
  readonly forwarding: Forwarding | null;
}

/** A second `sorry_server` replaces the first one and its settings. */
export function createSorryHandlers(state: SorryState, notes: ImportNotes): KeywordHandlers {
  const change =
    (make: (sorry: SorryServer, statement: Statement) => Partial<SorryServer>) => (statement: Statement) => {
      if (state.sorry === null) reportIgnored(statement, 'no sorry_server comes before it', notes);
      else state.sorry = { ...state.sorry, ...make(state.sorry, statement) };
    };
  return {
    sorry_server: (statement) => {
      const [address, port] = [toAddress(statement.words[1]), toPort(statement.words[2])];
      if (address === undefined || port === undefined)
        reportIgnored(statement, 'it expects an IP address and a port', notes);
      else state.sorry = { statement, address, port, forwarding: state.forwarding, inhibit: null };
    },
    sorry_server_inhibit: change((_sorry, { at }) => ({ inhibit: at })),
    sorry_server_lvs_method: change(({ forwarding }, line) => ({
      forwarding: parseForwarding(line, forwarding, notes),
    })),
  };
}

interface SorryContext {
  /** The method of the service in the topology. */
  readonly forwarding: Forwarding;
  /** The last method of the virtual_server. */
  readonly defaultForwarding: Forwarding;
  readonly family: Family;
  readonly mark: number | null;
  /** The port that all listeners have, or null. */
  readonly port: number | null;
  readonly quiesces: boolean;
}

export function buildSorryEntry(sorry: SorryServer | null, service: SorryContext, notes: ImportNotes): Entry[] {
  if (sorry === null) return [];
  const { address, inhibit, statement } = sorry;
  const { at } = statement;
  if (getFamily(address) !== service.family) {
    if (sorry.forwarding?.mode === 'tun')
      notes.add('lost', at, 'sorry_server', 'lvsctl needs the address family of the service');
    else if (service.mark !== null && service.forwarding.mode === 'tun')
      notes.add('lost', at, 'sorry_server', MARK_FAMILY_REASON);
    else reportIgnored(statement, 'the service has the other address family', notes);
    return [];
  }
  const forwarding = sorry.forwarding ?? service.defaultForwarding;
  // Only NAT can translate a port. In the other modes, keepalived uses the port of the service.
  const port = forwarding.mode === 'nat' ? sorry.port : 0;
  if (!/^(127\.|::1$)/.test(address))
    return [entry('sorry', buildHost({ ...sorry, port }, forwarding, service, notes), at)];
  if (port !== 0 && port !== service.port) notes.add('lost', at, 'sorry_server', LOOPBACK_NAT_REASON);
  if (inhibit !== null) notes.add('harmless', inhibit, 'sorry_server_inhibit', LOCAL_INHIBIT_REASON);
  return [entry('sorry', 'local', at)];
}

function buildHost(
  { address, port, inhibit, statement: { at } }: SorryServer,
  forwarding: Forwarding,
  service: SorryContext,
  notes: ImportNotes,
): Draft {
  const serviceTunnel = service.forwarding.mode === 'tun' ? service.forwarding.tunnel : null;
  if (!isSameForwarding(forwarding, { ...forwarding, tunnel: serviceTunnel }))
    notes.add('lost', forwarding.at, 'sorry_server_lvs_method', 'the sorry server uses the `tunnel` of its service');
  return map(
    entry('address', address, at),
    port === 0 ? null : entry('port', port, at),
    forwarding.mode === service.forwarding.mode ? null : entry('mode', forwarding.mode, forwarding.at),
    // With inhibit_on_failure, keepalived keeps the realservers at weight 0 beside the sorry server (ipvswrapper.c).
    service.quiesces ? entry('quiesce', true, at) : null,
    inhibit === null ? null : entry('keep', true, inhibit),
  );
}

const MARK_FAMILY_REASON =
  'without ip_family, keepalived gives a mark with tunnels the address family of its sorry server; the topology has that of the realservers, and no sorry server';

// ip_vs_xmit.c drops these packets ("stopping DNAT to loopback address").
const LOOPBACK_NAT_REASON =
  "the kernel does not translate packets from clients to a loopback address; `sorry: local` needs a server on the service's VIP and port";

const LOCAL_INHIBIT_REASON = 'an inactive `sorry: local` keeps weight 0 until its connections have ended';
