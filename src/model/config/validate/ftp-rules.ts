/** Validation rules for the FTP helper. A director has one helper, which all NAT services share. */
import { acceptsTcpPort, FTP_PORT, listFtpPorts, listHelperPorts, MAX_FTP_PORTS } from '../ftp-helper.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkFtpPorts({ config, rawTopology, report }: RuleContext): void {
  const written = new Map(rawTopology.services.map(([name, { ftp }]) => [name, ftp]));
  for (const service of config.services) {
    const { name, mode, listen } = service;
    if (!written.get(name)) continue;
    const steps = ['services', name, 'ftp'];
    const ports = listFtpPorts(service);
    const unused = ports.find((port) => listen.length > 0 && !acceptsTcpPort(service, port));
    if (mode !== 'nat') {
      report(steps, `the FTP helper works only in NAT mode, but this service has mode ${mode}`, {
        expected:
          'mode: nat; alternatively, remove `ftp`, and add the passive port range to `listen` and `persistence`',
      });
    } else if (ports.length === 0) {
      report(steps, '`ftp: true` needs a TCP listener with a single port', { expected: 'ftp: PORT' });
    } else if (unused !== undefined) {
      report(steps, `the service does not listen on TCP port ${unused}`, { expected: 'a TCP port from `listen`' });
    }
  }
}

function checkSharedHelper({ config: { services }, report }: RuleContext): void {
  const ports = listHelperPorts(services);
  const last = services.findLast(({ ftpPorts }) => ftpPorts !== undefined && ftpPorts.length > 0);
  if (ports.length > MAX_FTP_PORTS && last !== undefined) {
    report(['services', last.name, 'ftp'], `the services use the FTP helper on ${ports.length} ports`, {
      expected: `at most ${MAX_FTP_PORTS} different ports, which is the kernel's limit`,
    });
  }
  for (const service of services.filter(({ mode, ftpPorts }) => mode === 'nat' && ftpPorts !== undefined)) {
    const port = ports.find((other) => acceptsTcpPort(service, other) && !listFtpPorts(service).includes(other));
    const user = services.find((other) => port !== undefined && listFtpPorts(other).includes(port));
    if (user === undefined) continue;
    report(
      ['services', service.name, 'ftp'],
      `the FTP helper cannot be off for port ${port}, because service ${user.name} uses it on that port and it applies to all VIPs`,
      { expected: `the same \`ftp\` setting in all NAT services on port ${port}` },
    );
  }
}

/** Passive FTP opens its data connection to a port of the range, and only the realserver of the session expects it. */
function checkPassiveRange({ config, report }: RuleContext): void {
  for (const service of config.services) {
    const { name, listen, persistence, scheduler, schedulerPort, realservers } = service;
    const isPassiveFtp =
      listen.some(({ port }) => port === FTP_PORT) && listen.some(({ lastPort }) => lastPort !== undefined);
    const keepsClients =
      persistence !== null || (/^[sm]h$/.test(scheduler) && !schedulerPort) || realservers.length < 2;
    if (!isPassiveFtp || keepsClients || listFtpPorts(service).length > 0) continue;
    report(['services', name, 'listen'], 'FTP data connections can reach another realserver than their session', {
      expected: '`persistence`, for example 5m',
      severity: 'warning',
    });
  }
}

export const FTP_RULES: readonly Rule[] = [
  { requires: [], check: checkFtpPorts },
  { requires: [], check: checkSharedHelper },
  { requires: ['realservers', 'groups'], check: checkPassiveRange },
];
