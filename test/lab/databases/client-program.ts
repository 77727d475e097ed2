/**
 * A client for Redis or HTTP that prints one JSON line for each event. Arguments: the mode, the host and the port.
 * - `write` sends a SET 10 ms after each answer. Like most libraries, it keeps its connection after an error answer,
 *   waits for an answer without limit, and connects again when the connection ends.
 * - `idle` opens one connection, and sends each JSON string that it reads from stdin.
 * It ends with stdin, or after 15 minutes.
 */
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const [mode, host, port] = process.argv.slice(2);
const [CONNECT_TIMEOUT_MS, RECONNECT_MS] = [1_000, 100];
const print = (event) => console.log(JSON.stringify({ at: Date.now(), ...event }));
const input = createInterface({ input: process.stdin }).on('close', () => process.exit());
setTimeout(() => process.exit(1), 900_000);

function write() {
  const socket = connect({ host, port: Number(port), noDelay: true }).setEncoding('utf8');
  const timer = setTimeout(() => socket.destroy(), CONNECT_TIMEOUT_MS);
  let sentAt = 0;
  const send = () => {
    sentAt = Date.now();
    if (socket.writable) socket.write(`SET through-${port} ${sentAt}\r\n`);
  };
  socket.on('connect', () => {
    clearTimeout(timer);
    send();
  });
  socket.on('data', (answer) => {
    print({ sentAt, answer: String(answer).split(/\s/)[0], from: socket.localPort });
    setTimeout(send, 10);
  });
  socket.on('error', () => {}).on('close', () => setTimeout(write, RECONNECT_MS));
}

if (mode === 'write') write();
else {
  const socket = connect({ host, port: Number(port) }).setEncoding('utf8');
  socket.on('data', (answer) => print({ answer })).on('error', ({ code }) => print({ error: code }));
  socket.on('end', () => print({ error: 'closed' }));
  input.on('line', (line) => socket.write(JSON.parse(line)));
}
