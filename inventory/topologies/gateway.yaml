# Two routers for a private network. Its hosts use the inner VIP as their gateway, and their connections leave with the
# outer VIP as their source. Needs: the package conntrackd on both routers. See docs/recipes.md#gateway.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }

vrrp:
  outside: { vrid: 61, vips: [10.77.1.100], prefer: [lb1, lb2] }
  inside:  { vrid: 62, interface: eth2, vips: [10.77.2.1], prefer: [lb1, lb2] }

sync_groups:
  both: [outside, inside]

masquerade: { from: 10.77.2.0/24, to: 10.77.1.100 }

sync: { conntrackd: true }
