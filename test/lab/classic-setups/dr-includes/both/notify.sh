#!/bin/bash
# Records the state, and makes sure that the sorry server runs.
echo "$1" >/etc/keepalived/state
echo "$(date '+%F %T') $1" >>/var/log/vrrp-state.log
[ "$1" != master ] || systemctl start nginx
