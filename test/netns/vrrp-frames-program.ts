/**
 * Usage: `node vrrp-frames-program.ts INTERFACE FILE`. Sends the Ethernet frames in FILE (one per line, in hex)
 * unchanged, including their source addresses.
 */
import { readFileSync } from 'node:fs';
import { openFrameSender } from '../../src/agent/kernel/packet-frame-sender.ts';
import { loadRawio } from '../../src/agent/kernel/rawio.ts';

const [device, file] = process.argv.slice(2);
if (device === undefined || file === undefined) throw new Error('usage: vrrp-frames-program.ts INTERFACE FILE');
const rawio = loadRawio();
const sender = openFrameSender(rawio);
for (const line of readFileSync(file, 'utf8').trim().split('\n')) {
  const error = sender.sendFrame(device, Buffer.from(line, 'hex'));
  if (error !== undefined) throw error;
}
process.exit(0);
