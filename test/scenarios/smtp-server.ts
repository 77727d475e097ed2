/**
 * A minimal SMTP server on loopback (RFC 5321, 3207 and 4954). It stores the mails it accepts, and can simulate
 * failures.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';

export interface ReceivedMail {
  readonly helo: string;
  readonly secure: boolean;
  /** The credentials that the client sent, as `user:password`. */
  readonly login: string | null;
  readonly from: string;
  readonly to: readonly string[];
  readonly data: string;
}

export interface SmtpOptions {
  /** Without a certificate, the server does not offer TLS. */
  readonly tls?: Certificate;
  /** Use implicit TLS instead of STARTTLS. */
  readonly implicit?: boolean;
}

export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** Creates a self-signed certificate for 127.0.0.1. */
export function createSelfSignedCertificate(): Certificate {
  const folder = mkdtempSync(join(tmpdir(), 'certificate-'));
  try {
    const kind = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'];
    const files = ['-keyout', join(folder, 'key'), '-out', join(folder, 'cert')];
    const names = ['-subj', '/CN=mail', '-addext', 'subjectAltName=IP:127.0.0.1'];
    execFileSync('openssl', [...kind, ...files, ...names], { stdio: 'ignore' });
    return { cert: readFileSync(join(folder, 'cert'), 'utf8'), key: readFileSync(join(folder, 'key'), 'utf8') };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export class SmtpServer {
  readonly received: ReceivedMail[] = [];
  /** `quote` rejects the login and echoes the credentials. `silent` sends nothing after the greeting. */
  behaviour: 'accept' | 'busy' | 'quote' | 'silent' = 'accept';
  /** Recipients to reject with code 550. */
  readonly unknownRecipients = new Set<string>();
  port = 0;
  connections = 0;
  readonly #options: SmtpOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(options: SmtpOptions = {}) {
    this.#options = options;
    this.#server = createServer((socket) => {
      this.connections++;
      this.#track(socket);
      const { tls, implicit } = options;
      new Session(this, implicit && tls ? this.wrapInTls(socket) : socket, implicit ?? false).greet();
    });
  }

  /** @param port - pass the previous port to restart after a stop */
  async start(port = 0): Promise<this> {
    this.#server.listen(port, '127.0.0.1');
    await once(this.#server, 'listening');
    const address = this.#server.address();
    this.port = typeof address === 'object' && address !== null ? address.port : 0;
    return this;
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  get offersTls(): boolean {
    return this.#options.tls !== undefined;
  }

  wrapInTls(socket: Socket): Socket {
    const secure = new TLSSocket(socket, { isServer: true, ...this.#options.tls });
    this.#track(secure);
    return secure;
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => {});
    socket.on('close', () => this.#sockets.delete(socket));
  }
}

/** The SMTP state of one client connection. */
class Session {
  readonly #server: SmtpServer;
  #socket: Socket;
  #secure: boolean;
  #partialLine = '';
  #data: string[] | null = null;
  #helo = '';
  #login: string | null = null;
  #from = '';
  #to: string[] = [];

  constructor(server: SmtpServer, socket: Socket, secure: boolean) {
    this.#server = server;
    this.#secure = secure;
    this.#socket = socket;
    this.#listen();
  }

  greet(): void {
    this.#reply('220 test ESMTP');
  }

  #listen(): void {
    this.#socket.on('data', (bytes: Buffer) => {
      const lines = (this.#partialLine + bytes.toString('utf8')).split('\r\n');
      this.#partialLine = lines.pop() ?? '';
      for (const line of lines) this.#handleLine(line);
    });
  }

  #reply(...lines: string[]): void {
    const [last = '', ...before] = lines.toReversed();
    const code = last.slice(0, 3);
    const text = [...before.toReversed().map((line) => `${code}-${line.slice(4)}`), last].join('\r\n');
    this.#socket.write(`${text}\r\n`);
  }

  #handleLine(line: string): void {
    const { behaviour } = this.#server;
    if (behaviour === 'silent') return;
    if (this.#data !== null) {
      this.#handleDataLine(line, this.#data);
      return;
    }
    const verb = line.slice(0, 4).toUpperCase();
    if (verb === 'EHLO') this.#handleEhlo(line.slice(5));
    else if (line.toUpperCase() === 'STARTTLS' && this.#server.offersTls) this.#upgrade();
    else if (verb === 'AUTH') this.#authenticate(line);
    else if (verb === 'MAIL') this.#handleMailFrom(line);
    else if (verb === 'RCPT') this.#handleRcptTo(line.replace(/^.*<(.*)>.*$/, '$1'));
    else if (verb === 'DATA') {
      this.#data = [];
      this.#reply('354 start mail input');
    } else if (verb === 'QUIT') {
      this.#reply('221 bye');
      this.#socket.end();
    } else this.#reply('500 unknown command');
  }

  #handleEhlo(name: string): void {
    this.#helo = name;
    const offers = this.#server.offersTls && !this.#secure ? ['250 STARTTLS'] : ['250 AUTH PLAIN'];
    this.#reply('250 test', ...offers, '250 SIZE 1000000');
  }

  #upgrade(): void {
    this.#reply('220 ready to start TLS');
    this.#socket.removeAllListeners('data');
    this.#socket = this.#server.wrapInTls(this.#socket);
    this.#secure = true;
    this.#partialLine = '';
    this.#listen();
  }

  #authenticate(line: string): void {
    if (this.#server.behaviour === 'quote') {
      this.#reply(`535 invalid command: ${line}`);
      return;
    }
    this.#login = Buffer.from(line.replace(/^AUTH PLAIN /, ''), 'base64')
      .toString('utf8')
      .split('\0')
      .slice(1)
      .join(':');
    this.#reply('235 welcome');
  }

  #handleMailFrom(line: string): void {
    this.#from = line.replace(/^.*<(.*)>.*$/, '$1');
    this.#to = [];
    this.#reply(this.#server.behaviour === 'busy' ? '451 try again later' : '250 ok');
  }

  #handleRcptTo(address: string): void {
    const isKnown = !this.#server.unknownRecipients.has(address);
    if (isKnown) this.#to.push(address);
    this.#reply(isKnown ? '250 ok' : '550 unknown recipient');
  }

  #handleDataLine(line: string, data: string[]): void {
    if (line !== '.') {
      data.push(line.replace(/^\.\./, '.'));
      return;
    }
    const [helo, secure, login, from, to] = [this.#helo, this.#secure, this.#login, this.#from, this.#to];
    this.#server.received.push({ helo, secure, login, from, to, data: data.join('\n') });
    this.#data = null;
    this.#reply('250 accepted');
  }
}
