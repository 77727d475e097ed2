/** Firewalls as operators write them. `doubts` names the traffic for which lvsctl may answer `unknown`. */

interface RuleSet {
  readonly title: string;
  readonly commands: string;
  readonly doubts?: RegExp;
}

const CLIENTS = /service|neighbour|MTU/;

export const FIREWALLD_RULE_SETS: readonly RuleSet[] = [
  { title: 'its defaults', commands: ':' },
  {
    title: 'open ports and VRRP',
    commands: 'firewall-cmd --add-port=80/tcp --add-port=53/udp; firewall-cmd --add-protocol=vrrp',
  },
  {
    title: 'a rich rule for the peer, and one for another host',
    commands: `firewall-cmd --add-rich-rule 'rule family=ipv4 source address=10.77.1.12 port port=8112 protocol=udp accept' \
      --add-rich-rule 'rule family=ipv4 source address=10.77.1.13 protocol value=vrrp accept'`,
  },
  {
    title: 'the peers in the trusted zone',
    commands: 'firewall-cmd --zone=trusted --add-source=10.77.1.0/24',
    doubts: CLIENTS,
  },
  { title: 'an ICMP block', commands: 'firewall-cmd --add-icmp-block=destination-unreachable' },
  { title: 'the front interface in the trusted zone', commands: 'firewall-cmd --zone=trusted --add-interface=eth1' },
  {
    title: 'another interface in the trusted zone',
    commands: 'firewall-cmd --zone=trusted --add-interface=wg0',
    doubts: /dns|peer sync|resync/,
  },
];

export const UFW_RULE_SETS: readonly RuleSet[] = [
  { title: 'its defaults', commands: ':' },
  { title: 'one administrator', commands: 'ufw allow from 192.0.2.7', doubts: /dns/ },
  { title: 'a VPN interface', commands: 'ufw allow in on wg0', doubts: /dns|peer sync|resync/ },
  { title: 'the peer', commands: 'ufw allow from 10.77.1.12', doubts: /dns/ },
  { title: 'open ports', commands: 'ufw allow 80/tcp; ufw allow 53; ufw allow 8112:8848/udp' },
];

const nft = (rules: string, more = '', hook = 'input') =>
  `nft -f - <<'END'\ntable inet own {\n${more}\nchain in {\ntype filter hook ${hook} priority 0;\n${rules}\n}\n}\nEND`;

export const PLAIN_RULE_SETS: readonly RuleSet[] = [
  { title: 'no rules', commands: ':' },
  { title: 'nft: translated connections only', commands: nft('policy drop; ct status dnat accept') },
  {
    title: 'nft: named sets',
    commands: nft(
      'policy drop; tcp dport @web accept; ip saddr @peers accept',
      'set web { type inet_service; elements = { 80, 443 } }\nset peers { type ipv4_addr; flags interval; elements = { 10.77.1.8-10.77.1.13 } }',
    ),
    doubts: /dns|nat|MTU/,
  },
  {
    title: 'nft: a map of interfaces',
    commands: nft(
      'policy drop; iifname vmap { "eth1" : jump front, "lo" : accept }',
      'chain front { udp dport != 53 accept; meta l4proto 112 accept; }',
    ),
  },
  {
    title: 'nft: single ICMP types and codes',
    commands: nft(
      'policy drop; icmp type destination-unreachable icmp code frag-needed accept; icmpv6 type destination-unreachable accept',
    ),
  },
  {
    title: 'iptables: single ICMP types and codes',
    commands: `iptables -A INPUT -p icmp --icmp-type port-unreachable -j ACCEPT; iptables -A INPUT -p icmp --icmp-type any -j DROP
      ip6tables -A INPUT -p icmpv6 --icmpv6-type packet-too-big -j ACCEPT; ip6tables -A INPUT -p icmpv6 -j DROP`,
  },
  { title: 'nft: a block list', commands: nft('ip saddr { 192.0.2.0/24, 10.77.1.12 } drop') },
  {
    title: 'nft: new connections must start with SYN',
    commands: nft('ct state new tcp flags & (fin|syn|rst|ack) != syn drop'),
  },
  { title: 'nft: a rate limit', commands: nft('tcp dport 80 limit rate over 1000/second drop'), doubts: /service dr/ },
  {
    title: 'nft: INVALID dropped, one port untracked',
    commands: nft(
      'ct state invalid drop',
      'chain pre { type filter hook prerouting priority raw; tcp dport 80 notrack; }',
    ),
  },
  { title: 'nft: forwarding closed', commands: nft('policy drop; ct state established,related accept', '', 'forward') },
  { title: 'iptables: VRRP from others dropped', commands: 'iptables -A INPUT ! -s 10.77.1.13 -p vrrp -j DROP' },
  {
    title: 'iptables: only SYN accepted',
    commands: `iptables -P INPUT DROP; iptables -A INPUT -m state --state ESTABLISHED -j ACCEPT
      iptables -A INPUT -p tcp --dport 80 --syn -j ACCEPT; iptables -A INPUT -d 224.0.0.0/8 -j ACCEPT`,
  },
  {
    title: 'iptables: a mark and a goto',
    commands: `iptables -P INPUT DROP; iptables -N own; iptables -A INPUT -p udp -g own; iptables -A INPUT -j ACCEPT
      iptables -A own -m mark --mark 1 -j ACCEPT; iptables -A own -i eth+ -p udp --dport 8848 -j ACCEPT`,
    doubts: /dns|peer sync|resync/,
  },
  {
    title: 'iptables-legacy: Docker',
    commands: `iptables-legacy -P FORWARD DROP; iptables-legacy -A FORWARD -i docker0 ! -o docker0 -j ACCEPT
      iptables-legacy -A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT`,
  },
];
