/** Captures packets on one interface with tcpdump, as evidence that does not depend on any daemon's log. */
import type { ChildProcess } from 'node:child_process';
import { waitUntil } from '../../wait.ts';
import { type CapturedAdvert, type CapturedAnnouncement, parseAdvert, parseAnnouncement } from './frames.ts';

/** pcap-savefile(5): one file header, then a header before each frame. */
const FILE_HEADER = 24;
const FRAME_HEADER = 16;
/** No real frame is this long. A greater length means that the stream is corrupt. */
const MAX_FRAME_BYTES = 262_144;

/** A tcpdump filter for all packets that {@link PacketCapture} parses. */
export const VRRP_AND_ANNOUNCEMENTS = 'ip proto 112 or ip6 proto 112 or arp or icmp6';

export class PacketCapture {
  readonly #adverts: CapturedAdvert[] = [];
  readonly #frames: Buffer[] = [];
  readonly #announcements: CapturedAnnouncement[] = [];
  #rest = Buffer.alloc(0);
  #isFirst = true;

  /**
   * Resolves once tcpdump is listening.
   * @param dump - a tcpdump process that writes pcap to stdout
   */
  static async attach(dump: ChildProcess): Promise<PacketCapture> {
    const capture = new PacketCapture();
    let stderr = '';
    dump.stderr?.on('data', (text: Buffer) => {
      stderr += text.toString();
    });
    dump.stdout?.on('data', (bytes: Buffer) => capture.#read(bytes));
    await waitUntil(
      () => `tcpdump listens; output: ${stderr}`,
      () => stderr.includes('listening on'),
    );
    return capture;
  }

  get adverts(): readonly CapturedAdvert[] {
    return this.#adverts;
  }

  /** The raw frame of each entry in {@link adverts}. */
  get frames(): readonly Buffer[] {
    return this.#frames;
  }

  get announcements(): readonly CapturedAnnouncement[] {
    return this.#announcements;
  }

  last(source: string, vrid = 51): CapturedAdvert | undefined {
    return this.#adverts.findLast((advert) => advert.source === source && advert.vrid === vrid);
  }

  /** Waits for the first advertisement from `source` after `afterMs`. */
  async next(source: string, afterMs: number, vrid = 51, withinMs?: number): Promise<CapturedAdvert> {
    const find = (): CapturedAdvert | undefined =>
      this.#adverts.find((advert) => advert.source === source && advert.vrid === vrid && advert.atMs > afterMs);
    return waitUntil(`${source} advertises`, find, withinMs);
  }

  /** Returns the longest time without an advertisement for the VRID, from any source, between `fromMs` and `toMs`. */
  longestGapMs(fromMs: number, toMs: number, vrid = 51): number {
    const times = this.#adverts
      .filter((advert) => advert.vrid === vrid && advert.atMs >= fromMs && advert.atMs <= toMs)
      .map((advert) => advert.atMs);
    return Math.max(...[...times, toMs].map((atMs, index) => atMs - (times[index - 1] ?? fromMs)));
  }

  #read(bytes: Buffer): void {
    this.#rest = Buffer.concat([this.#rest, bytes]);
    if (this.#isFirst) {
      if (this.#rest.length < FILE_HEADER) return;
      this.#isFirst = false;
      this.#rest = this.#rest.subarray(FILE_HEADER);
    }
    let at = 0;
    while (at + FRAME_HEADER <= this.#rest.length) {
      const length = this.#rest.readUInt32LE(at + 8);
      if (length > MAX_FRAME_BYTES) throw new Error(`tcpdump wrote a frame of ${length} bytes`);
      if (at + FRAME_HEADER + length > this.#rest.length) break;
      const atMs = this.#rest.readUInt32LE(at) * 1000 + this.#rest.readUInt32LE(at + 4) / 1000;
      this.#handleFrame(this.#rest.subarray(at + FRAME_HEADER, at + FRAME_HEADER + length), atMs);
      at += FRAME_HEADER + length;
    }
    this.#rest = this.#rest.subarray(at);
  }

  #handleFrame(frame: Buffer, atMs: number): void {
    const advert = parseAdvert(frame, atMs);
    if (advert !== undefined) {
      this.#adverts.push(advert);
      this.#frames.push(Buffer.from(frame));
    }
    const announcement = parseAnnouncement(frame, atMs);
    if (announcement !== undefined) this.#announcements.push(announcement);
  }
}
