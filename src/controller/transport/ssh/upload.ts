/**
 * Uploads a file by piping it to `cat` on a separate SSH channel. This method needs no SFTP subsystem, and was measured
 * to be faster than SFTP.
 */
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { UploadOptions } from './connection.ts';
import { launch } from './launch-program.ts';
import { createConnectionFailure } from './open-tcp-or-proxy.ts';
import type { Session } from './session.ts';

const UPLOAD_TIMEOUT_MS = 600_000;
const CHUNK_BYTES = 64 * 1024;

/**
 * The script that receives the file on the host. Its arguments are the path, the size and the mode.
 * - The noclobber option prevents the script from overwriting a file or following a link.
 * - If the path cannot be opened for writing, a file that already exists there is not removed.
 * - The size is checked, because a lost connection looks like a normal end of input to `cat`.
 * - SIGHUP and SIGPIPE are ignored, so that the script can still remove an incomplete file.
 */
const RECEIVE_SCRIPT = `umask 077; LC_ALL=C; export LC_ALL
trap '' HUP PIPE
set -C
exec 3>"$1" || exit 1
cat >&3 || { status=$?; rm -f -- "$1"; exit "$status"; }
exec 3>&-
set -- "$@" $(wc -c <"$1")
[ "$2" = "$4" ] && chmod "$3" "$1" && exit 0
rm -f -- "$1"
printf 'received only %s of %s bytes\\n' "$4" "$2" >&2
exit 1`;

export async function upload(
  session: Session,
  path: string,
  source: Buffer | Readable,
  options: UploadOptions,
): Promise<void> {
  if (Buffer.isBuffer(source)) return transfer(session, path, source, options);
  // Add an empty error listener, because the source stream may fail before it is read. The error is not lost: the
  // stream stores it and throws it on the first read.
  source.on('error', () => {});
  try {
    await transfer(session, path, source, options);
  } finally {
    source.destroy();
  }
}

async function transfer(
  session: Session,
  path: string,
  source: Buffer | Readable,
  { signal, size, mode = 0o600, timeoutMs = UPLOAD_TIMEOUT_MS, onProgress }: UploadOptions,
): Promise<void> {
  const argv = ['/bin/sh', '-c', RECEIVE_SCRIPT, 'sh', path, String(size), `0${mode.toString(8)}`];
  const timeoutSignal = AbortSignal.timeout(timeoutMs);
  const combinedSignal = signal ? AbortSignal.any([signal, timeoutSignal]) : timeoutSignal;
  const { channel, exit, stderr } = await launch(session, argv, { asRoot: true, signal, timeoutMs });
  channel.resume();
  const sent = send(channel, source, combinedSignal, onProgress).catch((error: unknown) => error);
  const stopped = new Promise<null>((resolve) =>
    combinedSignal.addEventListener('abort', () => resolve(null), { once: true }),
  );
  const end = await Promise.race([exit, stopped]);
  if (end === null) {
    channel.destroy();
    const reason = signal?.aborted
      ? ({ kind: 'aborted' } as const)
      : ({ kind: 'timeout', afterMs: timeoutMs } as const);
    throw createConnectionFailure(session.host, 'command', reason);
  }
  if (session.lost) throw session.lost;
  if (end.exitCode === 0) return;
  // If the remote side failed while data was still being sent, do not wait for the sending to finish. The remote stderr
  // output describes the cause.
  const readError = findReadError(source);
  const cause = readError ?? (await Promise.race([sent, Promise.resolve(undefined)]));
  const remoteMessage = readError === undefined ? stderr().trim() : '';
  throw createConnectionFailure(session.host, 'command', { kind: 'upload', path, stderr: remoteMessage }, cause);
}

/**
 * Returns the error from reading the local file, if any. The remote side can report only that the file is too short.
 */
function findReadError(source: Buffer | Readable): Error | undefined {
  const error = Buffer.isBuffer(source) ? null : source.errored;
  return error !== null && 'syscall' in error ? error : undefined;
}

async function send(
  channel: NodeJS.WritableStream,
  source: Buffer | Readable,
  signal: AbortSignal,
  onProgress: ((sentBytes: number) => void) | undefined,
): Promise<void> {
  let sent = 0;
  const counted = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of Buffer.isBuffer(source) ? splitIntoChunks(source) : source) {
      yield chunk;
      sent += chunk.length;
      onProgress?.(sent);
    }
  };
  await pipeline(Readable.from(counted(), { objectMode: false }), channel, { signal });
}

function* splitIntoChunks(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.subarray(at, at + CHUNK_BYTES);
}
