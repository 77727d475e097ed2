/** Reads the host's sysctl configuration files. */
import { SYSCTL_CONF, SYSCTL_FOLDERS } from '../../../model/sysctl-conf.ts';
import { type FileContents, fileContentsFact, READ_FILES_COMMAND } from './file-contents.ts';
import type { Fact } from './host-fact-interface.ts';

export const sysctlFilesFact: Fact<null, FileContents> = {
  name: 'sysctl files',
  script:
    () => `${READ_FILES_COMMAND} ${SYSCTL_CONF} ${SYSCTL_FOLDERS.map((folder) => `${folder}/*.conf`).join(' ')} 2>/dev/null
:`,
  parse: fileContentsFact.parse,
};
