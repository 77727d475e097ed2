#!/bin/sh
# Runs keepalived to show behaviour that its dump does not. Usage, in new network, mount and PID namespaces:
# behaviour.sh SCENARIO FILE... It prints what it has observed.
set -eu
mount -t tmpfs tmpfs /run
mkdir /run/netns
touch /run/events
cat >/run/record <<'END'
#!/bin/sh
echo "$*" >>/run/events
END
chmod 755 /run/record
ip link add switch up type bridge

# Arguments: the host's number and its keepalived.conf.
start() {
  ip netns add "lb$1"
  ip link add "port$1" master switch up type veth peer name eth0 netns "lb$1"
  printf 'link set lo up\nlink set eth0 up\naddress add 10.77.1.1%s/24 dev eth0\naddress add 10.77.2.21/32 dev lo\n' "$1" |
    ip -n "lb$1" -batch -
  ip netns exec "lb$1" keepalived -nlGR -f "$2" -p "/run/$1.pid" -r "/run/$1.vrrp" -c "/run/$1.check" >"/run/$1.log" 2>&1 &
}

await() {
  timeout 40 sh -c "until $1; do sleep 0.1; done" || { cat /run/*.log /run/events >&2; exit 1; }
}

is_master() {
  echo "ip -n lb$1 address | grep -q 10.77.1.100"
}

case $1 in
notify)
  start 1 "$2"
  await '[ -s /run/events ]'
  head -n 1 /run/events
  ;;
weight)
  start 1 "$2"
  await '[ "$(grep -c "Changing weight" /run/1.log)" -ge 2 ]'
  ip netns exec lb1 ipvsadm -Sn
  ;;
urls)
  start 1 "$2"
  ip netns exec lb1 python3 -uc '
import socket, time
server = socket.create_server(("10.77.2.21", 80))
while True:
    with server.accept()[0] as client:
        print(client.recv(999).split()[1].decode(), time.monotonic())
        client.send(b"HTTP/1.0 200 OK\r\n\r\n")' >>/run/events &
  await '[ "$(wc -l </run/events)" -ge 8 ]'
  tail -n 4 /run/events
  ;;
preemption)
  start 2 "$3"
  await "$(is_master 2)"
  start 1 "$2"
  # A takeover needs less than four advertisements, so it would happen within these ten.
  ip netns exec lb1 timeout 40 tcpdump -c 20 -qni eth0 vrrp >/dev/null 2>&1
  if sh -c "$(is_master 1)"; then echo lb1; else echo lb2; fi
  ;;
split-brain)
  start 1 "$2"
  start 2 "$3"
  ip link set port2 nomaster
  await "$(is_master 1) && $(is_master 2)"
  ip link set port2 master switch
  await '[ -s /run/events ]'
  sort -u /run/events
  ;;
esac
