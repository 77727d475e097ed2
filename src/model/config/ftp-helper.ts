/**
 * Selects the ports for the kernel's FTP helper (ip_vs_ftp). In NAT mode, the helper rewrites the addresses in the FTP
 * control connection and forwards the data connections. It selects connections by their port on the VIP.
 */
import { acceptsPort } from './listeners.ts';
import type { ServiceConfig } from './virtual-service.ts';

export const FTP_PORT = 21;
/** IP_VS_APP_MAX_PORTS in include/net/ip_vs.h. */
export const MAX_FTP_PORTS = 8;

type FtpSettings = Pick<ServiceConfig, 'mode' | 'listen' | 'ftpPorts'>;

export function acceptsTcpPort({ listen }: Pick<ServiceConfig, 'listen'>, port: number): boolean {
  return listen.some((listener) => listener.protocol === 'tcp' && acceptsPort(listener, port));
}

/** Returns the FTP control ports of a service that need the helper. */
export function listFtpPorts({ mode, listen, ftpPorts }: FtpSettings): readonly number[] {
  const namesFtpPort = listen.some(({ protocol, port }) => protocol === 'tcp' && port === FTP_PORT);
  return ftpPorts ?? (mode === 'nat' && namesFtpPort ? [FTP_PORT] : []);
}

/** Returns the ports for the helper on a director, in ascending order. */
export function listHelperPorts(services: readonly FtpSettings[]): number[] {
  return [...new Set(services.flatMap(listFtpPorts))].sort((a, b) => a - b);
}

/**
 * Whether the agent must turn on connection tracking for the helper. The kernel does that itself only for a service on
 * port 21 without a mark (__ip_vs_update_dest in net/netfilter/ipvs/ip_vs_ctl.c).
 */
export function needsConntrackRule(service: FtpSettings & Pick<ServiceConfig, 'mark'>): boolean {
  return listFtpPorts(service).some((port) => port !== FTP_PORT || service.mark !== null);
}
