/** `lvsctl digest`: prints the hashes of a web page, for use in an HTTP health check. */

import { createHash } from 'node:crypto';
import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { Command } from 'commander';
import { EXIT, type ExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput, type GlobalOptions } from '../output/output.ts';

interface DigestOptions extends GlobalOptions {
  readonly host?: string;
  readonly insecure?: boolean;
}

interface Page {
  readonly status: number;
  readonly body: Buffer;
}

const TIMEOUT_MS = 10_000;
/** The maximum size of the response body. HTTP health checks have the same limit. */
const MAX_BODY_BYTES = 16_777_216;

const EXAMPLES = `
Like a health check, digest hashes the response body as it is sent: it does not decompress the body or follow
redirects. The MD5 is the same as that of keepalived's genhash.

Examples:
  lvsctl digest http://10.77.1.21/index.html
  lvsctl digest https://10.77.1.21/ --host www.example.com --insecure
  lvsctl digest http://10.77.1.21/ --json | jq -r .sha256

Exit codes: 0 success; 2 error status or invalid HTTP response; 4 server unreachable; 5 invalid URL.`;

export function digestCommand(): Command {
  return new Command('digest')
    .description("Prints a web page's MD5 and SHA-256, for the `md5` and `sha256` keys of a health check.")
    .argument('<url>', 'an http:// or https:// URL')
    .option('--host <name>', 'the host name to send in the Host header and as the TLS server name (SNI)')
    .option('--insecure', 'do not verify the TLS certificate')
    .addHelpText('after', EXAMPLES)
    .action(async (url: string, _options, command: Command) => {
      await run(url, command.optsWithGlobals<DigestOptions>());
    });
}

async function run(text: string, options: DigestOptions): Promise<void> {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new Failure(EXIT.badInput, `${text} is not a valid http or https URL`, [
      'example: http://10.77.1.21/index.html',
    ]);
  const output = createOutput(options);
  const { status, body } = await fetchPage(url, options);
  if (status > 299)
    throw new Failure(EXIT.failed, `${text} returned HTTP status ${status}`, [
      'check the path, or set the virtual host with --host',
    ]);
  const [md5, sha256] = ['md5', 'sha256'].map((kind) => createHash(kind).update(body).digest('hex'));
  output.document({ schema: 1, url: text, status, bytes: body.length, md5, sha256 });
  output.text(`MD5SUM = ${md5}\nSHA256 = ${sha256}`);
  const kind = url.protocol.slice(0, -1);
  output.note(`health check for the topology: { ${kind}: ${url.pathname}${url.search}, sha256: ${sha256} }`);
}

function fetchPage(url: URL, { host, insecure }: DigestOptions): Promise<Page> {
  return new Promise((resolve, reject) => {
    const fail = (error: NodeJS.ErrnoException): void => {
      const [code, reason]: [ExitCode, string] =
        error.name === 'TimeoutError'
          ? [EXIT.unreachable, `no response within ${TIMEOUT_MS / 1000} s`]
          : classifyRequestError(error);
      reject(new Failure(code, `${url.href}: ${reason}`, [], { cause: error }));
    };
    const request = (url.protocol === 'https:' ? requestHttps : requestHttp)(url, {
      agent: false,
      signal: AbortSignal.timeout(TIMEOUT_MS),
      headers: { ...(host === undefined ? {} : { host }), 'accept-encoding': 'identity', 'user-agent': 'lvsctl' },
      ...(host === undefined ? {} : { servername: host }),
      rejectUnauthorized: insecure !== true,
    });
    request.on('error', fail).on('response', (response) => {
      const parts: Buffer[] = [];
      let length = 0;
      response.on('data', (part: Buffer) => {
        parts.push(part);
        length += part.length;
        if (length > MAX_BODY_BYTES)
          request.destroy(new Error(`the page is larger than ${MAX_BODY_BYTES / 1_048_576} MiB`));
      });
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body: Buffer.concat(parts) }));
      response.on('error', fail);
    });
    request.end();
  });
}

function classifyRequestError(error: NodeJS.ErrnoException): [ExitCode, string] {
  const isUnreachable = /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT|ENOTFOUND|EAI_AGAIN)$/.test(
    error.code ?? '',
  );
  if (error.name === 'AbortError') return [EXIT.unreachable, `no response within ${TIMEOUT_MS / 1000} s`];
  return [isUnreachable ? EXIT.unreachable : EXIT.failed, error.message];
}
