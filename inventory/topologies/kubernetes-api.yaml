# One address for the API servers of three Kubernetes control plane nodes. The directors are not Kubernetes nodes.
# Needs: an API server on each realserver. See docs/recipes.md#kubernetes-api.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }
  web3: { rip: 10.77.1.23 }

vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100]
    prefer: [lb1, lb2]

check_defaults: { interval: 1s, suspect: true }

services:
  api:
    listen: 10.77.1.100:6443
    mode: nat
    source_nat: 10.77.1.100               # lets the control plane nodes be clients of the VIP too
    checks:
      - { https: /readyz, verify: false } # the cluster's CA does not exist before `kubeadm init`
    on_fail: { action: reset }            # ends the watches of a failed server, so that its clients reconnect
