# Answers any request on the ports FIRST to LAST with the host's name.
import selectors
import socket
import sys

name = socket.gethostname().encode() + b"\n"
answer = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(name), name)
selector = selectors.DefaultSelector()
for port in range(int(sys.argv[1]), int(sys.argv[2]) + 1):
    server = socket.create_server(("", port), backlog=512)
    server.setblocking(False)
    selector.register(server, selectors.EVENT_READ, "server")
while True:
    for key, _ in selector.select():
        try:
            if key.data:
                selector.register(key.fileobj.accept()[0], selectors.EVENT_READ)
                continue
            selector.unregister(key.fileobj)
            with key.fileobj as peer:
                if peer.recv(4096):
                    peer.send(answer)
        except OSError:
            pass
