/** Parses the ports of the kernel's FTP helper from its module parameter, which is read by file-contents.ts. */
import type { FileContents } from './file-contents.ts';

export const FTP_HELPER_PORTS_PATH = '/sys/module/ip_vs_ftp/parameters/ports';

/** Returns no field if the helper is not loaded. */
export function parseFtpHelperPorts(texts: FileContents): { readonly ftpHelperPorts?: readonly number[] } {
  const ports = texts[FTP_HELPER_PORTS_PATH]?.match(/\d+/g);
  return ports ? { ftpHelperPorts: ports.map(Number) } : {};
}
