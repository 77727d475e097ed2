/**
 * Follows a request behind a NAT rule of a realserver, such as the published port of a container. The kernel routes the
 * request and its answer by the translated address and port, so only lookups with those show the path of a client.
 */
import { type Address, getFamily } from '../../../model/address.ts';
import { findCapture, type IncomingRequest } from '../../../model/firewall/captured-traffic.ts';
import { REPLY_MARK, renderReplyMarkQuery } from '../../host/desired/reply-marks.ts';
import { ALL_RULES, firewallFact } from '../../host/facts/firewall.ts';
import { replyMarksFact } from '../../host/facts/reply-marks.ts';
import { routeLookupFact } from '../../host/facts/route-lookup.ts';
import type { HostReader } from './path-host-reader.ts';

export interface PublishedPort {
  /** The NAT rule, for messages. */
  readonly rule: string;
  /** Whether the rule takes every request. */
  readonly isCertain: boolean;
  /** Where the application listens. */
  readonly address: Address;
  readonly port: number;
  /** The interface that leads to the application. Absent if it runs on the host itself. */
  readonly device?: string;
  /** The firewall mark that its answers get from the rules of lvsctl. */
  readonly mark?: number;
}

/** @throws Error if a NAT rule takes the request to a place that lvsctl cannot determine */
export async function findPublishedPort(
  hosts: HostReader,
  host: string,
  request: IncomingRequest,
): Promise<PublishedPort | undefined> {
  const capture = findCapture((await hosts.read(host, firewallFact, ALL_RULES)).natTables, request);
  if (capture === undefined) return undefined;
  const { text, target } = capture.rule;
  const rule = `${capture.table.program}: ${text}`;
  if (target === undefined) throw new Error(`lvsctl cannot tell where a NAT rule sends the requests (${rule})`);
  const { address = request.address, port = request.port } = target;
  const [route, { labels }] = await Promise.all([
    hosts.read(host, routeLookupFact, { to: address }),
    hosts.read(host, replyMarksFact, renderReplyMarkQuery(getFamily(address))),
  ]);
  if (route === null)
    throw new Error(`the host has no route to ${address}, where a NAT rule sends the requests (${rule})`);
  const isLocal = route.device === 'lo';
  const isMarked =
    labels.includes(isLocal ? 'OUTPUT' : 'PREROUTING') && labels.some((label) => coversPort(label, request));
  return {
    rule,
    isCertain: capture.isCertain,
    address,
    port,
    ...(!isLocal && { device: route.device }),
    ...(isMarked && { mark: REPLY_MARK }),
  };
}

/** @param label - such as `192.0.2.1/tcp/80-89` or `192.0.2.1/all` */
function coversPort(label: string, { address, protocol, port }: IncomingRequest): boolean {
  const [rip, kind, range = ''] = label.split('/');
  const [first = 0, last = first] = range.split('-').map(Number);
  return rip === address && (kind === 'all' || (kind === protocol && first <= port && port <= last));
}
