/**
 * Starts and stops the recording of VRRP events to a file, on request from the command line or the supervisor. Only one
 * recording runs at a time.
 */
import type { FromVrrp } from '../protocol/supervisor-messages.ts';
import type { VrrpLoop } from './event-loop.ts';
import { Recorder, type RecorderOptions } from './event-recorder.ts';

type RecordingReply = Extract<FromVrrp, { type: 'recording' }>;

export class RecordingControl {
  readonly #options: () => RecorderOptions;
  readonly #loop: VrrpLoop;
  #recorder: Recorder | undefined;

  constructor(loop: VrrpLoop, options: () => RecorderOptions) {
    this.#loop = loop;
    this.#options = options;
  }

  start(): RecordingReply {
    const running = this.#recorder;
    if (running?.isEnded === false) return buildReply(running, 'a recording is already running');
    try {
      const begin = (...now: Parameters<Parameters<VrrpLoop['attachObserver']>[0]>): Recorder =>
        new Recorder(this.#options(), ...now);
      this.#recorder = this.#loop.attachObserver(begin);
      this.#options().log('notice', 'recording started', { path: this.#recorder.path });
      return buildReply(this.#recorder, null);
    } catch (error) {
      const { message } = error as Error;
      this.#options().log('warning', 'cannot start the recording', { error: message });
      return buildReply(undefined, message);
    }
  }

  /**
   * Ends the running recording of VRRP events.
   * @param reason - `asked` if the end was requested, `stopped` if the process is exiting
   */
  async end(reason: 'asked' | 'stopped'): Promise<RecordingReply> {
    const recorder = this.#recorder;
    if (recorder === undefined) return buildReply(undefined, 'no recording is running');
    this.#recorder = undefined;
    await this.#loop.detachObserver((router, nowMs) => recorder.end(reason, nowMs, router));
    return buildReply(recorder, null);
  }
}

function buildReply(recorder: Recorder | undefined, error: string | null): RecordingReply {
  return { type: 'recording', path: recorder?.path ?? null, bytes: recorder?.bytes ?? 0, error };
}
