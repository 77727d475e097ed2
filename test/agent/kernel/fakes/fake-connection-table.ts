/** A connection table in memory, with a sync daemon that records what it is given. */
import { decodeSyncMessage } from '../../../../src/agent/wire/ipvs-sync.ts';

const PAGE_LINES = 60;

export class FakeConnectionTable {
  lines = [];
  /** The entries that the daemon has received, in order. */
  loaded = [];
  /** Runs after each page has been listed. */
  afterPage = () => {};
  /** Delivers a sync message of another director. */
  receive = (_message) => {};

  /** Like an older kernel, it finds each page by its position. */
  listPages = async function* () {
    yield ['Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData'];
    for (let at = 0; at < this.lines.length; at += PAGE_LINES) {
      const page = this.lines.slice(at, at + PAGE_LINES);
      await this.afterPage(at);
      yield page;
    }
  }.bind(this);

  openLoader = async ({ id }, onMessage) => {
    const record = (message) => this.loaded.push(...decodeSyncMessage(id, message));
    this.receive = (message) => {
      record(message);
      onMessage(message);
    };
    return { load: async (messages) => messages.forEach(record), confirm: async () => {}, close: () => {} };
  };
}
