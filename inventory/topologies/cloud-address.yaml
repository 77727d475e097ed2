# Two directors in a cloud. The MASTER asks the provider to move the address, and confirms that it has arrived.
# Needs: your provider's commands on the directors, and $API_TOKEN. See docs/recipes.md#cloud-address.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

scripts:
  app: { run: [curl, -fsS, -o, /dev/null, "http://127.0.0.1/"], interval: 2s }

vrrp:
  public:
    vrid: 51
    vips: [10.77.9.100]                                # or [], if the packets arrive at each director's own address
    prefer: [lb1, lb2]
    track: { scripts: [{ name: app, on_fail: hand_over }] }
    notify:
      master: [/usr/local/bin/attach-address]          # must be safe to repeat
      retries: 5
      confirm: { run: [/usr/local/bin/has-address] }   # exits with 0 for yes, 1 for no, and 2 for an error
      env: { API_TOKEN: "${env:API_TOKEN}" }           # from the environment of lvsctl
