/**
 * Identifies a service when keepalived.conf is compared with a topology. There is one key for each VIP and port,
 * written as in the topology's `listen`. A firewall mark service has the single key `mark N`.
 */
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { formatListen, type KeepalivedService } from './import/keepalived-service.ts';

export function listServiceKeys({ listen, mark }: ServiceConfig): string[] {
  return mark === null ? listen.map((listener) => formatListen(listener, listener.protocol)) : [`mark ${mark}`];
}

export function listKeepalivedKeys({ listen, mark }: KeepalivedService): readonly string[] {
  return mark === null ? listen : [`mark ${mark}`];
}

export function findService({ services }: Config, key: string): ServiceConfig | undefined {
  return services.find((service) => listServiceKeys(service).includes(key));
}
