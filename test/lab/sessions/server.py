# Answers each line with the host name. After `stream` it sends by itself, and after `watch` at each SIGUSR1.
import asyncio, signal, socket

NAME = (socket.gethostname() + "\n").encode()
listeners = {b"stream\n": set(), b"watch\n": set()}


def send(kind):
    for writer in listeners[kind]:
        writer.write(NAME)


async def serve(reader, writer):
    try:
        while line := await reader.readline():
            listeners.get(line, set()).add(writer)
            writer.write(NAME)
    except OSError:
        pass
    for own in listeners.values():
        own.discard(writer)
    writer.close()


async def main():
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, send, b"watch\n")
    await asyncio.start_server(serve, None, 7000, backlog=1000)
    while True:
        await asyncio.sleep(0.5)
        send(b"stream\n")


asyncio.run(main())
