/**
 * Wraps a local child process so that it behaves like a channel of the ssh2 library. The `close` event is emitted once,
 * with the exit status.
 */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { Duplex, type Readable } from 'node:stream';
import type { Channel } from './session.ts';

const MAX_STDERR_CHARS = 4_000;

/**
 * Wraps a child process so that it behaves like an SSH channel.
 * @param onSpawnError - called if the process cannot be started
 * @param onExit - called before `close` is emitted, with the last part of the stderr output
 */
export function createChildChannel(
  child: ChildProcessWithoutNullStreams,
  onSpawnError: (message: string) => void,
  onExit: (code: number | null, stderrTail: string) => void = () => {},
): Channel {
  const { stdin, stdout, stderr } = child;
  const channel = new Duplex({
    emitClose: false,
    autoDestroy: false,
    read: () => {
      stdout.resume();
    },
    write: (chunk, _encoding, done) => {
      stdin.write(chunk, () => done());
    },
    final: (done) => {
      stdin.end(() => done());
    },
    destroy: (error, done) => {
      child.kill();
      done(error);
    },
  });
  stdout.on('data', (chunk: Buffer) => {
    if (!channel.push(chunk)) stdout.pause();
  });
  stdout.on('end', () => channel.push(null));
  let stderrTail = '';
  stderr.on('data', (chunk: Buffer) => {
    stderrTail = (stderrTail + chunk.toString('latin1')).slice(-MAX_STDERR_CHARS);
  });
  for (const side of [stdin, stdout, stderr]) side.on('error', () => {});
  child.on('error', (error) => onSpawnError(error.message));
  child.on('close', (code) => {
    onExit(code, stderrTail);
    channel.emit('close', code);
  });
  return Object.assign(channel, { stderr: stderr as Readable });
}
