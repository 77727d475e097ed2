#!/bin/sh
# Gives a machine a private network with three realservers. Both machines get the same addresses and MAC addresses, so
# that they can run the same configuration at the same time without hearing each other.
set -eu
cd "$(dirname "$0")"
install -m 755 check-app count-failures record-event /usr/local/bin/
install -d -m 755 /run/differential /run/differential/faults
install -m 666 /dev/null /run/differential/log

ip netns add servers
number=0
for name in front back spare; do
  number=$((number + 1))
  ip link add $name address 02:00:00:00:00:0$number up type veth peer name $name netns servers
  ip -n servers link set $name up
done
ip address add 192.0.2.11/24 dev front
ip address add 2001:db8::11/64 dev front nodad
ip address add fe80::11/64 dev front nodad
ip address flush dev front to fe80::ff:fe00:1
ip address add 198.51.100.11/24 dev back
for host in 21 22 23; do
  ip -n servers address add 192.0.2.$host/32 dev front
  ip -n servers address add 2001:db8::$host/64 dev front nodad
  ip -n servers address add 198.51.100.$host/32 dev back
done
ip -n servers route add 192.0.2.0/24 dev front src 192.0.2.21
ip -n servers route add 198.51.100.0/24 dev back src 198.51.100.21

systemd-run --quiet --unit realservers --property NetworkNamespacePath=/run/netns/servers python3 "$PWD/realservers.py"
timeout 60 sh -c 'until curl -so /dev/null http://192.0.2.21/; do sleep 0.2; done'
