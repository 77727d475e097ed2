/** Schema of the options that HTTPS checks and TCP checks with `tls: true` share. */

import { defaulted, optional, required } from '../parser/keys.ts';
import { hostName } from '../parser/network-values.ts';
import { asStored, derivePlainKeys, record, type Stored } from '../parser/record.ts';
import { absolutePath, duration, flag } from '../parser/scalars.ts';
import { secret } from '../parser/secrets-and-commands.ts';

export const clientCertificate = record('{ cert, key, password }', {
  cert: required(
    absolutePath,
    "The PEM file on the directors that contains the check's client certificate, followed by any intermediate certificates.",
    '/etc/ssl/lvs/check.pem',
  ).storedAs('cert'),
  key: required(
    absolutePath,
    'The PEM file on the directors that contains the private key of the client certificate. It can be the same file as `cert`.',
    '/etc/ssl/lvs/check.key',
  ).storedAs('key'),
  password: optional(
    secret,
    'none, so the key must not be encrypted',
    'The password of the private key of the client certificate.',
    '"${env:CHECK_KEY_PASSWORD}"',
  ).storedIfSet('password'),
});

export const tlsKeys = {
  sni: optional(
    hostName,
    'the value of `host` in an HTTPS check, otherwise none',
    'The server name (SNI) to send in the TLS handshake.',
    'www.example.com',
  ).storedAs('sni'),
  verify: defaulted(
    flag,
    'true',
    "Whether the realserver's TLS certificate must be valid for the server name.",
    'The certificate is verified by default, because browsers reject an invalid or expired certificate. For users, that is an outage.',
    'false',
  ).storedAs('verify'),
  expires_within: optional(
    duration({ min: '1h', max: '365d' }),
    'not checked',
    'Fails the check if the TLS certificate expires within this time.',
    '14d',
  ).storedAs('expiresWithinMs'),
  ca: optional(
    absolutePath,
    "the director's system CA store",
    "The PEM file on the directors that contains the CAs to trust when the realserver's TLS certificate is verified.",
    '/etc/ssl/lvs/ca.pem',
  ).storedIfSet('ca'),
  client_certificate: optional(
    asStored(clientCertificate),
    'none',
    'The certificate that the check presents if the realserver asks for one. lvsctl does not copy the files to the directors. The agent reads them again when they change.',
    '{ cert: /etc/ssl/lvs/check.pem, key: /etc/ssl/lvs/check.key }',
  ).storedIfSet('clientCertificate'),
};

export const tlsOptions = derivePlainKeys(tlsKeys);
export type TlsOptions = Stored<typeof tlsOptions.shape>;
