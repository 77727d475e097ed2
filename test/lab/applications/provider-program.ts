/**
 * Plays the API of a cloud provider in the client's namespace. `PUT /DIRECTOR` routes an address to that director, and
 * `GET /` names the director that has it. A test sets the next answers with `POST /faults`.
 */
import { execFileSync } from 'node:child_process';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { getAddress } from '../../../vm-lab/hosts-and-addresses.ts';

const [vip, port] = process.argv.slice(2);
const LIFETIME_MS = 1_200_000;
let owner = '';
/** `puts` has a status or a delay in ms for each of the next moves. `status` applies to all requests. */
let faults = { puts: [], status: 200 };

createServer(async (request, response) => {
  const { method, url, headers } = request;
  if (url === '/faults') {
    faults = { puts: [], status: 200, ...(await json(request)) };
    return response.end();
  }
  const { status = faults.status, delayMs = 0 } = (method === 'PUT' && faults.puts.shift()) || {};
  response.statusCode = headers.authorization === `Bearer ${process.env.API_TOKEN}` ? status : 401;
  // Some APIs repeat the request in an error.
  if (response.statusCode !== 200) return response.end(`refused ${headers.authorization}`);
  if (method === 'PUT') {
    await pause(delayMs);
    owner = url.slice(1);
    execFileSync('ip', ['route', 'replace', vip, 'via', getAddress(owner, 'front')]);
  }
  response.end(owner);
}).listen(Number(port), getAddress('client', 'front'));
setTimeout(() => process.exit(), LIFETIME_MS);
