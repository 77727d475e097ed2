/** Finds the secrets in health checks. */
import type { CheckConfig, TlsOptions } from './health-check.ts';
import type { WithVariants } from './per-director.ts';
import type { SecretSource } from './secret-source.ts';
import type { ServiceConfig } from './virtual-service.ts';

type ReplaceSecret = (secret: SecretSource) => SecretSource;

/** Returns a copy of the service in which `replace` has been applied to every secret of every check. */
export function replaceCheckSecrets(
  service: WithVariants<ServiceConfig>,
  replace: ReplaceSecret,
): WithVariants<ServiceConfig> {
  const shared = replaceInService(service, replace);
  if (service.perDirector === undefined) return shared;
  const variants = Object.entries(service.perDirector).map(([name, own]) => [name, replaceInService(own, replace)]);
  return { ...shared, perDirector: Object.fromEntries(variants) };
}

function replaceInService(service: ServiceConfig, replace: ReplaceSecret): ServiceConfig {
  const inChecks = <Owner extends { readonly checks: readonly CheckConfig[] }>(owner: Owner): Owner => ({
    ...owner,
    checks: owner.checks.map((check) => replaceInCheck(check, replace)),
  });
  const { realservers, sorry } = service;
  return {
    ...service,
    realservers: realservers.map(inChecks),
    sorry: sorry?.kind === 'host' ? inChecks(sorry) : sorry,
  };
}

function replaceInCheck(check: CheckConfig, replace: ReplaceSecret): CheckConfig {
  if (check.kind === 'https') return replacePassword(check, replace);
  if (check.kind !== 'tcp') return check;
  const { send, tls } = check;
  return {
    ...check,
    ...(send && { send: send.map((part) => (typeof part === 'object' && 'source' in part ? replace(part) : part)) }),
    ...(tls && { tls: replacePassword(tls, replace) }),
  };
}

function replacePassword<Options extends TlsOptions>(options: Options, replace: ReplaceSecret): Options {
  const client = options.clientCertificate;
  if (client?.password === undefined) return options;
  return { ...options, clientCertificate: { ...client, password: replace(client.password) } };
}
