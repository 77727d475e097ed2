/**
 * Explains why the kernel rejected an IPVS change. The agent supplies the explanation because IPVS returns only an
 * errno, without a message (netlink extended acknowledgement).
 */
import { destinationKey, type IpvsChange, serviceKey } from '../../model/table/ipvs.ts';
import type { Acknowledgement } from '../wire/netlink.ts';
import { KernelError } from './kernel-error.ts';
import { ENOENT, ESRCH } from './linux-abi.ts';

const EEXIST = 17;

const OPERATIONS: Readonly<Record<IpvsChange['op'], string>> = {
  'new-service': 'add service',
  'set-service': 'change service',
  'delete-service': 'delete service',
  'new-destination': 'add destination',
  'set-destination': 'change destination',
  'delete-destination': 'delete destination',
};

/**
 * Converts the kernel's acknowledgement of an IPVS change to an error.
 * @returns undefined if the change succeeded
 */
export function toChangeError(change: IpvsChange, ack: Acknowledgement | undefined): KernelError | undefined {
  if (ack === undefined || ack.errno === 0) return undefined;
  const detail = ack.text ?? explainErrno(change, ack.errno);
  return new KernelError({
    operation: OPERATIONS[change.op],
    target: describeTarget(change),
    errno: ack.errno,
    detail,
  });
}

function describeTarget(change: IpvsChange): string {
  if ('service' in change) return serviceKey(change.service.id);
  const service = serviceKey(change.id);
  return 'destination' in change ? `${service} → ${destinationKey(change.destination)}` : service;
}

function explainErrno(change: IpvsChange, errno: number): string | undefined {
  if ('service' in change && errno === ENOENT) {
    const module = `ip_vs_${change.service.scheduler}`;
    return `scheduler ${change.service.scheduler} is not available in the kernel; run: modprobe ${module}`;
  }
  if (errno === EEXIST) return 'it already exists';
  if (errno === ESRCH) return 'the service does not exist';
  if (errno === ENOENT) return 'the destination does not exist';
  return undefined;
}
