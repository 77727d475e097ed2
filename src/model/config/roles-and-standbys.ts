/** Finds the settings with which a healthy realserver gets no traffic, or loses its connections. */
import type { DestinationConfig, ServiceConfig } from './virtual-service.ts';

export function hasRoleCheck({ checks }: Pick<DestinationConfig, 'checks'>): boolean {
  return checks.some(({ role }) => role);
}

export function resetsConnections({ onFail, failBack }: ServiceConfig): boolean {
  return onFail.action === 'reset' || failBack?.connections === 'reset';
}

/** Lists the keys of the service that need an agent with the capability `roles_and_standbys`. */
export function listRoleAndStandbyKeys({ realservers, onFail }: ServiceConfig): string[] {
  return [
    ...(realservers.some(hasRoleCheck) ? ['role: true'] : []),
    ...(realservers.some(({ standby }) => standby) ? ['standby: true'] : []),
    ...(onFail.action === 'reset' ? ['action: reset'] : []),
  ];
}
