/** Exports the TLS files of HTTPS checks as keepalived's `SSL` block, which applies to all SSL_GET checkers. */
import type { ServiceConfig } from '../../../../model/config/virtual-service.ts';
import type { ConfNode } from './conf-syntax.ts';
import type { UnsupportedSettings } from './unsupported-settings.ts';

/** Returns an empty list if no check has a client certificate or its own CAs. */
export function buildSslBlock(
  services: readonly ServiceConfig[],
  includeSecrets: boolean,
  unsupported: UnsupportedSettings,
): ConfNode[] {
  const uses = services.flatMap(({ name, realservers }) =>
    realservers
      .flatMap(({ checks }) => checks.filter((check) => check.kind === 'https'))
      .map(({ ca, clientCertificate: client }) => ({ path: `services.${name}.checks`, ca, client })),
  );
  const chosen = uses.find(({ client }) => client !== undefined) ?? uses.find(({ ca }) => ca !== undefined);
  if (chosen === undefined) return [];
  const { path, ca, client } = chosen;
  for (const use of uses)
    unsupported.addIf(
      JSON.stringify([use.ca, use.client]) !== JSON.stringify([ca, client]),
      use.path,
      `keepalived has one \`ca\` and \`client_certificate\` for all HTTPS checks; those of the first such check in ${path} are used`,
    );
  const password = client?.password?.value ?? null;
  unsupported.addIf(
    password !== null && !includeSecrets,
    path,
    'the password of the client certificate is omitted; use --secrets to include it',
  );
  const lines = [
    ...unsupported.formatWord('ca', ca ?? null, path),
    ...unsupported.formatWord('certificate', client?.cert ?? null, path),
    ...unsupported.formatWord('key', client?.key ?? null, path),
    ...unsupported.formatWord('password', includeSecrets ? password : null, path),
  ];
  return [['SSL', lines]];
}
