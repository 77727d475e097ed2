# Two directors that run HAProxy or nginx share one VIP. It moves to the director whose proxy answers.
# Needs: a proxy on the directors. See docs/recipes.md#proxy-pair.
cluster: shop

directors:
  lb1:
    dip: { eth1: 10.77.1.11 }
    sysctl: { net.ipv4.ip_nonlocal_bind: 1 }   # lets the proxy of a BACKUP listen on the VIP
  lb2:
    dip: { eth1: 10.77.1.12 }
    sysctl: { net.ipv4.ip_nonlocal_bind: 1 }

scripts:
  proxy: { run: [curl, -fsS, --http0.9, "http://127.0.0.1:8008/health"], interval: 2s }

vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100]
    prefer: [lb1, lb2]
    track: { scripts: [{ name: proxy, on_fail: hand_over }] }   # if all proxies fail, the VIP stays
