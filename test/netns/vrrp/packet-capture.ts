/** tcpdump on one interface of a segment: what was sent, by nobody's log. */
import type { ChildProcess } from 'node:child_process';
import { type CapturedAdvert, type CapturedAnnouncement, parseAdvert, parseAnnouncement } from './frames.ts';
import { waitUntil } from './wait-until.ts';

/** pcap-savefile(5): a header of the file, then one before each frame. */
const FILE_HEADER = 24;
const FRAME_HEADER = 16;
/** Padding and a foreign MAC's worth of it never make one as long. */
const MAX_FRAME_BYTES = 262_144;

/** Everything that a {@link Witness} understands. */
export const VRRP_AND_ANNOUNCEMENTS = 'ip proto 112 or ip6 proto 112 or arp or icmp6';

export class PacketCapture {
  readonly #adverts: CapturedAdvert[] = [];
  readonly #frames: Buffer[] = [];
  readonly #announcements: CapturedAnnouncement[] = [];
  #rest = Buffer.alloc(0);
  #isFirst = true;

  /** @param dump a tcpdump that writes its file to stdout. @returns when it listens */
  static async attach(dump: ChildProcess): Promise<PacketCapture> {
    const capture = new PacketCapture();
    let stderr = '';
    dump.stderr?.on('data', (text: Buffer) => {
      stderr += text.toString();
    });
    dump.stdout?.on('data', (bytes: Buffer) => capture.#read(bytes));
    await waitUntil(
      () => `tcpdump listens; it says ${stderr}`,
      () => stderr.includes('listening on'),
    );
    return capture;
  }

  get adverts(): readonly CapturedAdvert[] {
    return this.#adverts;
  }

  /** Each of {@link seen} as it was on the wire. */
  get frames(): readonly Buffer[] {
    return this.#frames;
  }

  get announcements(): readonly CapturedAnnouncement[] {
    return this.#announcements;
  }

  last(source: string, vrid = 51): CapturedAdvert | undefined {
    return this.#adverts.findLast((advert) => advert.source === source && advert.vrid === vrid);
  }

  /** The first advertisement of `source` after `afterMs`. */
  async next(source: string, afterMs: number, vrid = 51, withinMs?: number): Promise<CapturedAdvert> {
    const find = (): CapturedAdvert | undefined =>
      this.#adverts.find((advert) => advert.source === source && advert.vrid === vrid && advert.atMs > afterMs);
    return waitUntil(`an advertisement of ${source}`, find, withinMs);
  }

  /** The longest silence on a VRID between two moments, whoever speaks. */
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
