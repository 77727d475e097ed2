/** The error for a failed kernel request, and the format of its message. */
import { getSystemErrorName } from 'node:util';

export interface KernelErrorDetails {
  /** The operation, as a verb and an object: `add address`, `read IPVS table`. */
  readonly operation: string;
  /** The target of the operation, such as `10.77.1.100/32 dev eth1` or `tcp 10.77.1.100:80`. */
  readonly target: string;
  /** The errno as a positive number, or 0 if the kernel returned no errno. */
  readonly errno: number;
  /** The kernel's message (netlink extended acknowledgement), or the agent's own explanation. */
  readonly detail?: string | undefined;
}

export class KernelError extends Error {
  readonly operation: string;
  readonly target: string;
  readonly errno: number;
  /** The errno name, such as `ENOENT`, or `ERROR` if there is no errno. */
  readonly code: string;
  readonly detail: string | undefined;

  constructor(details: KernelErrorDetails) {
    const code = getErrnoName(details.errno);
    const reason =
      details.detail === undefined ? code : details.errno === 0 ? details.detail : `${details.detail} (${code})`;
    super(`cannot ${details.operation}${details.target === '' ? '' : ` ${details.target}`}: ${reason}`);
    this.name = 'KernelError';
    this.operation = details.operation;
    this.target = details.target;
    this.errno = details.errno;
    this.code = code;
    this.detail = details.detail;
  }
}

/** Thrown when the kernel has no netlink family for IPVS, because the module `ip_vs` is not loaded or not built. */
export class IpvsNotLoadedError extends KernelError {
  constructor(operation: string) {
    super({ operation, target: '', errno: 0, detail: 'ip_vs is not loaded; run: modprobe ip_vs' });
    this.name = 'IpvsNotLoadedError';
  }
}

/** Returns the symbolic name of an errno, such as `ENODEV` for 19. */
export function getErrnoName(errno: number): string {
  if (errno === 0) return 'ERROR';
  try {
    return getSystemErrorName(-errno);
  } catch {
    return `errno ${errno}`;
  }
}
