# Sends sync messages for established TCP connections, which the directors add to their tables.
# usage: fill-table.py OWN_ADDRESS SYNC_ID dr|nat VIP PORT RIP FIRST COUNT
# The format is version 1 of net/netfilter/ipvs/ip_vs_sync.c.
import socket
import struct
import sys
import time

own, sync_id, mode, vip, port, rip, first, count = sys.argv[1:]
flags = {"dr": 0x83, "nat": 0}[mode]
servers = socket.inet_aton(vip) + socket.inet_aton(rip)
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sender.bind((own, 0))
sender.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(own))
numbers = range(int(first), int(first) + int(count))
for at in range(0, len(numbers), 40):
    body = b"".join(
        struct.pack("!BBHIHHHHII", 0, 6, 36, flags, 1, 10_000 + number % 50_000, int(port), 80, 0, 1800)
        + bytes([10, 77, 9, 1 + number // 50_000])
        + servers
        for number in numbers[at : at + 40]
    )
    sender.sendto(struct.pack("!BBHBBH", 0, int(sync_id), 8 + len(body), len(body) // 36, 1, 0) + body, ("224.0.0.81", 8848))
    time.sleep(0.001)
