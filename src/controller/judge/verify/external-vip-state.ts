/** Verifies that a director has each external VIP that clients or NAT replies need. Does no I/O. */

import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { listLeasedVips } from '../../../model/status/announcements.ts';
import { type DirectorView, findReadState } from '../../../model/status/director-view.ts';
import {
  findExternalVipHolders,
  findExternalVipInterface,
  listHeldExternalVips,
} from '../../../model/status/external-vips.ts';

export function verifyExternalVips(config: Config, views: readonly DirectorView[]): Finding[] {
  const { externalVips = [] } = config;
  if (externalVips.length === 0 || views.length === 0) return [];
  const states = config.directors.map(({ name }) => findReadState(views, name));
  return config.services.flatMap((service) => {
    const vips = [...new Set(service.listen.map(({ address }) => address))];
    const gateways = listGateways(config, service);
    const findings = externalVips
      .filter((address) => vips.includes(address) || gateways.includes(address))
      .flatMap((address) => verifyHolders(service.name, address, states));
    const pairs = vips.flatMap((vip) => gateways.map((gateway) => ({ vip, gateway })));
    const misplaced = pairs
      .filter(({ vip, gateway }) => externalVips.includes(vip) || externalVips.includes(gateway))
      .flatMap((pair) => states.flatMap((state) => verifyGateway(config, service.name, pair, state)));
    return findings.some(({ severity }) => severity !== 'warning') ? findings : [...findings, ...misplaced];
  });
}

export function listServedAddresses({ directors }: Config, state: AgentState): string[] {
  return [
    ...state.vrrp.instances.flatMap((instance) => (instance.state === 'MASTER' ? instance.vips : [])),
    ...(directors.find(({ name }) => name === state.director)?.vips ?? []).map(({ address }) => address),
    ...listHeldExternalVips(state),
    ...listLeasedVips(state),
  ];
}

function listGateways({ realservers }: Config, service: ServiceConfig): Address[] {
  if (service.mode !== 'nat' || service.sourceNat !== undefined) return [];
  const used = realservers.filter(({ name }) => service.realservers.some((own) => own.name === name));
  return [...new Set(used.flatMap(({ gateway }) => gateway?.via ?? []))];
}

function verifyHolders(service: string, vip: Address, states: readonly (AgentState | null)[]): Finding[] {
  const holders = findExternalVipHolders(states, vip);
  // Several directors may have a routed address on lo. On a network interface, each of them answers ARP for it.
  const answering = holders.filter((holder) => holder.interface !== 'lo');
  if (answering.length > 1) {
    const places = answering.map((holder) => `${holder.interface} of ${holder.director}`).join(' and ');
    const message = `the external VIP ${vip} is on ${places}, so more than one director can answer for it`;
    const hint = `unless the network selects one director, remove ${vip} from all directors but one`;
    return [createFinding('state.external_vip_duplicated', { service }, message, [hint])];
  }
  if (holders.length > 0) return [];
  if (states.some((state) => findExternalVipInterface(state, vip) === undefined)) {
    const message = `the holder of the external VIP ${vip} is unknown: no director reports that it has the address, but not all directors gave an answer`;
    return [createFinding('state.external_vip_unknown', { service }, message)];
  }
  const message = `no director has the external VIP ${vip}, so service ${service} does not work`;
  const hint = `lvsctl does not add external VIPs; make the program that manages ${vip} bring it to a director`;
  return [createFinding('state.external_vip_missing', { service }, message, [hint])];
}

/** NAT replies must pass the director that translated the request. */
function verifyGateway(
  config: Config,
  service: string,
  { vip, gateway }: { readonly vip: Address; readonly gateway: Address },
  state: AgentState | null,
): Finding[] {
  if (state?.externalVips === undefined) return [];
  const { director } = state;
  const dips = config.directors.find(({ name }) => name === director)?.dips.map(({ address }) => address) ?? [];
  const own = [...listServedAddresses(config, state), ...dips];
  if (!own.includes(vip) || own.includes(gateway)) return [];
  const message = `${director} has the VIP ${vip} of service ${service} but not the gateway ${gateway}, so the NAT replies do not pass it`;
  const hint = `move ${vip} and ${gateway} to the same director`;
  return [createFinding('state.external_gateway_elsewhere', { service }, message, [hint])];
}
