/**
 * Unloads the kernel's FTP helper if it watches the wrong ports, and loads it again if it is still needed. The ports
 * are a module parameter, which cannot change while the module is loaded.
 */
import { parseSavedFtpPorts } from '../desired/kernel-modules-file.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import { type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

/** `modprobe -r` is not used, because it would also unload an idle ip_vs and so reset its sysctls. */
const UNLOAD = 'rmmod ip_vs_ftp';
const IN_USE =
  'cannot change the ports of the FTP helper: ip_vs_ftp is built in, or FTP connections still use it. Repeat the apply when ipvsadm -Lnc lists none, or reboot this director';

export const ftpHelperOperation: Operation = {
  name: 'FTP helper',
  done: 'updated the FTP helper',
  decide({ director, wasDirector }, facts) {
    const loaded = facts.ftpHelperPorts;
    if (loaded === undefined || (director === null && !wasDirector)) return { nothing: 'the helper is not loaded' };
    const { ports = [], excludedPorts = [] } = director?.ftpHelper ?? {};
    const isWrong = ports.some((port) => !loaded.includes(port)) || excludedPorts.some((port) => loaded.includes(port));
    const [modules, options] = [facts.files[MANAGED_PATHS.modules], facts.files[MANAGED_PATHS.moduleOptions]];
    const saved = parseSavedFtpPorts(modules?.content ?? '', options?.content ?? '');
    const isLeftOver = loaded.join() !== ports.join() && loaded.join() === saved.join();
    if (!isWrong && !isLeftOver) return { nothing: 'the helper has the right ports' };
    // A port that is merely no longer needed does no harm, and the next boot removes it.
    const unload = isWrong
      ? `${UNLOAD} 2>/dev/null || { echo '${IN_USE}' >&2; exit 1; }`
      : `${UNLOAD} 2>/dev/null || :`;
    const why = `currently loaded for port ${loaded.join(', ')}`;
    return toOperationResult(
      [
        ports.length === 0
          ? { sign: '-', what: 'module ip_vs_ftp', why }
          : { sign: '~', what: `module ip_vs_ftp for port ${ports.join(', ')}`, why },
      ],
      [
        runCommand('sh', '-c', unload),
        ...(ports.length === 0 ? [] : [runCommand('modprobe', 'ip_vs_ftp', `ports=${ports.join()}`)]),
      ],
      'the helper has the right ports',
    );
  },
};
