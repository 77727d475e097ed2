"""Serves HTTP, HTTPS, SMTP, DNS and a UDP echo for all realservers.

While the file /run/differential/faults/ADDRESS exists, the applications on that address answer wrongly or not at all.
"""
import asyncio
import os
import socket
import ssl


def get_address(transport):
    return transport.get_extra_info('sockname')[0]


def is_broken(transport):
    return os.path.exists(f'/run/differential/faults/{get_address(transport)}')


def log_if_in_table(address):
    """Counts the failed probes that a director needs before it removes the realserver."""
    with open('/proc/1/net/ip_vs') as table, open('/run/differential/log', 'a') as log:
        if f'-> {socket.inet_aton(address).hex().upper()}:' in table.read():
            log.write(f'{address} failed while in the table\n')


async def serve_http(reader, writer):
    path = (await reader.readuntil(b'\r\n\r\n')).split()[1]
    if path == b'/silent':
        await reader.read()
    status, body = (302 if path == b'/moved' else 200), 'OK\n'
    if is_broken(writer):
        status, body = (200 if path == b'/report' else 503), 'FAILED\n'
        if path == b'/counted':
            log_if_in_table(get_address(writer))
    writer.write(f'HTTP/1.0 {status} Status\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())


async def serve_smtp(reader, writer):
    writer.write(b'421 closed\r\n' if is_broken(writer) else b'220 ready\r\n')
    for reply in (b'250 hello\r\n', b'221 bye\r\n'):
        await reader.readline()
        writer.write(reply)


def close_after(serve):
    async def handle(reader, writer):
        try:
            await serve(reader, writer)
        except (OSError, EOFError):
            pass  # A TCP check closes the connection without a request.
        writer.close()

    return handle


class Echo(asyncio.DatagramProtocol):
    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, data, peer):
        if not is_broken(self.transport):
            self.transport.sendto(data, peer)


class Dns(Echo):
    def datagram_received(self, data, peer):
        flags = b'\x81\x82' if is_broken(self.transport) else b'\x81\x80'  # SERVFAIL or NOERROR
        self.transport.sendto(data[:2] + flags + data[4:], peer)


async def main():
    # The lab's self-signed certificate is also the only client certificate that the server accepts.
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile='/etc/nginx/lab.crt')
    tls.load_cert_chain('/etc/nginx/lab.crt', '/etc/nginx/lab.key')
    tls.verify_mode = ssl.CERT_REQUIRED
    loop = asyncio.get_running_loop()
    for host in (21, 22, 23):
        await loop.create_datagram_endpoint(Echo, local_addr=(f'192.0.2.{host}', 7))
        await loop.create_datagram_endpoint(Dns, local_addr=(f'192.0.2.{host}', 53))
    await asyncio.start_server(close_after(serve_smtp), port=25)
    await asyncio.start_server(close_after(serve_http), port=443, ssl=tls)
    for port in (8081, 8082, 80):
        await asyncio.start_server(close_after(serve_http), port=port)
    await loop.create_future()


asyncio.run(main())
