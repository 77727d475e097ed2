# Gives the entries of fill-table.py traffic: about 4,000 packets per second, for at most two minutes.
# usage: send-acks.py VIP PORT
import socket
import struct
import sys
import time

vip, port = sys.argv[1], int(sys.argv[2])
sender = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
header = struct.pack("!BBHIBBH", 0x45, 0, 40, 0, 64, 6, 0) + bytes([10, 77, 9, 1]) + socket.inet_aton(vip)
start, sent = time.monotonic(), 0
while (elapsed := time.monotonic() - start) < 120:
    for sent in range(sent + 1, min(sent + 200, int(elapsed * 4000)) + 1):
        sender.sendto(header + struct.pack("!HHIIHHI", 10_000 + sent % 50_000, port, 1, 1, 0x5010, 1024, 0), (vip, 0))
    time.sleep(0.01)
