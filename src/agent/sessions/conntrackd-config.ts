/** Renders the configuration of conntrackd (conntrackd.conf(5)). Does no I/O. */
import { type Address, getFamily } from '../../model/address.ts';
import { CONNTRACKD_PORT, type SyncLink } from '../../model/config/connection-sync.ts';

/**
 * Without the external cache, the BACKUP writes each entry to its kernel at once, so no command has to run before it
 * takes over.
 * @param ignored - the addresses of the directors, whose own connections cannot move
 * @param stem - the path of the socket and of the lock file, without their suffixes
 */
export function renderConntrackdConfig(
  { device, address, peers }: SyncLink,
  ignored: readonly Address[],
  stem: string,
): string {
  const ip = `IPv${getFamily(address)}`;
  return `Sync {
  Mode FTFW {
    DisableExternalCache on
    StartupResync on
  }
  UDP {
    ${ip}_address ${address}
    ${ip}_Destination_Address ${peers[0]}
    Port ${CONNTRACKD_PORT}
    Interface ${device}
    Checksum on
  }
}
General {
  Systemd off
  HashSize 32768
  HashLimit 4194304
  LockFile ${stem}.lock
  UNIX {
    Path ${stem}.sock
  }
  NetlinkBufferSize 2097152
  NetlinkBufferSizeMaxGrowth 8388608
  Filter From Userspace {
    Address Ignore {
${ignored.map((own) => `      IPv${getFamily(own)}_address ${own}`).join('\n')}
    }
  }
}
`;
}
