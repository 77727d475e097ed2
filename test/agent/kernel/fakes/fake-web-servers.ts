/** Web servers in memory, and the connector through which `tcp` and `http` probes reach them. */
import { Duplex } from 'node:stream';
import type { TcpTarget } from '../../../../src/agent/kernel/tcp-connector.ts';

const LATENCY_MS = 1;
const ANSWERS = {
  serve: 'HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok\n',
  fail: 'HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n',
};

export class FakeWebServers {
  /** The targets of the connections with a firewall mark. */
  readonly marked: TcpTarget[] = [];
  /** Stands in for IPVS: returns where a marked connection goes, or an error code if it cannot be sent. */
  route = (target: TcpTarget): { address: string; port: number } | string => target;
  readonly #servers = new Map();

  start(address: string) {
    const server = { port: 8_001 + this.#servers.size, behaviour: 'serve', requests: 0 };
    this.#servers.set(`${address}:${server.port}`, server);
    return server;
  }

  connectOnly(target: TcpTarget, { onConnected, onError }) {
    return this.openRaw(target, { onOpen: () => onConnected(), onError });
  }

  openRaw(target: TcpTarget, { onOpen, onError }) {
    if (target.mark !== null) this.marked.push(target);
    const end = target.mark === null ? target : this.route(target);
    const timer = setTimeout(() => {
      if (typeof end === 'string') return onError(end, true);
      const server = this.#servers.get(`${end.address}:${end.port}`);
      return server === undefined ? onError('ECONNREFUSED', false) : onOpen(connectTo(server));
    }, LATENCY_MS);
    return { close: () => clearTimeout(timer) };
  }
}

function connectTo(server) {
  return new Duplex({
    read() {},
    write(_request, _encoding, done) {
      server.requests++;
      if (server.behaviour !== 'hang') this.push(ANSWERS[server.behaviour]);
      done();
    },
  });
}
